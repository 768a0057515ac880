//! Runs kube-apiserver as a child process and calls its API over HTTP/2.

use crate::support::ca::CertificateAuthority;
use crate::support::server::{Server, free_port};
use crate::support::wait::{TIMEOUT, eventually};
use serde_json::Value;
use std::future::poll_fn;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use tonic::body::Body;
use tonic::codegen::{Body as _, http};
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint};
use tower::ServiceExt;

/// The token of a cluster administrator.
const TOKEN: &str = "31ada4fd-adec-460c-809a-9e56ceb75269";

/// Returns the kube-apiserver on `PATH`, if there is one.
pub fn find() -> Option<PathBuf> {
    let path = PathBuf::from("kube-apiserver");
    let mut result = Command::new(&path);
    let result = result.arg("--version").stdin(Stdio::null()).output();
    result
        .is_ok_and(|output| output.status.success())
        .then_some(path)
}

/// A running kube-apiserver, killed when dropped.
pub struct Apiserver {
    server: Server,
    channel: Channel,
}

/// An API response.
#[derive(Debug)]
pub struct ApiResponse {
    pub status: u16,
    pub body: Value,
}

impl ApiResponse {
    /// Asserts the status and returns the body.
    #[track_caller]
    pub fn expect(self, status: u16) -> Value {
        assert_eq!(self.status, status, "{}", self.body);
        self.body
    }
}

impl Apiserver {
    /// Starts an API server on `etcd` and waits until it is ready. Also returns the startup time.
    pub async fn start(
        program: &Path,
        directory: &Path,
        etcd: &str,
        arguments: &[&str],
    ) -> (Self, Duration) {
        std::fs::create_dir_all(directory).expect("creates the directory");
        let authority = CertificateAuthority::new();
        let tls = authority.issue_files(directory);
        let tokens = directory.join("tokens.csv");
        let line = format!("{TOKEN},admin,admin,system:masters\n");
        std::fs::write(&tokens, line).expect("writes the file");
        let port = free_port();
        let mut command = Command::new(program);
        let flag = |name: &str, path: &Path| format!("--{name}={}", path.display());
        command.args([
            &format!("--etcd-servers={etcd}"),
            &format!("--secure-port={port}"),
            "--bind-address=127.0.0.1",
            // A documentation address, which is never contacted.
            "--advertise-address=192.0.2.1",
            "--service-cluster-ip-range=10.0.0.0/24",
            "--authorization-mode=RBAC",
            "--service-account-issuer=https://kubernetes.default.svc",
            &flag("token-auth-file", &tokens),
            &flag("tls-cert-file", &tls.certificate),
            &flag("tls-private-key-file", &tls.key),
            &flag("service-account-signing-key-file", &tls.key),
            &flag("service-account-key-file", &tls.certificate),
            &flag("cert-dir", directory),
            // Shorten the periodic etcd requests, so that a test sees them.
            "--etcd-db-metric-poll-interval=1s",
            "--etcd-compaction-interval=10s",
            "--event-ttl=3s",
        ]);
        command.args(arguments);
        let began = Instant::now();
        let server = Server::run(command, ([127, 0, 0, 1], port).into());
        assert!(server.ready(), "it ended:\n{}", server.log());
        let certificate = Certificate::from_pem(authority.pem());
        let channel = Endpoint::from_shared(format!("https://localhost:{port}"))
            .and_then(|at| at.tls_config(ClientTlsConfig::new().ca_certificate(certificate)))
            .expect("a URL")
            .connect_lazy();
        let apiserver = Self { server, channel };
        apiserver.wait_ready().await;
        (apiserver, began.elapsed())
    }

    /// Starts a kube-controller-manager, if there is one on `PATH`.
    pub fn start_controllers(&self, directory: &Path) -> Option<Server> {
        let command = || Command::new("kube-controller-manager");
        command().arg("--version").output().ok()?;
        let server = format!("https://127.0.0.1:{}", self.server.port());
        let config = serde_json::json!({
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [
                {"name": "test", "cluster": {"server": server, "insecure-skip-tls-verify": true}},
            ],
            "users": [{"name": "test", "user": {"token": TOKEN}}],
        });
        let path = directory.join("kubeconfig");
        std::fs::write(&path, config.to_string()).expect("writes the file");
        let mut command = command();
        command.arg("--kubeconfig").arg(path);
        command.args([
            "--secure-port=0",
            "--leader-elect=false",
            "--kube-api-qps=500",
        ]);
        Some(Server::run(command, ([127, 0, 0, 1], 0).into()))
    }

