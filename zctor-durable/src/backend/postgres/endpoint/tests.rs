//! The forms of a location. No test here connects; `tests/postgres` does.

use super::tls::{Mode, Roots};
use super::*;

fn parse_in(text: &str, variables: &[(&str, &str)]) -> Result<Target, String> {
    let pairs = match text.strip_prefix("postgres://") {
        Some(rest) => syntax::url(rest)?,
        None => syntax::settings(text)?,
    };
    let environment = |wanted: &str| {
        let found = variables.iter().find(|(name, _)| *name == wanted);
        found.map(|(_, value)| (*value).to_owned())
    };
    let home = environment("HOME");
    Target::new(pairs, &environment, home.as_deref().map(Path::new))
}

#[track_caller]
fn parse(text: &str) -> Target {
    parse_in(text, &[]).unwrap_or_else(|error| panic!("{text}: {error}"))
}

fn password(target: &Target) -> &str {
    str::from_utf8(target.route.config.get_password().unwrap()).unwrap()
}

#[test]
#[rustfmt::skip] // One row for each case reads as a table.
fn servers_user_and_database_are_read() {
    for (typed, meant) in [
        ("postgres://ada@db", "ada@db:5432/ada?schema=zctor"),
        ("postgres://ada@db:/shop/?", "ada@db:5432/shop?schema=zctor"),
        ("postgres://ada@a:1,b,c:3/shop", "ada@a:1,b:5432,c:3/shop?schema=zctor"),
        ("postgres://ada@a,b/shop?port=7", "ada@a:7,b:7/shop?schema=zctor"),
        ("postgres://ada@[::1]:7,[fd00::2]/shop", "ada@[::1]:7,[fd00::2]:5432/shop?schema=zctor"),
        #[cfg(unix)]
        ("postgres://ada@%2Frun%2Fdb/shop", "ada@[/run/db]:5432/shop?schema=zctor"),
        #[cfg(unix)]
        ("postgres:///shop?host=/sql/a:b:c&user=ada", "ada@[/sql/a:b:c]:5432/shop?schema=zctor"),
        ("postgres://ada@corp:x@db/my%20shop?schema=My%20App", "ada@corp@db:5432/my shop?schema=My App"),
        ("postgres://db/shop?user=ada@corp&", "ada@corp@db:5432/shop?schema=zctor"),
        ("host=a,::1 port=1,2 user=ada schema=s", "ada@a:1,[::1]:2/ada?schema=s"),
        ("hostaddr=127.0.0.1 user = ada dbname='my shop'", "ada@127.0.0.1:5432/my shop?schema=zctor"),
    ] {
        assert_eq!(parse(typed).to_string(), format!("postgres://{meant}"));
    }
}

#[test]
fn passwords_are_decoded() {
    for (typed, meant) in [
        ("postgres://ada:a%40%2F%3f%23%25%C3%A9@db", "a@/?#%é"),
        ("postgres://ada:a@b#c:d&e=f+g é@db/shop", "a@b#c:d&e=f+g é"),
        ("postgres://ada:100%@db", "100%"),
        ("postgres://ada:old@db?password=a@b/c==", "a@b/c=="),
        (
            r"host=db user=ada password='a \'b\' \\ c=d'",
            r"a 'b' \ c=d",
        ),
        (r"host=db password=a\ b%40== user=ada", "a b%40=="),
    ] {
        let target = parse(typed);
        assert_eq!(password(&target), meant);
        assert!(!format!("{target} {target:?}").contains(meant));
    }
}

