//! A minimal HTTP/1 client for the JSON gateway.

use super::wait::TIMEOUT;
use serde_json::Value;
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

pub trait Io: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Io for T {}

/// A connection for a single request.
pub struct Http(BufReader<Box<dyn Io>>);

impl Http {
    /// Connects to a local port.
    pub async fn connect(port: u16) -> Self {
        let stream = TcpStream::connect(("127.0.0.1", port)).await;
        let stream = stream.expect("a listener");
        stream.set_nodelay(true).expect("a socket");
        Self(BufReader::new(Box::new(stream)))
    }

    /// Connects to a local port with TLS. `trusted` is the CA certificate, and `identity` the
    /// client certificate and key.
    pub async fn connect_tls(
        port: u16,
        trusted: &str,
        identity: Option<&(String, String)>,
    ) -> std::io::Result<Self> {
        let mut roots = RootCertStore::empty();
        let root = CertificateDer::from_pem_slice(trusted.as_bytes()).expect("a certificate");
        roots.add(root).expect("an authority");

        let provider = Arc::new(tokio_rustls::rustls::crypto::aws_lc_rs::default_provider());
        let config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .expect("default protocol versions")
            .with_root_certificates(roots);
        let config = match identity {
            None => config.with_no_client_auth(),
            Some((certificate, key)) => {
                let certificate = CertificateDer::from_pem_slice(certificate.as_bytes());
                let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).expect("a key");
                let chain = vec![certificate.expect("a certificate")];
                config.with_client_auth_cert(chain, key).expect("a pair")
            }
        };

        let stream = TcpStream::connect(("127.0.0.1", port)).await?;
        let name = "localhost".try_into().expect("a name");
        let stream = TlsConnector::from(Arc::new(config))
            .connect(name, stream)
            .await?;
        Ok(Self(BufReader::new(Box::new(stream))))
    }

    /// Sends a complete request and reads the response headers.
    pub async fn request(
        mut self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> std::io::Result<HttpResponse> {
        let framing = format!("Content-Length: {}", body.len());
        self.head(method, path, headers, &framing).await?;

        // A server that rejects the request early may not read the body.
        let _ = self.0.write_all(body.as_bytes()).await;
        self.0.flush().await?;
        self.read_response().await
    }

    /// Starts a request with a chunked body.
    pub async fn begin(mut self, path: &str, headers: &[(&str, &str)]) -> ChunkedRequest {
        let head = self.head("POST", path, headers, "Transfer-Encoding: chunked");
        head.await.expect("sent");
        ChunkedRequest(self)
    }

    async fn head(
        &mut self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        framing: &str,
    ) -> std::io::Result<()> {
        let mut head = format!("{method} {path} HTTP/1.1\r\nConnection: close\r\n{framing}\r\n");
        if !headers.iter().any(|(name, _)| *name == "Host") {
            head += "Host: localhost\r\n";
        }
        for (name, value) in headers {
            head += &format!("{name}: {value}\r\n");
        }

        self.0.write_all((head + "\r\n").as_bytes()).await?;
        self.0.flush().await
    }

    async fn head_line(&mut self) -> std::io::Result<String> {
        let mut line = String::new();
        let read = self.0.read_line(&mut line);
        let read = tokio::time::timeout(TIMEOUT, read).await;
        if read.expect("a response in time")? == 0 {
            return Err(std::io::ErrorKind::UnexpectedEof.into());
        }
        Ok(line.trim_end().to_owned())
    }

    async fn read_response(mut self) -> std::io::Result<HttpResponse> {
        let status_line = self.head_line().await?;
        let status = status_line
            .split(' ')
            .nth(1)
            .and_then(|status| status.parse().ok());

        let mut headers = Vec::new();
        loop {
            let line = self.head_line().await?;
            let Some((name, value)) = line.split_once(": ") else {
                break;
            };
            headers.push((name.to_lowercase(), value.to_owned()));
        }

        let is_chunked = headers
            .iter()
            .any(|(name, value)| name == "transfer-encoding" && value == "chunked");
        Ok(HttpResponse {
            status: status.expect("a status"),
            headers,
            rest: self,
            is_chunked,
            unconsumed: Vec::new(),
        })
    }
}

