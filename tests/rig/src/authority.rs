//! Certificates for nodes that use `Store::join`, made by `openssl`.

use std::fs;
use std::process::Command;

use crate::folder::Folder;
use crate::process::run;

const REQUEST: &str = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2";

/// A certificate authority, whose files last until it is dropped.
pub struct Authority(Folder);

impl Authority {
    pub fn create() -> Authority {
        let authority = Authority(Folder::new());
        authority.request("-subj /CN=authority -keyout ca.key -out ca.crt");
        authority
    }

    /// Returns the path of a folder with the node's name, which has `ca.crt`, `tls.crt` and `tls.key`.
    pub fn issue(&self, node: &str) -> String {
        let folder = self.0.path().join(node);
        fs::create_dir(&folder).unwrap();
        fs::copy(self.0.path().join("ca.crt"), folder.join("ca.crt")).unwrap();
        self.request(&format!(
            "-CA ca.crt -CAkey ca.key -subj /CN={node} -keyout {node}/tls.key -out {node}/tls.crt
             -addext subjectAltName=DNS:{node} -addext basicConstraints=critical,CA:FALSE
             -addext extendedKeyUsage=serverAuth,clientAuth"
        ));
        folder.display().to_string()
    }

    fn request(&self, arguments: &str) {
        let mut openssl = Command::new("openssl");
        openssl.current_dir(self.0.path()).args(REQUEST.split(' '));
        run(openssl.args(arguments.split_whitespace()));
    }
}
