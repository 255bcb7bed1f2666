//! The names of parameters. Each one is honoured, is known to be harmless, or is refused, so that a
//! misspelled `sslmode` cannot turn off TLS.

use std::collections::BTreeMap;

use crate::backend::debris;

/// Names and values, in the order in which they were written.
pub(super) type Pairs = Vec<(String, String)>;

/// Returns the value of an environment variable.
pub(super) type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Each with libpq's variable for its default, if that is read.
const HONOURED: &[(&str, Option<&str>)] = &[
    ("host", Some("PGHOST")),
    ("hostaddr", None),
    ("port", Some("PGPORT")),
    ("user", Some("PGUSER")),
    ("password", Some("PGPASSWORD")),
    ("dbname", Some("PGDATABASE")),
    ("schema", None),
    ("sslmode", Some("PGSSLMODE")),
    ("ssl", None),
    ("sslrootcert", Some("PGSSLROOTCERT")),
    ("sslcert", Some("PGSSLCERT")),
    ("sslkey", Some("PGSSLKEY")),
    ("sslnegotiation", None),
    ("channel_binding", Some("PGCHANNELBINDING")),
    ("options", None),
    ("application_name", Some("PGAPPNAME")),
    ("connect_timeout", Some("PGCONNECT_TIMEOUT")),
    ("keepalives", None),
    ("keepalives_idle", None),
    ("keepalives_interval", None),
    ("keepalives_count", None),
    ("tcp_user_timeout", None),
];

/// The names that other drivers have for the same parameters.
const ALIASES: &[(&str, &str)] = &[
    ("username", "user"),
    ("database", "dbname"),
    ("applicationname", "application_name"),
    ("channelbinding", "channel_binding"),
    ("connecttimeout", "connect_timeout"),
    ("keepalives_retries", "keepalives_count"),
];

/// These tune the pool or the statements of another driver, or label a provider's URL.
const IGNORED: &[&str] = &[
    "client_encoding",
    "connection_limit",
    "fallback_application_name",
    "load_balance_hosts",
    "max_connection_lifetime",
    "max_idle_connection_lifetime",
    "pgbouncer",
    "pool",
    "pool_max_conns",
    "pool_min_conns",
    "pool_mode",
    "pool_timeout",
    "prepared_statement_cache_size",
    "prepared_statements",
    "preparethreshold",
    "socket_timeout",
    "sslcompression",
    "statement-cache-capacity",
    "statement_cache_size",
    "supa",
    "timezone",
    "uselibpqcompat",
    "workaround",
];

/// Other drivers choose their schema with these. If they were ignored, two services that differ only
/// in them would share one store.
const SEARCH_PATHS: &[&str] = &["currentschema", "search_path"];

const WRITES: &str = "a store always connects to a server that can write";
const FILES: &str = "give `sslcert` and `sslkey` as PEM files without a passphrase";

/// The name, the values that change nothing, and the advice for all other values.
#[rustfmt::skip] // One row for each parameter reads as a table.
const UNSUPPORTED: &[(&str, &[&str], &str)] = &[
    ("target_session_attrs", &["any", "read-write", "primary"], WRITES),
    ("targetservertype", &["any", "primary", "master"], WRITES),
    ("gssencmode", &["disable", "prefer"], "use TLS, with `sslmode`"),
    ("sslsni", &["1"], "the host's name is always sent"),
    ("ssl_min_protocol_version", &["TLSv1", "TLSv1.1", "TLSv1.2"], "set the minimum on the server"),
    ("sslaccept", &["accept_invalid_certs"], "write `sslmode=verify-full`"),
    ("sslidentity", &[], FILES),
    ("sslpassword", &[], FILES),
    ("sslcrl", &[], "revocation lists are not checked"),
    ("sslcrldir", &[], "revocation lists are not checked"),
    ("require_auth", &[], "`channel_binding=require` demands SCRAM"),
    ("requiressl", &["0"], "write `sslmode=require`"),
    ("requirepeer", &[], "the owner of a socket is not checked"),
    ("sslcertmode", &["allow"], "a client certificate is sent if `sslcert` is given"),
    ("passfile", &[], "put the password into the URL or into PGPASSWORD"),
    ("service", &[], "write the service's parameters into the URL"),
];

