//! The page as one HTML file, and the Content-Security-Policy that allows only its own code.

mod join;

use std::borrow::Cow;
use std::path::Path;
use std::sync::LazyLock;
use std::{env, io};

use base64::prelude::{BASE64_STANDARD, Engine};
use sha2::{Digest, Sha256};

pub(crate) struct Page {
    pub html: Cow<'static, str>,
    /// The value of the header `Content-Security-Policy`.
    pub policy: Cow<'static, str>,
}

/// Returns the built-in page, or joins the one in the folder `ZCTOR_INSPECTOR_PAGE`.
pub(crate) fn load() -> io::Result<Page> {
    static BUILT_IN: LazyLock<Page> =
        LazyLock::new(|| with_policy(include_str!(concat!(env!("OUT_DIR"), "/page.html"))));

    match env::var_os("ZCTOR_INSPECTOR_PAGE").filter(|folder| !folder.is_empty()) {
        Some(folder) => Ok(with_policy(&join::folder(Path::new(&folder))?)),
        None => Ok(Page {
            html: Cow::Borrowed(&BUILT_IN.html),
            policy: Cow::Borrowed(&BUILT_IN.policy),
        }),
    }
}

/// Writes the policy into the page too, because a saved page has no headers.
fn with_policy(html: &str) -> Page {
    let policy = format!(
        "default-src 'none'; script-src {}; style-src {}; connect-src 'self'; img-src data:; \
         base-uri 'none'; form-action 'none'; require-trusted-types-for 'script'",
        hashes(html, "<script type=\"module\">", "</script>"),
        hashes(html, "<style>", "</style>"),
    );
    Page {
        html: html.replacen("{{policy}}", &policy, 1).into(),
        // Browsers accept `frame-ancestors` only in a header.
        policy: format!("{policy}; frame-ancestors 'none'").into(),
    }
}

/// Returns a hash source for each text between `open` and `close`.
fn hashes(html: &str, open: &str, close: &str) -> String {
    let texts = html.split(open).skip(1);
    let sources: Vec<_> = texts
        .filter_map(|rest| rest.split_once(close))
        .map(|(text, _)| format!("'sha256-{}'", BASE64_STANDARD.encode(Sha256::digest(text))))
        .collect();
    sources.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn joined(main: &str) -> io::Result<String> {
        join::files(&|name| match name {
            "index.html" => Ok(r#"<script type="module" src="main.js"></script>"#.to_owned()),
            "main.js" => Ok(main.to_owned()),
            "a.js" => Ok("export const a = 1;\r\nconst hidden = 2;\r\n".to_owned()),
            "b.js" => Ok("import { a } from \"./a.js\";\nexport function b() {}".to_owned()),
            _ => Err(io::ErrorKind::NotFound.into()),
        })
    }

    #[test]
    fn module_imported_twice_is_joined_once_before_its_users() {
        let html = joined("import { b } from \"./b.js\";\nimport { a } from \"./a.js\";").unwrap();
        let modules: Vec<_> = html.lines().filter(|line| line.starts_with("//")).collect();
        assert_eq!(modules, ["// a.js", "// b.js", "// main.js"]);
        assert!(html.contains("const a = 1;\nconst hidden = 2;\nreturn { a };"));
        assert!(html.contains("const { b } = $1;\nconst { a } = $0;"));
    }

    #[test]
    fn unsupported_line_is_refused_with_its_place() {
        for line in [
            r#"import * as a from "./a.js";"#,
            r#"import { a as b } from "./a.js";"#,
            r#"import { a } from "./../a.js";"#,
            r#"import { a } from "./main.js";"#,
            "export default 1;",
            "export let a = 1;",
            "export const { a } = b;",
            "const end = '</SCRIPT>';",
        ] {
            let error = joined(&format!("\n{line}")).unwrap_err().to_string();
            assert!(error.starts_with("main.js:2: "), "{line}: {error}");
        }
    }

    #[test]
    fn missing_folder_is_named_in_the_error() {
        let error = join::folder(Path::new("no-such-folder")).unwrap_err();
        assert!(error.to_string().contains("no-such-folder"), "{error}");
    }

    #[test]
    fn header_and_page_have_the_hash_of_the_script() {
        let page = with_policy("{{policy}}<script type=\"module\">abc</script>");
        let source = "script-src 'sha256-ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0=';";
        assert!(page.policy.contains(source) && page.html.contains(source));
    }
}