    /// Waits until `/readyz` succeeds.
    pub async fn wait_ready(&self) {
        eventually("/readyz", async || self.text("/readyz").await.0 == 200).await;
    }

    /// Returns the retained part of the log.
    pub fn log(&self) -> String {
        self.server.log()
    }

    /// Returns the status and body of a `GET`.
    pub async fn text(&self, path: &str) -> (u16, String) {
        let Ok((status, mut body)) = self.send("GET", path, "", String::new()).await else {
            return (0, String::new());
        };
        let mut text = Vec::new();
        while let Some(chunk) = body.next().await {
            text.extend(chunk);
        }
        (status, String::from_utf8_lossy(&text).into_owned())
    }

    /// Reads an object or a list.
    pub async fn get(&self, path: &str) -> ApiResponse {
        self.call("GET", path, "", Value::Null).await
    }

    /// Creates an object.
    pub async fn create(&self, path: &str, object: Value) -> ApiResponse {
        self.call("POST", path, "application/json", object).await
    }

    /// Replaces an object.
    pub async fn update(&self, path: &str, object: Value) -> ApiResponse {
        self.call("PUT", path, "application/json", object).await
    }

    /// Applies a merge patch to an object.
    pub async fn patch(&self, path: &str, object: Value) -> ApiResponse {
        let kind = "application/merge-patch+json";
        self.call("PATCH", path, kind, object).await
    }

    /// Deletes an object.
    pub async fn delete(&self, path: &str) -> ApiResponse {
        self.call("DELETE", path, "", Value::Null).await
    }

    /// Starts a watch.
    pub async fn watch(&self, path: &str) -> Watch {
        let result = self.send("GET", path, "", String::new()).await;
        let (status, body) = result.expect("a response");
        assert_eq!(status, 200, "{path}");
        let line = Vec::new();
        Watch { body, line }
    }

    async fn call(&self, method: &str, path: &str, kind: &str, object: Value) -> ApiResponse {
        let sent = match object {
            Value::Null => String::new(),
            object => object.to_string(),
        };
        let result = self.send(method, path, kind, sent).await;
        let (status, mut body) = result.unwrap_or_else(|error| panic!("{method} {path}: {error}"));
        let mut text = Vec::new();
        while let Some(chunk) = body.next().await {
            text.extend(chunk);
        }
        let body = serde_json::from_slice(&text)
            .unwrap_or_else(|_| Value::String(String::from_utf8_lossy(&text).into_owned()));
        ApiResponse { status, body }
    }

    async fn send(
        &self,
        method: &str,
        path: &str,
        kind: &str,
        sent: String,
    ) -> Result<(u16, Chunks), tonic::transport::Error> {
        let mut request = http::Request::builder()
            .method(method)
            .uri(path)
            .header("authorization", format!("Bearer {TOKEN}"))
            .header("accept", "application/json");
        if !kind.is_empty() {
            request = request.header("content-type", kind);
        }
        let body = match sent.is_empty() {
            true => Body::empty(),
            false => Body::new(axum::body::Body::from(sent)),
        };
        let request = request.body(body).expect("a request");
        let response = self.channel.clone().oneshot(request).await?;
        Ok((response.status().as_u16(), Chunks(response.into_body())))
    }
}

/// A streamed response body.
struct Chunks(Body);

impl Chunks {
    /// Returns the next chunk, or `None` at the end of the body or the connection.
    async fn next(&mut self) -> Option<bytes::Bytes> {
        loop {
            let frame = poll_fn(|context| Pin::new(&mut self.0).poll_frame(context)).await;
            if let Ok(data) = frame?.ok()?.into_data() {
                return Some(data);
            }
        }
    }
}

/// A stream of watch events.
pub struct Watch {
    body: Chunks,
    line: Vec<u8>,
}

impl Watch {
    /// Returns the next event, or `None` if the watch has ended.
    pub async fn next(&mut self) -> Option<Value> {
        loop {
            if let Some(end) = self.line.iter().position(|byte| *byte == b'\n') {
                let line: Vec<u8> = self.line.drain(..=end).collect();
                return Some(serde_json::from_slice(&line).expect("an event"));
            }
            let next = tokio::time::timeout(TIMEOUT, self.body.next()).await;
            self.line.extend(next.expect("no event comes")?);
        }
    }

    /// Returns the first matching event, or `None` if the watch ends first.
    pub async fn find(&mut self, is_wanted: impl Fn(&Value) -> bool) -> Option<Value> {
        loop {
            let event = self.next().await?;
            if is_wanted(&event) {
                return Some(event);
            }
        }
    }
}
