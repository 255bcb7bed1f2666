//! The certificate and key of a node, and the authorities that it trusts.

use std::fmt;
use std::path::Path;

use rustls::pki_types::UnixTime;

use super::identity::Identity;
use crate::link::LinkError;
use crate::link::renewal::{Owner, Role, Source, Text};

/// The credentials of a node for mutual TLS.
///
/// Use a certificate authority that signs nothing else, because any holder of one of its
/// certificates can join the cluster. The first DNS name in a certificate's `subjectAltName` must
/// be the node's name.
///
/// The cryptography comes from the `CryptoProvider` of rustls that is installed when the
/// credentials are read, or from *ring* if none is.
///
/// ```no_run
/// use zctor_cluster::link::{Direct, Tls};
///
/// let tls = Tls::from_files("ca.pem", "alpha.pem", "alpha.key")?;
/// let link = Direct::new("0.0.0.0:7400").advertise("alpha.example:7400").tls(tls);
/// # let _ = link;
/// # Ok::<(), zctor_cluster::link::LinkError>(())
/// ```
#[derive(Clone)]
pub struct Tls {
    pub(super) source: Source<Identity>,
}

impl Tls {
    /// Like [`from_pem`](Self::from_pem), but reads three files, now and whenever they change.
    ///
    /// A running node checks the files each second, and makes new connections with the new
    /// certificate and authorities. Open connections stay open. If the files cannot be used, for
    /// example because the key is still the old one, the node keeps the earlier contents and
    /// reports the reason.
    ///
    /// # Errors
    ///
    /// Fails like `from_pem`, and if a file cannot be read. The error names the file.
    pub fn from_files(
        authority: impl AsRef<Path>,
        certificate: impl AsRef<Path>,
        key: impl AsRef<Path>,
    ) -> Result<Self, LinkError> {
        let from_text = "Tls::from_pem";
        let role = |name| Role { name, from_text };
        let source = Source::from_files(&[
            (role("the authority"), authority.as_ref()),
            (role("the certificate"), certificate.as_ref()),
            (role("the key"), key.as_ref()),
        ])?;
        Ok(Self { source })
    }

    /// Parses the certificates of one or more authorities, the node's certificate followed by any
    /// intermediate ones, and the node's private key (PKCS #8, PKCS #1 or SEC 1).
    ///
    /// # Errors
    ///
    /// Fails if an argument is malformed or longer than 1 MiB, or if the key is encrypted or
    /// belongs to another certificate. `Ok` does not mean that the certificate is valid, because
    /// its dates, signature and name are checked only when the node starts to listen.
    pub fn from_pem(
        authority: impl AsRef<[u8]>,
        certificate: impl AsRef<[u8]>,
        key: impl AsRef<[u8]>,
    ) -> Result<Self, LinkError> {
        let source = Source::from_texts(&[
            Text::new("the authority", authority.as_ref())?,
            Text::new("the certificate", certificate.as_ref())?,
            Text::new("the key", key.as_ref())?,
        ])?;
        Ok(Self { source })
    }

    /// Checks the node's own certificate as its peers will, and begins to follow the files.
    pub(in crate::link) async fn for_node(&self, owner: Owner) -> Result<Self, LinkError> {
        let node = owner.node.clone();
        let check = move |identity: &Identity, now| identity.check(&node, now);
        let source = self.source.follow(owner, check.clone()).await;
        check(&source.current(), UnixTime::now().as_secs())?;
        Ok(Self { source })
    }
}

impl fmt::Debug for Tls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tls").finish_non_exhaustive()
    }
}