/// libpq's variables for unsupported parameters. Ignoring one could drop a check that the user
/// relies on. PGPASSFILE is not among them, because a login without its password just fails.
const UNSUPPORTED_VARIABLES: &[(&str, &str)] = &[
    ("PGTARGETSESSIONATTRS", "target_session_attrs"),
    ("PGGSSENCMODE", "gssencmode"),
    ("PGSSLSNI", "sslsni"),
    ("PGSSLMINPROTOCOLVERSION", "ssl_min_protocol_version"),
    ("PGSSLCRL", "sslcrl"),
    ("PGSSLCRLDIR", "sslcrldir"),
    ("PGREQUIREAUTH", "require_auth"),
    ("PGREQUIRESSL", "requiressl"),
    ("PGREQUIREPEER", "requirepeer"),
    ("PGSSLCERTMODE", "sslcertmode"),
    ("PGSERVICE", "service"),
];

fn names() -> impl Iterator<Item = &'static str> {
    (HONOURED.iter().map(|(name, _)| *name))
        .chain(ALIASES.iter().map(|(name, _)| *name))
        .chain(UNSUPPORTED.iter().map(|(name, ..)| *name))
        .chain(IGNORED.iter().chain(SEARCH_PATHS).copied())
}

pub(super) fn is_known(name: &str) -> bool {
    names().any(|known| name.eq_ignore_ascii_case(known))
}