#[test]
#[rustfmt::skip] // One row for each case reads as a table.
fn parameters_of_providers_and_drivers_are_understood() {
    let file = || Roots::File("ca.pem".into());
    for (query, mode, roots) in [
        ("", Mode::Prefer, Roots::None),
        ("sslmode=require&channel_binding=require&options=endpoint%3Dep-1", Mode::Require, Roots::None),
        ("sslmode=require&supa=base-pooler.x&pgbouncer=true", Mode::Require, Roots::None),
        ("schema=public&connection_limit=5&pool_timeout=0&connect_timeout=0", Mode::Prefer, Roots::None),
        ("sslmode=verify-full&sslrootcert=ca.pem", Mode::VerifyFull, file()),
        ("sslmode=verify-ca&sslrootcert=ca.pem&target_session_attrs=read-write", Mode::VerifyCa, file()),
        ("sslmode=require&sslrootcert=ca.pem", Mode::Require, file()),
        ("sslrootcert=ca.pem", Mode::VerifyCa, file()),
        ("sslmode=prefer&sslrootcert=ca.pem", Mode::Prefer, file()),
        ("sslmode=verify-full", Mode::VerifyFull, Roots::System),
        ("sslrootcert=system", Mode::VerifyFull, Roots::System),
        ("sslmode=no-verify", Mode::Require, Roots::None),
        ("sslMode=REQUIRE&ApplicationName=shop&currentSchema=app&schema=app", Mode::Require, Roots::None),
        ("ssl=true", Mode::VerifyFull, Roots::System),
        ("ssl=true&sslmode=require", Mode::Require, Roots::None),
        ("ssl=verify-full", Mode::VerifyFull, Roots::System),
        ("sslmode=verify-full&ssl=true", Mode::VerifyFull, Roots::System),
        ("sslmode=allow&gssencmode=disable&options=-c%20a=b", Mode::Allow, Roots::None),
    ] {
        let target = parse(&format!("postgres://ada:secret@db/shop?{query}"));
        assert_eq!((target.route.tls.mode, &target.route.tls.roots), (mode, &roots), "{query}");
    }
}

#[test]
fn variables_fill_in_only_what_is_missing() {
    let variables = [
        ("PGPASSWORD", "variable"),
        ("PGSSLMODE", "require"),
        ("PGHOST", "other"),
        ("PGUSER", "bob"),
    ];
    let bare = parse_in("postgres://", &variables).unwrap();
    assert_eq!(
        bare.to_string(),
        "postgres://bob@other:5432/bob?schema=zctor"
    );
    assert_eq!(password(&bare), "variable");
    assert_eq!(bare.route.tls.mode, Mode::Require);
    let full = parse_in("postgres://ada:own@db?sslmode=disable", &variables).unwrap();
    assert_eq!(full.to_string(), "postgres://ada@db:5432/ada?schema=zctor");
    assert_eq!(password(&full), "own");
    assert_eq!(full.route.tls.mode, Mode::Disable);
}

#[test]
#[rustfmt::skip] // One row for each case reads as a table.
fn mistakes_are_named_without_the_password() {
    for (typed, cause) in [
        ("postgres://ada:secret/secret@db/shop", "%2F"),
        ("postgres://ada:12/secret@db/shop", "%2F"),
        ("postgres://ada:12?secret@db/shop", "%3F"),
        ("postgres://ada:a@secret?secret=1&secret=2@db/shop", "%3F"),
        ("postgres://ada:a@secret/secret@db/shop", "%40"),
        ("postgres://ada:secret", "port is not a number"),
        ("postgres://ada:secret%40db/shop", "port is not a number"),
        ("postgres://ada%3Asecret@db/shop", "plain `:`"),
        ("postgres://ada:secret@fd00::1/shop", "brackets"),
        ("postgres://ada:secret@db:65536/shop", "1 to 65535"),
        ("postgres://ada:secret@/shop", "host is missing"),
        ("postgres://ada:secret@${HOST}/shop", "not replaced"),
        ("postgres://ada:secret@db/shop\nOTHER=secret", "line break"),
        ("postgres://ada:secret%00@db/shop", "NUL"),
        ("postgres://db/shop&password=secret", "with `?`"),
        ("postgres://db/shop?user=ada;password=secret", "with `&`"),
        ("postgres://db/shop?schema=a?sslmode=require", "with `&`"),
        ("postgres://db/shop?password=a&secret", "%26"),
        ("postgres://db/shop?password=a&secret=b", "after `password`"),
        ("postgres://db/shop?password=secret&sslmod=require", "did you mean `sslmode`"),
        ("postgres://ada:secret@db?ssl_mode=require", "`ssl_mode` is unknown; did you mean `sslmode`"),
        ("postgres://ada:secret@db?colour=secret", "`colour` is unknown"),
        ("postgres://db?sslmode=secret", "one of disable, allow"),
        ("postgres://db?sslmode=", "one of disable, allow"),
        ("postgres://db?sslmode=verify-ca", "`sslrootcert`"),
        ("postgres://db?sslmode=require&sslrootcert=system", "verify-full"),
        ("postgres://db?sslcert=ca.pem", "`sslkey`"),
        ("postgres://db?sslcert=a&sslkey=-----BEGIN%20secret", "paths"),
        ("postgres://db?sslpassword=secret", "`sslpassword` is not supported"),
        ("postgres://db?sslaccept=strict", "verify-full"),
        ("postgres://db?sslnegotiation=direct", "sslmode=require"),
        ("postgres://db?target_session_attrs=standby", "can write"),
        ("postgres://db?connect_timeout=5s", "whole number"),
        ("postgres://db?schema=", "1 to 63"),
        ("postgres://db?schema=pg_app", "reserves"),
        ("host=db dbname=postgres://ada:secret@db", "cannot be a URL"),
        ("host=a,b,c port=1,2", "one for each"),
        ("host=db password='secret", "not closed"),
        ("host=db password=my secret", "name=value"),
        ("host=db password=my secret=1", "quote the password"),
        ("host=db options= password=secret", "`options` has a password"),
        ("postgres://db?options=-c%20a=b;Password=secret", "`options` has a password"),
        ("postgres://db?currentSchema=staging", "`schema=NAME`"),
        ("postgres://db?search_path=staging", "`schema=NAME`"),
        ("postgres://db?options=-csearch_path%3Dstaging", "`schema=NAME`"),
        ("host=db user= password=secret", "without quotes"),
    ] {
        let error = parse_in(typed, &[]).expect_err(typed);
        assert!(error.contains(cause) && !error.contains("secret"), "{typed}: {error}");
    }
}

