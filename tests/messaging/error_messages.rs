//! The message of an error, which a route may send to its client, shows only what the user has chosen to show. The
//! operator still finds the rest: in `source()`, in `{:?}` and in the report of a crash.

use std::error::Error;
use std::fmt::{self, Debug, Display};
use std::io;

use zctor::ExitReason;
use zctor::prelude::*;
use zctor::sim::Sim;
use zctor::test::Probe;

const SECRET: &str = "hunter2";

/// Its `Display` hides the URL.
#[derive(Debug)]
struct Down {
    _url: &'static str,
    cause: io::Error,
}

impl Display for Down {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the database is down")
    }
}

impl Error for Down {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        Some(&self.cause)
    }
}

fn down() -> Down {
    Down {
        _url: SECRET,
        cause: io::Error::other("no route"),
    }
}

#[derive(Debug)]
enum Denied {
    WrongPassword { _given: &'static str },
}

fn denied() -> Denied {
    Denied::WrongPassword { _given: SECRET }
}

#[actor]
enum Login {
    #[reply((), error = Down)]
    Load,
    #[reply((), error = anyhow::Error)]
    Any,
    #[reply((), error = Denied)]
    Enter,
    #[reply(())]
    Check(&'static str),
    Touch,
}

struct LoginState;

#[handlers]
impl LoginActor for LoginState {
    fn load(&self) -> Result<(), Down> {
        Err(down())
    }
    fn any(&self) -> anyhow::Result<()> {
        Err(down().into())
    }
    fn enter(&self) -> Result<(), Denied> {
        Err(denied())
    }
    fn check(&self, value: &'static str) {
        panic!("{value} is too short");
    }
    fn touch(&self) {}
}

fn login() -> (Sim, LoginHandle) {
    let sim = Sim::builder(1).quiet().build();
    let login = Login::spawn(sim.system(), LoginState);
    (sim, login)
}

/// A route's own function needs no bound but `Debug`.
fn body<E: Debug>(error: &AskError<E>) -> String {
    error.to_string()
}

fn chain(error: &dyn Error) -> Vec<String> {
    let causes = std::iter::successors(Some(error), |&it| it.source());
    causes.map(ToString::to_string).collect()
}

/// Checks that the client gets `message`, and the operator the secret as well, once.
#[track_caller]
fn assert_hides(error: impl Error + Send + Sync + 'static, message: &str) {
    assert_eq!(error.to_string(), message);
    assert!(error.source().unwrap().to_string().contains(SECRET));
    let failure = Failure::from(error);
    assert_eq!(failure.to_string(), message);
    for text in [format!("{failure:#}"), format!("{failure:?}")] {
        assert_eq!(text.matches(SECRET).count(), 1, "{text}");
    }
}

#[test]
fn declared_error_has_its_own_message_and_source() {
    let (sim, login) = login();
    let error = sim.block_on(login.load()).unwrap().unwrap_err();
    assert_eq!(body(&error), "the database is down");
    assert_eq!(chain(&error), ["the database is down", "no route"]);
    assert!(format!("{error:?}").contains(SECRET));
    let whole = "the database is down: no route";
    assert_eq!(format!("{:#}", anyhow::Error::from(error)), whole);

    let error = sim.block_on(login.any()).unwrap().unwrap_err();
    assert_eq!(chain(&error), ["the database is down", "no route"]);
    assert_eq!(format!("{:#}", Failure::from(error)), whole);
}

#[test]
fn error_without_display_shows_only_a_name() {
    let (sim, login) = login();
    let error = sim.block_on(login.enter()).unwrap().unwrap_err();
    assert_eq!(body(&error), "WrongPassword");
    assert!(format!("{error:?}").contains(SECRET));
    assert!(format!("{:?}", Failure::from(error)).contains(SECRET));

    struct Raw<T>(T);
    impl Debug for Raw<&str> {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str(self.0)
        }
    }
    for field in [SECRET, "Hunter2", "TOKEN", "Ann Smith", "4111", ""] {
        assert_eq!(body(&AskError::Failed(Raw(field))), "Raw");
    }
    assert_eq!(body(&AskError::Failed((SECRET, 1_u8))), "(&str, u8)");
}

#[test]
fn mapped_error_shows_a_string_or_a_failure() {
    let error = || AskError::Failed(denied());
    assert_eq!(body(&error().map_err(|_| "no")), "no");
    assert_eq!(body(&error().map_err(|_| "no".to_owned())), "no");
    let failure = error().map_err(|_| Failure::from(down()));
    assert_eq!(chain(&failure), ["the database is down", "no route"]);
}

/// Declares a type that nothing else in the process knows.
macro_rules! own_error {
    () => {
        #[derive(Debug)]
        struct Own;
        impl Display for Own {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("chosen")
            }
        }
    };
}

#[test]
fn error_of_a_probe_needs_no_handler() {
    own_error!();
    #[actor]
    enum Vault {
        #[reply((), error = Own)]
        Open,
    }
    let sim = Sim::new(1);
    let _probe = Probe::<Vault>::new(sim.system());
    assert_eq!(body(&AskError::Failed(Own)), "chosen");
}

#[test]
fn generic_enum_hides_no_display_that_another_enum_knows() {
    own_error!();
    #[actor]
    enum Generic<E: Debug + Send + 'static> {
        #[reply((), error = E)]
        Open(std::marker::PhantomData<E>),
    }
    #[actor]
    enum Vault {
        #[reply((), error = Own)]
        Open,
    }
    let sim = Sim::new(1);
    let _generic = Probe::<Generic<Own>>::new(sim.system());
    assert_eq!(body(&AskError::Failed(Own)), "Own");
    let _probe = Probe::<Vault>::new(sim.system());
    assert_eq!(body(&AskError::Failed(Own)), "chosen");
}

