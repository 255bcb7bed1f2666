//! A message type that may overflow the stack is reported at the spawn.

use zctor::prelude::*;

use crate::support::{child_process, within};

#[actor]
enum Porter<const SIZE: usize> {
    Carry([u8; SIZE]),
}

struct PorterState;

#[handlers]
impl<const SIZE: usize> PorterActor<SIZE> for PorterState {
    fn carry(&mut self, value: [u8; SIZE]) {
        std::hint::black_box(value);
    }
}

/// Returns the reports of `work`, which may abort its process.
fn reports_of(work: fn()) -> Vec<String> {
    let output = child_process(work).env_remove("RUST_MIN_STACK").output();
    let text = String::from_utf8(output.unwrap().stderr).unwrap();
    let ours = text.lines().filter(|line| line.starts_with("zctor: "));
    ours.map(str::to_owned).collect()
}

#[test]
fn warning_comes_before_the_overflow_with_size_and_remedy() {
    within(60, || {
        let reports = reports_of(|| {
            let system = System::new().unwrap();
            drop(Porter::<{ 64 << 20 }>::spawn(&system, PorterState));
        });
        let [report] = &reports[..] else {
            panic!("{reports:?}")
        };
        for part in ["`Porter", "takes 671088", "16384 KiB", "`Box`"] {
            assert!(report.contains(part), "{report}");
        }
    });
}

#[test]
fn warning_comes_once_and_only_if_the_stack_is_too_small() {
    within(60, || {
        let reports = reports_of(|| {
            for (name, bytes) in [("small", 256 << 10), ("large", 16 << 20)] {
                let system = System::builder()
                    .name(name)
                    .stack_size(bytes)
                    .build()
                    .unwrap();
                for _ in 0..3 {
                    drop(Porter::<{ 20 << 10 }>::reserve(&system));
                }
            }
        });
        let [report] = &reports[..] else {
            panic!("{reports:?}")
        };
        assert!(report.starts_with("zctor: system `small`"), "{report}");
        assert!(report.contains("stack_size"), "{report}");
    });
}

#[test]
#[cfg(feature = "tokio")]
fn warning_on_tokio_names_the_setting_of_tokio() {
    within(60, || {
        let reports = reports_of(|| {
            let runtime = tokio::runtime::Runtime::new().unwrap();
            let system = runtime.block_on(async { System::on_tokio().unwrap() });
            drop(Porter::<{ 160 << 10 }>::reserve(&system));
        });
        assert!(reports[0].contains("`thread_stack_size`"), "{reports:?}");
    });
}