/// A request whose chunked body is still being sent.
pub struct ChunkedRequest(Http);

impl ChunkedRequest {
    /// Sends a chunk of the body.
    pub async fn send(&mut self, text: &str) {
        let chunk = format!("{:x}\r\n{text}\r\n", text.len());
        let stream = &mut self.0.0;
        stream.write_all(chunk.as_bytes()).await.expect("sent");
        stream.flush().await.expect("sent");
    }

    /// Waits for the response headers, leaving the request body open.
    pub async fn response(self) -> HttpResponse {
        self.0.read_response().await.expect("a response")
    }
}

/// An HTTP response whose body is read on demand.
pub struct HttpResponse {
    pub status: u16,
    headers: Vec<(String, String)>,
    rest: Http,
    is_chunked: bool,
    /// Body bytes that were received but not yet consumed.
    unconsumed: Vec<u8>,
}

impl HttpResponse {
    /// Returns a header by its lowercase name.
    pub fn header(&self, name: &str) -> Option<&str> {
        let found = self.headers.iter().find(|(other, _)| other == name);
        found.map(|(_, value)| value.as_str())
    }

    /// Sends another chunk of a chunked request body.
    pub async fn send(&mut self, text: &str) {
        let chunk = format!("{:x}\r\n{text}\r\n", text.len());
        let stream = &mut self.rest.0;
        stream.write_all(chunk.as_bytes()).await.expect("sent");
        stream.flush().await.expect("sent");
    }

    /// Reads more of the body. Returns false at the end.
    async fn read_more(&mut self) -> bool {
        if !self.is_chunked {
            let stream = &mut self.rest.0;
            // A broken connection simply ends the body.
            return stream.read_buf(&mut self.unconsumed).await.unwrap_or(0) > 0;
        }

        let Ok(size) = self.rest.head_line().await else {
            return false;
        };
        let size = usize::from_str_radix(&size, 16).expect("the size of a chunk");
        // Each chunk is followed by a line break of two bytes.
        let mut chunk = vec![0; size + 2];
        self.rest.0.read_exact(&mut chunk).await.expect("a chunk");
        self.unconsumed.extend_from_slice(&chunk[..size]);
        size > 0
    }

    /// Waits for the next line. Returns `None` at the end of the body.
    pub async fn line(&mut self) -> Option<String> {
        let line = async {
            loop {
                if let Some(end) = self.unconsumed.iter().position(|byte| *byte == b'\n') {
                    let rest = self.unconsumed.split_off(end + 1);
                    let line = std::mem::replace(&mut self.unconsumed, rest);
                    return Some(String::from_utf8(line).expect("text"));
                }
                if !self.read_more().await {
                    assert!(self.unconsumed.is_empty(), "half a line");
                    return None;
                }
            }
        };

        tokio::time::timeout(TIMEOUT, line)
            .await
            .expect("a line in time")
    }

    /// Returns the next line, parsed as JSON.
    pub async fn value(&mut self) -> Value {
        let line = self.line().await.expect("a line");
        serde_json::from_str(&line).unwrap_or_else(|_| panic!("{line}"))
    }

    /// Returns the whole body.
    pub async fn text(mut self) -> String {
        let all = async { while self.read_more().await {} };
        tokio::time::timeout(TIMEOUT, all)
            .await
            .expect("an end in time");
        String::from_utf8(self.unconsumed).expect("text")
    }

    /// Returns the whole body, parsed as JSON.
    pub async fn json(self) -> Value {
        let text = self.text().await;
        serde_json::from_str(&text).unwrap_or_else(|_| panic!("no JSON: {text:?}"))
    }
}

/// Posts JSON to a path of the gateway.
pub async fn post(port: u16, path: &str, headers: &[(&str, &str)], body: &str) -> HttpResponse {
    let http = Http::connect(port).await;
    let response = http.request("POST", path, headers, body).await;
    response.expect("a response")
}