#[test]
fn crash_is_named_without_its_message() {
    let (sim, login) = login();
    let crashed = "the actor Login#1 crashed in the handler of `Check`";
    let (own, queued) = (login.check(SECRET).send(), login.load().send());
    let own = sim.block_on(own).unwrap().unwrap_err();
    assert!(format!("{own:?}").contains(SECRET));
    assert_hides(own, &format!("`Check` was not answered: {crashed}"));
    sim.block_on(login.stopped()).unwrap();
    for error in [sim.block_on(queued), sim.block_on(login.load())] {
        let error = error.unwrap().unwrap_err();
        assert_hides(error, &format!("`Load` was not answered: {crashed}"));
    }
    let refused = login.touch().unwrap_err();
    assert_hides(refused, &format!("`Touch` was not delivered: {crashed}"));
    let recipient = login.recipient(|()| Login::Touch);
    assert_hides(recipient.tell(()).unwrap_err(), crashed);
}

#[actor(on_error = resume)]
enum Front {
    #[reply(())]
    Parse,
    #[reply((), deferred)]
    Forward(LoginHandle),
    Link(LoginHandle),
    Ping,
}

struct FrontState;

#[handlers]
impl FrontActor for FrontState {
    fn parse(&self) -> zctor::Result<()> {
        Err(Failure::msg(SECRET))
    }
    fn forward(&self, value: LoginHandle, reply: Reply<()>) {
        value.check(SECRET).forward(reply);
    }
    fn link(&self, value: LoginHandle, ctx: &mut Context<Front>) {
        ctx.link(&value);
        value.tell(Login::Check(SECRET)).unwrap();
    }
    fn ping(&self) {}
}

#[test]
fn undeclared_error_is_only_the_source() {
    let (sim, _login) = login();
    let front = Front::spawn(sim.system(), FrontState);
    let error = sim.block_on(front.parse()).unwrap().unwrap_err();
    let message = "`Parse` was not answered: the handler of Front#2 failed";
    assert_hides(error, message);
}

#[test]
fn link_passes_no_message_on() {
    let (sim, login) = login();
    let front = Front::spawn(sim.system(), FrontState);
    front.link(login).unwrap();
    sim.block_on(front.stopped()).unwrap();
    assert_hides(
        front.ping().unwrap_err(),
        "`Ping` was not delivered: the actor Front#2 was ended by its link to Login#1: crashed in the handler of `Check`",
    );
}

#[test]
fn forward_passes_no_message_on() {
    let (sim, login) = login();
    let front = Front::spawn(sim.system(), FrontState);
    let error = sim.block_on(front.forward(login)).unwrap().unwrap_err();
    assert!(!error.to_string().contains(SECRET), "{error}");
    assert!(chain(&error).last().unwrap().contains(SECRET));
}

#[test]
fn supervisor_that_gives_up_passes_no_message_on() {
    #[supervisor(max_restarts = 0)]
    enum App {
        #[child]
        Door(Login),
        Ping,
    }
    struct AppState;
    impl AppChildren for AppState {
        fn door(&mut self, _: &AppHandle) -> Child<Login> {
            Login::child(LoginState)
        }
    }
    #[handlers]
    impl AppActor for AppState {
        fn ping(&self) {}
    }
    let sim = Sim::builder(1).quiet().build();
    let app = App::spawn(sim.system(), AppState);
    sim.block_on(app.started()).unwrap().unwrap();
    app.door().tell(Login::Check(SECRET)).unwrap();
    sim.block_on(app.stopped()).unwrap();
    let text = app.door().touch().unwrap_err().to_string();
    assert!(!text.contains(SECRET), "{text}");
    assert_hides(
        app.ping().unwrap_err(),
        "`Ping` was not delivered: the actor App#1 was shut down: gave up, as more than 0 restarts were needed \
         within 60s; the last was of `door`, which crashed in the handler of `Check`",
    );
}

#[test]
fn failed_start_is_named_without_its_message() {
    let sim = Sim::builder(1).quiet().build();
    let state = async { Err::<LoginState, _>(Failure::msg(SECRET)) };
    let login = Login::spawn_from(sim.system(), state);
    assert_hides(
        sim.block_on(login.started()).unwrap().unwrap_err(),
        "the actor Login#1 did not start: crashed in the future that makes its state",
    );
}

#[test]
fn crash_report_has_all_that_a_wrapped_error_hides() {
    /// Quotes its cause, and has no `source()`.
    #[derive(Debug)]
    struct Wrapped(AskError<Denied>, AskError);
    impl Display for Wrapped {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(f, "{} and {}", self.0, self.1)
        }
    }
    impl Error for Wrapped {}

    let (sim, login) = login();
    let denied = sim.block_on(login.enter()).unwrap().unwrap_err();
    let crashed = sim.block_on(login.check(SECRET)).unwrap().unwrap_err();
    let error = Wrapped(denied, crashed);
    assert!(!error.to_string().contains(SECRET));
    let next = Login::spawn_from(sim.system(), async { Err::<LoginState, _>(error) });
    let ExitReason::Crashed(crash) = sim.block_on(next.stopped()).unwrap() else {
        panic!("it has crashed");
    };
    for text in [crash.to_string(), crash.cause()] {
        assert_eq!(text.matches(SECRET).count(), 2, "{text}");
    }
}