#[test]
fn variables_of_unsupported_parameters_are_refused() {
    for variable in [
        ("PGSSLCRL", "secret.crl"),
        ("PGREQUIREAUTH", "scram-sha-256"),
        ("PGGSSENCMODE", "require"),
    ] {
        let error = parse_in("postgres://ada@db", &[variable]).unwrap_err();
        assert!(
            error.contains(variable.0) && !error.contains("secret"),
            "{error}"
        );
    }
    parse_in(
        "postgres://ada@db",
        &[("PGGSSENCMODE", "disable"), ("PGSSLCRL", "")],
    )
    .unwrap();
    parse_in(
        "postgres://ada@db?gssencmode=disable",
        &[("PGGSSENCMODE", "require")],
    )
    .unwrap();
}

#[test]
#[cfg(unix)]
fn root_certificate_in_the_home_folder_is_the_default() {
    let home = env::temp_dir().join(format!("zctor-home-{}", std::process::id()));
    let roots = |query: &str| {
        let variables = [("HOME", home.to_str().unwrap())];
        let target = parse_in(&format!("postgres://ada@db?{query}"), &variables).unwrap();
        target.route.tls.roots.clone()
    };
    assert_eq!(roots("sslmode=require"), Roots::None);
    let file = home.join(".postgresql/root.crt");
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(&file, "").unwrap();
    for query in [
        "",
        "sslmode=require",
        "sslmode=verify-ca",
        "sslmode=verify-full",
    ] {
        assert_eq!(roots(query), Roots::File(file.clone()), "{query}");
    }
    assert_eq!(roots("sslmode=no-verify"), Roots::None);
    assert_eq!(roots("sslrootcert=system"), Roots::System);
    assert_eq!(roots("sslrootcert=ca.pem"), Roots::File("ca.pem".into()));
    std::fs::remove_dir_all(home).unwrap();
}

#[test]
fn failed_lookup_names_the_host() {
    let mut target = parse("postgres://ada:secret@db/shop");
    // The standard library refuses this name before it asks a name server.
    Arc::get_mut(&mut target.route).unwrap().servers[0].host = "d\0b".to_owned();
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().build().unwrap();
    let error = runtime.block_on(target.connect(drop)).err().unwrap();
    let text = error.to_string();
    assert!(text.contains(r"ada@d\u{0}b:5432/shop"), "{text}");
    assert!(text.contains("the host was not found"), "{text}");
}
