//! Parts with type parameters, conditions, batches, doubles, a local state and a supervisor.

use std::rc::Rc;

use zctor::Batch;
use zctor::prelude::*;

#[actor(double)]
enum Cache<T> {
    #[part(Writes)]
    Put(T),
    #[part(Writes)]
    #[batch]
    Extend(T),
    #[part(Reads)]
    #[reply(Vec<T>)]
    All,
    #[cfg(any())]
    #[part(Absent)]
    Never(Unknown),
    Clear,
}

struct CacheState<T>(Vec<T>);

#[handlers]
impl<T: Clone + Send + 'static> CacheActor<T> for CacheState<T> {
    fn clear(&mut self) {
        self.0.clear();
    }
}

#[handlers(Cache<T>)]
impl<T: Send + 'static> Absent<T> for CacheState<T> {
    #[cfg(any())]
    fn never(&mut self, _: Unknown) {}
}

mod writes {
    use zctor::prelude::*;

    #[handlers(super::Cache<T>)]
    impl<T: Send + 'static> super::Writes<T> for super::CacheState<T> {
        async fn put(&mut self, value: T) {
            self.0.push(value);
        }
        fn extend(&mut self, batch: super::Batch<T>) {
            self.0.extend(batch);
        }
    }
}

#[handlers(Cache<T>)]
impl<T: Clone + Send + 'static> Reads<T> for CacheState<T> {
    fn all(&self) -> Vec<T> {
        self.0.clone()
    }
}

#[actor(thread = local)]
enum Window {
    #[part(Sizes)]
    #[reply(u32)]
    Width,
}

struct WindowState(Rc<u32>);

#[handlers]
impl WindowActor for WindowState {}

#[handlers(Window)]
impl Sizes for WindowState {
    async fn width(&self) -> u32 {
        *self.0
    }
}

#[supervisor]
enum App {
    #[child]
    Cache(Cache<u8>),
    #[part(Status)]
    #[reply(bool)]
    IsWell,
}

struct AppState;

impl AppChildren for AppState {
    fn cache(&mut self, _: &AppHandle) -> Child<Cache<u8>> {
        Cache::child(CacheState(Vec::new()))
    }
}

#[handlers]
impl AppActor for AppState {}

#[handlers(App)]
impl Status for AppState {
    fn is_well(&self) -> bool {
        true
    }
}

fn main() -> zctor::Result<()> {
    let system = System::new()?;
    let app = App::start(&system, AppState).wait()?;
    assert!(app.is_well().wait()?);
    let cache = app.cache();
    cache.put(1)?;
    cache.clear()?;
    cache.put(2)?;
    cache.extend(3)?;
    assert_eq!(cache.all().wait()?, [2, 3]);

    let window = Window::spawn_from(&system, || async {
        Ok::<_, Failure>(WindowState(Rc::new(640)))
    });
    assert_eq!(window.width().wait()?, 640);

    let double = CacheDouble::<u8>::new(&system);
    double.on_all(|| vec![7]);
    assert_eq!(double.handle().all().wait()?, [7]);
    system.shutdown().wait()
}
