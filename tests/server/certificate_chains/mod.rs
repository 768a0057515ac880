//! Presents the same generated certificate chains to kvtool and to etcd. kvtool must accept none
//! that etcd rejects, and may reject one that etcd accepts only for a documented reason.
#![allow(clippy::unwrap_used)]

mod der;
mod generate;

use crate::support::ca::CertificateAuthority;
use crate::support::server::{Etcd, Server, free_port, version_of};
use crate::support::wait::TIMEOUT;
use crate::support::{self, env_number, note, skip};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use der::Bytes;
use generate::Case;
use std::fs;
use std::io::{ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::Duration;
use tokio_rustls::rustls::crypto::aws_lc_rs::{default_provider, sign::any_supported_type};
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::version::{TLS12, TLS13};
use tokio_rustls::rustls::{
    ClientConfig, ClientConnection, RootCertStore, ServerConfig, ServerConnection, StreamOwned,
    SupportedProtocolVersion,
};

/// The number of cases whose roots one server trusts at once.
const BATCH: usize = 16;

fn cases(long_count: u64) -> Vec<Case> {
    let default_count = if crate::support::long() {
        long_count
    } else {
        64
    };
    let first = crate::support::seed::or(1);
    let seeds = first..first + env_number("KVTOOL_CHAINS", default_count);
    seeds.map(generate::case).collect()
}

pub fn pem<'a>(certificates: impl IntoIterator<Item = &'a Bytes>) -> String {
    let block = |der| {
        let text = STANDARD.encode(der);
        format!("-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n")
    };
    certificates.into_iter().map(block).collect()
}

impl Case {
    fn identity(&self) -> Arc<SingleCertAndKey> {
        let key = any_supported_type(&PrivateKeyDer::Pkcs8(self.key.clone().into())).unwrap();
        let chain = self.presented.iter().cloned().map(CertificateDer::from);
        Arc::new(CertifiedKey::new(chain.collect(), key).into())
    }

    fn tls_version(&self) -> &'static SupportedProtocolVersion {
        [&TLS13, &TLS13, &TLS12][self.seed as usize % 3]
    }
}

/// Fails if the verdicts differ, and prints how many of each kind there were.
fn compare(test: &str, cases: &[Case], etcd: &[bool], kvtool: &[bool]) {
    let (mut counts, mut wrong) = ([[0; 2]; 2], Vec::new());
    for ((case, &etcd), &kvtool) in cases.iter().zip(etcd).zip(kvtool) {
        counts[usize::from(etcd)][usize::from(kvtool)] += 1;
        if etcd != kvtool && (kvtool || !case.may_be_stricter) {
            let (who, notes) = (
                if kvtool { "kvtool" } else { "etcd" },
                case.notes.join(", "),
            );
            wrong.push(format!("only {who} accepts seed {}: {notes}", case.seed));
        }
    }
    let [[neither, only_kvtool], [only_etcd, both]] = counts;
    let text = format!(
        "{both} accepted by both, {neither} by neither, {only_etcd} only by etcd, {only_kvtool} \
         only by kvtool"
    );
    note(test, &text);
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    // Otherwise the set-up would be broken, or the generator would exercise few rules.
    assert!(cases.len() < 50 || both.min(neither) > cases.len() / 8);
}

/// A server that requires client certificates.
struct Verifier<'a> {
    etcd: Option<&'a Path>,
    directory: &'a Path,
    /// The CA of the server's own certificate.
    authority: &'a CertificateAuthority,
}

impl Verifier<'_> {
    /// Returns for each case whether the server responds to a client with its chain. A root that
    /// keeps the server from starting counts as a rejection.
    fn verdicts(&self, cases: &[Case]) -> Vec<bool> {
        match (self.start(cases), cases) {
            (Some(server), _) => cases.iter().map(|it| self.is_served(&server, it)).collect(),
            (None, [_]) => vec![false],
            (None, _) => {
                let (first, second) = cases.split_at(cases.len() / 2);
                [self.verdicts(first), self.verdicts(second)].concat()
            }
        }
    }

    fn start(&self, cases: &[Case]) -> Option<Server> {
        let trusted = pem(cases.iter().flat_map(|case| &case.trusted));
        fs::write(self.directory.join("trusted.pem"), trusted).unwrap();
        fs::write(self.directory.join("crl"), self.authority.revoke(&[])).unwrap();
        let port = free_port();
        let url = format!("https://127.0.0.1:{port}");
        let mut command = Command::new(self.etcd.unwrap_or(Path::new(support::KVTOOL)));
        if self.etcd.is_some() {
            let _ = fs::remove_dir_all(self.directory.join("default.etcd"));
            let peers = format!("http://127.0.0.1:{}", free_port());
            command.args(["--listen-peer-urls", &peers, "--unsafe-no-fsync"]);
            command.args(["--heartbeat-interval=5", "--election-timeout=25"]);
        } else {
            command.args(["serve", "--store=memory"]);
        }
        command
            .args([
                "--listen-client-urls",
                &url,
                "--advertise-client-urls",
                &url,
            ])
            .args(["--cert-file=certificate.pem", "--key-file=key.pem"])
            .args(["--trusted-ca-file=trusted.pem", "--client-crl-file=crl"])
            .current_dir(self.directory);
        let server = Server::run(command, ([127, 0, 0, 1], port).into());
        // etcd logs that it is ready before it reads the trusted CAs.
        let ready = self
            .etcd
            .map_or("ready to serve", |_| "serving client traffic");
        if server.wait_for_log(ready) {
            return Some(server);
        }
        let log = server.log();
        assert!(
            ["x509:", "ecdsa:", " point", "trusted CA", "BadEncoding"]
                .iter()
                .any(|it| log.contains(it))
        );
        None
    }

    fn is_served(&self, server: &Server, case: &Case) -> bool {
        // The rename changes the file's identity, however soon it follows the previous one.
        let new = self.directory.join("crl.new");
        fs::write(&new, &case.revocation_list).unwrap();
        fs::rename(new, self.directory.join("crl")).unwrap();
        let mut roots = RootCertStore::empty();
        let root = CertificateDer::from_pem_slice(self.authority.pem().as_bytes());
        roots.add(root.unwrap()).unwrap();
        let config = ClientConfig::builder_with_provider(default_provider().into())
            .with_protocol_versions(&[case.tls_version()])
            .unwrap()
            .with_root_certificates(roots)
            .with_client_cert_resolver(case.identity());
        let session = ClientConnection::new(Arc::new(config), "localhost".try_into().unwrap());
        let socket = TcpStream::connect(("127.0.0.1", server.port())).unwrap();
        socket.set_read_timeout(Some(TIMEOUT)).unwrap();
        socket.set_nodelay(true).unwrap();
        let mut stream = StreamOwned::new(session.unwrap(), socket);
        let sent = stream.write_all(b"GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n");
        let received = sent.and_then(|()| stream.read_exact(&mut [0; 8]));
        assert_ne!(
            received.as_ref().map_err(|it| it.kind()),
            Err(ErrorKind::WouldBlock)
        );
        received.is_ok()
    }
}