/// The values of the honoured parameters. Errors never show a value, because a password that is not
/// encoded can end up in any of them.
pub(super) struct Parameters(BTreeMap<&'static str, String>);

impl Parameters {
    /// As in libpq, the last of two values counts, and variables fill in what is missing.
    pub(super) fn new(pairs: Pairs, environment: Environment<'_>) -> Result<Parameters, String> {
        check_variables(&pairs, environment)?;
        let (mut values, mut follows_password) = (BTreeMap::new(), false);
        let mut has_search_path = false;
        for (written, value) in pairs {
            let name = written.to_ascii_lowercase();
            let alias = ALIASES.iter().find(|(alias, _)| *alias == name);
            let name = alias.map_or(&*name, |(_, name)| name);
            if let Some((name, _)) = HONOURED.iter().find(|(known, _)| *known == name) {
                if value.contains('\0') {
                    return Err(format!("`{name}` has a NUL character"));
                }
                follows_password |= *name == "password";
                values.insert(*name, value);
            } else if UNSUPPORTED.iter().any(|(known, ..)| *known == name) {
                check_supported(name, &value, &format!("`{name}`"))?;
            } else if SEARCH_PATHS.contains(&name) {
                has_search_path = true;
            } else if !IGNORED.contains(&name) {
                return Err(unknown(&written, follows_password));
            }
        }
        let options = values.get("options").map(|text| text.to_ascii_lowercase());
        let options = options.unwrap_or_default();
        // As in `options= password=x`. The server would quote it in its error.
        if options.contains("password=") {
            return Err("`options` has a password in its value; if it is empty, remove it".into());
        }
        if (has_search_path || options.contains("search_path")) && !values.contains_key("schema") {
            return Err(
                "`currentSchema` and `search_path` do not choose the schema of a store; add \
                `schema=NAME`, with a different name for each store in the database"
                    .into(),
            );
        }
        // `ssl=true` is how JDBC and Node.js ask for verified TLS. An `sslmode` has priority.
        if let Some(ssl) = values.remove("ssl") {
            let mode = match &*ssl.to_ascii_lowercase() {
                "true" | "1" | "on" => "verify-full".to_owned(),
                "false" | "0" | "off" => "disable".to_owned(),
                _ => ssl,
            };
            values.entry("sslmode").or_insert(mode);
        }
        // An empty value is often a variable that was not set, which must not choose these two.
        values.retain(|name, value| !value.is_empty() || ["sslmode", "schema"].contains(name));
        for (name, variable) in HONOURED {
            if let Some(value) = variable.and_then(environment).filter(|v| !v.is_empty()) {
                values.entry(name).or_insert(value);
            }
        }
        // psql takes a whole URL as `dbname`. Errors would show it, with its password.
        match (values.iter()).find(|(name, value)| **name != "password" && value.contains("://")) {
            Some((name, _)) => Err(format!("`{name}` cannot be a URL")),
            None => Ok(Parameters(values)),
        }
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    pub(super) fn list(&self, name: &str) -> Vec<&str> {
        let list = self.get(name).map(|list| list.split(',').map(str::trim));
        list.into_iter().flatten().collect()
    }

    pub(super) fn choice<T: Copy>(
        &self,
        name: &str,
        choices: &[(&str, T)],
    ) -> Result<Option<T>, String> {
        let Some(value) = self.get(name) else {
            return Ok(None);
        };
        match choices.iter().find(|(c, _)| value.eq_ignore_ascii_case(c)) {
            Some((_, choice)) => Ok(Some(*choice)),
            None => {
                let words: Vec<_> = choices.iter().map(|(word, _)| *word).collect();
                let (words, hint) = (words.join(", "), self.hint(name));
                Err(format!("`{name}` must be one of {words}{hint}"))
            }
        }
    }

    /// Returns `default` for 0 too, which in libpq turns a limit off.
    pub(super) fn number(&self, name: &str, default: u32, most: u32) -> Result<u32, String> {
        match self.get(name).map(|value| value.trim().parse()) {
            None | Some(Ok(0)) => Ok(default),
            Some(Ok(number)) if number <= most => Ok(number),
            Some(_) => Err(format!(
                "`{name}` must be a whole number up to {most}{}",
                self.hint(name)
            )),
        }
    }

    /// Returns the end of the error for a value that looks right to its author.
    fn hint(&self, name: &str) -> String {
        let value = self.get(name).unwrap_or_default();
        let clean = debris::cleaned(value.split('#').next().unwrap_or_default());
        let mistake = debris::mistake(value, clean);
        mistake.map_or_else(String::new, |mistake| {
            format!(", but its value has {mistake}")
        })
    }
}

/// Returns why valid parameters may mean another store than they name, with the remedy.
pub(super) fn doubt(pairs: &Pairs, environment: Environment<'_>) -> Option<&'static str> {
    let values = |names: &[&str]| -> Vec<&str> {
        let is_wanted = |name: &str| names.iter().any(|wanted| name.eq_ignore_ascii_case(wanted));
        let found = pairs.iter().filter(|(name, _)| is_wanted(name));
        found.map(|(_, value)| value.as_str()).collect()
    };
    let differ = |values: &[&str]| {
        let mut given = values.iter().filter(|value| !value.is_empty());
        given
            .next()
            .is_some_and(|first| given.any(|other| other != first))
    };
    let databases = values(&["dbname", "database"]);
    let has_default = environment("PGDATABASE").is_some_and(|name| !name.is_empty());
    let hides_schema = |(name, value): &(String, String)| {
        !name.eq_ignore_ascii_case("password") && value.to_ascii_lowercase().contains("schema=")
    };
    if differ(&values(&["schema"])) {
        Some("the URL has two values for `schema`; remove one")
    } else if differ(&databases) {
        Some("the URL names two databases; remove one")
    } else if databases.last() == Some(&"") && !has_default {
        Some("the name of the database is empty, as after a variable that is not set; add the name")
    } else if pairs.iter().any(hides_schema) {
        Some("`schema` is inside the value of another parameter; put a plain `&` before it")
    } else {
        None
    }
}

/// As in libpq, a variable applies only if its parameter is not given.
fn check_variables(pairs: &Pairs, environment: Environment<'_>) -> Result<(), String> {
    for (variable, name) in UNSUPPORTED_VARIABLES {
        let is_given = pairs.iter().any(|pair| pair.0.eq_ignore_ascii_case(name));
        if let Some(value) = environment(variable).filter(|v| !v.is_empty() && !is_given) {
            check_supported(name, &value, &format!("the variable {variable}"))?;
        }
    }
    Ok(())
}

fn check_supported(name: &str, value: &str, subject: &str) -> Result<(), String> {
    match UNSUPPORTED.iter().find(|(known, ..)| *known == name) {
        Some((_, [], advice)) => Err(format!("{subject} is not supported; {advice}")),
        Some((_, harmless, advice)) if !harmless.iter().any(|v| value.eq_ignore_ascii_case(v)) => {
            Err(format!(
                "this value of {subject} is not supported; {advice}"
            ))
        }
        _ => Ok(()),
    }
}

/// After `password=a&b=c`, the name `b` may be a piece of the password.
fn unknown(name: &str, follows_password: bool) -> String {
    let lowercase = name.to_ascii_lowercase();
    let honoured = HONOURED.iter().map(|(known, _)| *known);
    let closest = honoured
        .map(|known| (strsim::levenshtein(&lowercase, known), known))
        .min();
    let closest = closest.filter(|(edits, known)| *edits <= known.len() / 3);
    let is_word = name
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "_-".contains(c));
    let may_show = is_word && name.len() <= 40 && !follows_password;
    let subject = match may_show {
        true => format!("the parameter `{name}` is unknown"),
        false if follows_password => "a parameter after `password` is unknown".to_owned(),
        false => "a parameter is unknown".to_owned(),
    };
    match closest {
        Some((_, known)) => format!("{subject}; did you mean `{known}`?"),
        None if follows_password => {
            format!("{subject}; remove it, or percent-encode or quote the password")
        }
        None => format!("{subject}; remove it"),
    }
}
