//! Checks that the reason for a failed request survives the real client of S3.

use super::*;
use crate::copy::backup::retries::{Retries, WAIT_MAX};
use crate::copy::backup::{Archive, ArchiveError};
use object_store::RetryConfig;
use object_store::aws::AmazonS3Builder;
use std::sync::Arc;
use tokio::net::TcpListener;
use tokio::time::Instant;

fn archive_at(endpoint: String) -> Archive {
    let store = AmazonS3Builder::new()
        .with_client_options(ClientOptions::new().with_allow_http(true))
        .with_endpoint(endpoint)
        .with_access_key_id("test")
        .with_secret_access_key("secret")
        .with_bucket_name("bucket")
        .with_retry(RetryConfig {
            max_retries: 0,
            ..RetryConfig::default()
        })
        .with_http_connector(Connector);
    Archive {
        url: "s3://bucket".into(),
        store: Arc::new(store.build().unwrap()),
        retries: Arc::default(),
        merged: Arc::default(),
        parent: None,
    }
}

/// Returns an archive whose store refuses every request.
async fn refusing(status: u16, code: &str) -> Archive {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    let status = hyper::StatusCode::from_u16(status).unwrap();
    let body = format!("<Error><Code>{code}</Code></Error>");
    let router = axum::Router::new().fallback(move || std::future::ready((status, body.clone())));
    crate::runtime::task::spawn(axum::serve(listener, router).into_future());
    archive_at(endpoint)
}

fn variant<T>(result: Result<T, ArchiveError>) -> &'static str {
    match result {
        Err(ArchiveError::Missing(_)) => "missing",
        Err(ArchiveError::Denied(_)) => "denied",
        Err(ArchiveError::Cold(_)) => "cold",
        Err(ArchiveError::Expired(_)) => "expired",
        Err(ArchiveError::Untrusted(_)) => "untrusted",
        Err(ArchiveError::Store(_)) => "store",
        _ => "other",
    }
}

#[tokio::test]
async fn status_and_code_of_a_response_select_the_error() {
    // The names of the object and of the folder must not affect the result.
    let object = object_store::path::Path::from("ExpiredToken-BlobArchived");
    for (status, code, expected) in [
        (
            400,
            "ExpiredToken",
            "expired expired expired expired expired expired",
        ),
        (
            403,
            "AccessDenied",
            "denied denied denied denied denied denied",
        ),
        (
            401,
            "Unauthorized",
            "denied denied denied denied denied denied",
        ),
        (
            403,
            "InvalidObjectState",
            "cold denied denied denied denied denied",
        ),
        (404, "NoSuchKey", "missing missing store store store other"),
        (409, "BlobArchived", "cold store store store store store"),
        (503, "SlowDown", "store store store store store store"),
    ] {
        let archive = refusing(status, code).await;
        let found = [
            variant(archive.get(&object).await),
            variant(archive.size_of(&object).await),
            variant(archive.numbers(object.as_ref(), 0).await),
            variant(archive.put_if_absent(&object, "".into()).await),
            variant(archive.overwrite(object.as_ref(), String::new()).await),
            variant(archive.delete(vec![object.clone()], || ()).await),
        ];
        assert_eq!(found.join(" "), expected, "{status} {code}");
    }
}

#[tokio::test]
async fn message_shows_the_response_once() {
    let error = refusing(503, "SlowDown")
        .await
        .get(&"a".into())
        .await
        .unwrap_err();
    let message = format!("{:#}", anyhow::Error::new(error));
    let start = "a request to the store failed: Generic S3 error: Error performing GET http";
    let end = " - Server returned non-2xx status code: 503 Service Unavailable: \
               <Error><Code>SlowDown</Code></Error>";
    assert!(
        message.starts_with(start) && message.ends_with(end),
        "{message}"
    );
    assert_eq!(message.matches("SlowDown").count(), 1);
}

#[tokio::test]
async fn unknown_certificate_is_untrusted() {
    let certified = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let key = certified.signing_key.serialize_der().try_into().unwrap();
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let config = rustls::ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certified.cert.der().clone()], key);
    let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(config.unwrap()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let archive = archive_at(format!("https://{}", listener.local_addr().unwrap()));
    crate::runtime::task::spawn(async move { acceptor.accept(listener.accept().await?.0).await });
    assert_eq!(variant(archive.numbers("log", 0).await), "untrusted");
}

#[test]
fn cause_shows_neither_a_signature_nor_a_broken_pipe_to_the_caller() {
    let cause = io::Error::new(io::ErrorKind::BrokenPipe, "PUT /a?sig=secret&sv=1 failed");
    let error = anyhow::Error::new(ArchiveError::from(failure_of("S3")(cause.into())));
    let expected = "a request to the store failed: Generic S3 error: PUT /a?&sv=1 failed";
    assert_eq!(format!("{error:#}"), expected);
    assert!(!error.chain().any(|cause| cause.is::<io::Error>()));
}

#[tokio::test(start_paused = true)]
async fn read_outlasts_throttling_and_the_outage_of_a_store_that_has_responded() {
    let status = |status| Some(Refusal::Status(status));
    for (refusal, expected) in [
        (status(503), [true, true]),
        (status(429), [true, true]),
        (status(500), [false, true]),
        (status(408), [false, true]),
        (None, [false, true]),
        (status(404), [false, false]),
        (Some(Refusal::Expired), [false, false]),
    ] {
        let retries = Retries::new(WAIT_MAX);
        for is_retried in expected {
            let started = Instant::now();
            let fail = || async {
                note(refusal);
                Err::<(), _>(failure_of("S3")("failed".into()))
            };
            retries.retry(fail).await.unwrap_err();
            assert_eq!(started.elapsed() >= WAIT_MAX, is_retried, "{refusal:?}");
            retries.retry(|| async { Ok(()) }).await.unwrap();
        }
    }
}
