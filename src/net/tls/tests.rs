use super::*;
use std::fs::File;
use std::time::SystemTime;
use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::CryptoProvider;
use tokio_rustls::rustls::crypto::aws_lc_rs::default_provider;
use tokio_rustls::rustls::crypto::aws_lc_rs::kx_group::{
    SECP256R1, SECP384R1, X25519, X25519MLKEM768,
};
use tokio_rustls::rustls::{ClientConfig, HandshakeKind, RootCertStore};

#[test]
fn valid_key_pair_loads_and_invalid_files_get_specific_errors() {
    let directory = tempfile::tempdir().unwrap();
    let write = |name: &str, text: String| {
        let path = directory.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    };
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let other = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let certificate = write("certificate", made.cert.pem());
    let key = write("key", made.signing_key.serialize_pem());
    let other_key = write("other", other.signing_key.serialize_pem());
    let bad = write("bad", "x".to_owned());
    let open = |certificate: &PathBuf, key: &PathBuf, authorities: Option<&PathBuf>| {
        Tls::open(Options {
            certificate: certificate.clone(),
            key: key.clone(),
            authorities: authorities.cloned(),
            ..Options::default()
        })
        .map(drop)
    };
    assert!(open(&certificate, &key, None).is_ok());
    assert!(open(&certificate, &key, Some(&certificate)).is_ok());
    let error = |certificate, key, authorities| open(certificate, key, authorities).unwrap_err();
    assert!(matches!(error(&bad, &key, None), TlsError::Certificate(_)));
    assert!(matches!(error(&certificate, &bad, None), TlsError::Key(_)));
    assert!(matches!(
        error(&certificate, &key, Some(&bad)),
        TlsError::Authority(_)
    ));
    assert!(matches!(
        error(&certificate, &other_key, None),
        TlsError::Pair(_)
    ));
    let missing = directory.path().join("missing");
    assert!(matches!(error(&missing, &key, None), TlsError::File { .. }));
}

#[test]
fn unusable_certificate_is_replaced_by_self_signed() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    std::fs::write(path("certificate"), "damaged").unwrap();
    std::fs::write(path("key"), "damaged").unwrap();
    let open = || {
        let options = Options {
            certificate: path("certificate"),
            key: path("key"),
            self_signed: Some((vec!["localhost".to_owned()], 1)),
            ..Options::default()
        };
        Tls::open(options).unwrap();
        std::fs::read_to_string(path("certificate")).unwrap()
    };
    let made = open();
    assert_ne!(made, "damaged");
    assert_eq!(open(), made);
}

#[tokio::test]
async fn first_hello_suffices_whichever_key_exchange_a_client_prefers() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    std::fs::write(path("certificate"), made.cert.pem()).unwrap();
    std::fs::write(path("key"), made.signing_key.serialize_pem()).unwrap();
    let tls = Tls::open(Options {
        certificate: path("certificate"),
        key: path("key"),
        ..Options::default()
    });
    let tls = tls.unwrap();
    let mut roots = RootCertStore::empty();
    roots.add(made.cert.der().clone()).unwrap();

    for kx_groups in [
        vec![X25519, SECP256R1, SECP384R1],
        vec![SECP256R1, SECP384R1, X25519],
        vec![SECP384R1, X25519],
        vec![SECP384R1],
        vec![X25519MLKEM768, X25519, SECP384R1],
    ] {
        let preferred = kx_groups[0].name();
        let provider = CryptoProvider {
            kx_groups,
            ..default_provider()
        };
        let config = ClientConfig::builder_with_provider(Arc::new(provider))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots.clone())
            .with_no_client_auth();
        let (near, far) = duplex(1 << 16);
        let called =
            TlsConnector::from(Arc::new(config)).connect("localhost".try_into().unwrap(), near);
        let (accepted, _called) = tokio::join!(tls.accept(far, None), called);
        let (_, session) = accepted.unwrap().0.into_inner();
        assert_eq!(
            session.handshake_kind(),
            Some(HandshakeKind::Full),
            "{preferred:?}"
        );
        assert_eq!(
            session.negotiated_key_exchange_group().unwrap().name(),
            preferred
        );
    }
}

#[tokio::test]
async fn client_auth_disables_session_resumption() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    std::fs::write(path("certificate"), made.cert.pem()).unwrap();
    std::fs::write(path("key"), made.signing_key.serialize_pem()).unwrap();
    for (authorities, expected) in [
        (None, HandshakeKind::Resumed),
        (Some(path("certificate")), HandshakeKind::Full),
    ] {
        let tls = Tls::open(Options {
            certificate: path("certificate"),
            key: path("key"),
            authorities,
            ..Options::default()
        });
        let tls = tls.unwrap();
        let identity = Identity {
            certificate: std::fs::read(path("certificate")).unwrap(),
            key: std::fs::read(path("key")).unwrap(),
        };
        let client = Encryption::new(Trust::Anyone, Some(identity)).unwrap();
        let mut last = None;
        for _ in 0..2 {
            let (near, far) = duplex(1 << 16);
            let called = client.wrap("localhost", HTTP2, near);
            let (accepted, called) = tokio::join!(tls.accept(far, None), called);
            let ((mut accepted, _), mut called) = (accepted.unwrap(), called.unwrap());
            // Reading this byte makes the client process any session tickets sent before it.
            accepted.write_u8(0).await.unwrap();
            accepted.flush().await.unwrap();
            called.read_u8().await.unwrap();
            last = accepted.get_ref().1.handshake_kind();
        }
        assert_eq!(last, Some(expected));
    }
}

#[test]
fn replaced_files_are_reloaded_despite_equal_mtime() {
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name);
    let exchange = || {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        for (name, text) in [
            ("certificate", made.cert.pem()),
            ("key", made.signing_key.serialize_pem()),
        ] {
            std::fs::write(path("new"), text).unwrap();
            let new = File::options().write(true).open(path("new")).unwrap();
            new.set_modified(SystemTime::UNIX_EPOCH).unwrap();
            std::fs::rename(path("new"), path(name)).unwrap();
        }
    };
    exchange();
    let tls = Tls::open(Options {
        certificate: path("certificate"),
        key: path("key"),
        ..Options::default()
    });
    let tls = tls.unwrap();
    let before = tls.reload_if_changed().0.usual;
    assert!(Arc::ptr_eq(&before, &tls.reload_if_changed().0.usual));
    exchange();
    assert!(!Arc::ptr_eq(&before, &tls.reload_if_changed().0.usual));
}
