//! The TLS files of a client, which are read again once they have changed.

use crate::error::UsageError;
use crate::files::pem::{self, Content};
use crate::net::tls::{Encryption, Identity, TlsError, Trust, system_authorities};
use crate::net::transport::dialer::error_chain;
use parking_lot::Mutex;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The metadata by which a change to a file is noticed.
#[derive(PartialEq, Eq)]
struct FileVersion {
    inode: u64,
    bytes: u64,
    ctime_seconds: i64,
    ctime_nanoseconds: i64,
}

/// The TLS configuration of an endpoint.
pub(super) struct TlsFiles {
    paths: Paths,
    loaded: Mutex<Loaded>,
}

struct Loaded {
    /// The versions of the files when they were last read. They are recorded even if the files were
    /// unusable, so that those are not read and reported again for every connection.
    versions: Vec<FileVersion>,
    encryption: Encryption,
}

struct Paths {
    /// The CA bundle and its name in errors, unless any server is trusted.
    authorities: Option<(&'static str, PathBuf)>,
    /// The certificate and its key.
    identity: Option<(PathBuf, PathBuf)>,
}

impl TlsFiles {
    /// Reads the files of `--cacert`, `--cert` and `--key`. An error names the unusable file.
    pub(super) fn load(
        cacert: Option<PathBuf>,
        identity: Option<(PathBuf, PathBuf)>,
        skip_verify: bool,
    ) -> Result<Self, UsageError> {
        let no_bundle = "https needs a CA bundle and the system's was not found: use --cacert";
        let authorities = match cacert {
            _ if skip_verify => None,
            Some(file) => Some(("--cacert", file)),
            None => {
                let file = system_authorities().ok_or(UsageError::new(no_bundle))?;
                Some(("system CA bundle", file))
            }
        };

        let paths = Paths {
            authorities,
            identity,
        };
        let loaded = Mutex::new(Loaded {
            versions: paths.versions(),
            encryption: paths.read()?,
        });
        Ok(Self { paths, loaded })
    }

    /// Returns the configuration for a new connection. The previous one stays in use while the files
    /// are unusable, as they are between the renewal of a certificate and that of its key.
    pub(super) fn current(&self) -> Encryption {
        let versions = self.paths.versions();
        let mut loaded = self.loaded.lock();
        if versions != loaded.versions {
            loaded.versions = versions;
            match self.paths.read() {
                Ok(encryption) => loaded.encryption = encryption,
                Err(error) => tracing::warn!(%error, "keeping the previous TLS files"),
            }
        }
        loaded.encryption.clone()
    }
}

impl Paths {
    /// Returns the version of each regular file. Other files are left out, so that they never cause
    /// a reload: a pipe, as in `--key <(...)`, can be read only once.
    fn versions(&self) -> Vec<FileVersion> {
        let identity = self.identity.iter().flat_map(|(cert, key)| [cert, key]);
        let paths = identity.chain(self.authorities.iter().map(|(_, path)| path));
        let files = paths.filter_map(|path| path.metadata().ok().filter(|file| file.is_file()));
        Vec::from_iter(files.map(|file| FileVersion {
            inode: file.ino(),
            bytes: file.len(),
            ctime_seconds: file.ctime(),
            ctime_nanoseconds: file.ctime_nsec(),
        }))
    }

    fn read(&self) -> Result<Encryption, UsageError> {
        let trust = match &self.authorities {
            Some((label, file)) => Trust::Authorities(read(label, file, Content::Certificates)?),
            None => Trust::Anyone,
        };
        let identity = match &self.identity {
            Some((cert, key)) => Some(Identity {
                certificate: read("--cert", cert, Content::Certificates)?,
                key: read("--key", key, Content::PrivateKey)?,
            }),
            None => None,
        };

        Encryption::new(trust, identity).map_err(|error| {
            let files = match (&error, &self.authorities, &self.identity) {
                (TlsError::Authority(_), Some((label, file)), _) => {
                    format!("{label} {}: ", file.display())
                }
                (_, _, Some((cert, key))) => {
                    format!("--cert {} and --key {}: ", cert.display(), key.display())
                }
                _ => String::new(),
            };
            UsageError::new(files + &error_chain(&error))
        })
    }
}

fn read(label: &str, file: &Path, content: Content) -> Result<Vec<u8>, UsageError> {
    pem::read(file, content).map_err(|error| {
        UsageError::new(format!("{label}: cannot read {}: {error}", file.display()))
    })
}