#[test]
fn server_admits_the_clients_that_etcd_admits() {
    let test = "client certificate chains";
    let Some(etcd) = Etcd::find().filter(|etcd| etcd.version >= (3, 7)) else {
        return skip(test, "no etcd of version 3.7");
    };
    let (directory, authority) = (tempfile::tempdir().unwrap(), CertificateAuthority::new());
    authority.issue_files(directory.path());
    let cases = cases(400);
    let [etcd, kvtool] = [Some(&*etcd.path), None].map(|etcd| {
        let verifier = Verifier {
            etcd,
            directory: directory.path(),
            authority: &authority,
        };
        Vec::from_iter(cases.chunks(BATCH).flat_map(|it| verifier.verdicts(it)))
    });
    compare(test, &cases, &etcd, &kvtool);
}

#[test]
fn ipv4_address_in_ipv6_form_is_accepted_but_escapes_no_constraint() {
    let (directory, authority) = (tempfile::tempdir().unwrap(), CertificateAuthority::new());
    authority.issue_files(directory.path());
    let verifier = Verifier {
        etcd: None,
        directory: directory.path(),
        authority: &authority,
    };
    let cases = [(1, false), (2, true)];
    let cases = cases.map(|(seed, is_excluded)| generate::with_mapped_address(seed, is_excluded));
    assert_eq!(verifier.verdicts(&cases), [true, false]);
}

/// Returns whether a command completes a handshake with a server that presents the chain.
fn connects(program: &Path, subcommand: &[&str], case: &Case) -> bool {
    let trusted = tempfile::NamedTempFile::new().unwrap();
    fs::write(&trusted, pem(&case.trusted)).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let mut client = Command::new(program)
        .args(subcommand)
        .arg(format!(
            "--endpoints=https://{}",
            listener.local_addr().unwrap()
        ))
        .args(["--dial-timeout=60s", "--command-timeout=60s", "--cacert"])
        .arg(trusted.path())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let is_connected = loop {
        if let Ok((mut socket, _)) = listener.accept() {
            let mut config = ServerConfig::builder_with_provider(default_provider().into())
                .with_protocol_versions(&[case.tls_version()])
                .unwrap()
                .with_no_client_auth()
                .with_cert_resolver(case.identity());
            config.alpn_protocols = vec![b"h2".to_vec()];
            socket.set_nonblocking(false).unwrap();
            socket.set_read_timeout(Some(TIMEOUT)).unwrap();
            let mut session = ServerConnection::new(Arc::new(config)).unwrap();
            break session.complete_io(&mut socket).is_ok();
        }
        if client.try_wait().unwrap().is_some() {
            break false;
        }
        std::thread::sleep(Duration::from_millis(2));
    };
    let _ = client.kill();
    client.wait().unwrap();
    is_connected
}

/// Members verify each other as servers with the same code as the subcommands.
#[test]
fn client_accepts_the_servers_that_etcdctl_accepts() {
    let test = "server certificate chains";
    let etcdctl = std::env::var_os("KVTOOL_TEST_ETCDCTL").map_or("etcdctl37".into(), PathBuf::from);
    if version_of(&etcdctl, "version") < Some((3, 7)) {
        return skip(test, "no etcdctl of version 3.7");
    }
    let cases = cases(150);
    let verdicts = |program: &Path, subcommand: &[&str]| {
        Vec::from_iter(cases.iter().map(|it| connects(program, subcommand, it)))
    };
    let etcd = verdicts(&etcdctl, &["get", "key"]);
    compare(
        test,
        &cases,
        &etcd,
        &verdicts(Path::new(support::KVTOOL), &["status"]),
    );
}
