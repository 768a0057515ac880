//! gRPC clients for one server that share a connection.

use kvtool::pb::etcdserverpb::auth_client::AuthClient;
use kvtool::pb::etcdserverpb::cluster_client::ClusterClient;
use kvtool::pb::etcdserverpb::kv_client::KvClient;
use kvtool::pb::etcdserverpb::lease_client::LeaseClient;
use kvtool::pb::etcdserverpb::maintenance_client::MaintenanceClient;
use kvtool::pb::etcdserverpb::watch_client::WatchClient;
use kvtool::pb::etcdserverpb::{
    AuthEnableRequest, AuthUserAddRequest, AuthUserGrantRoleRequest, AuthenticateRequest,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tonic::Request;
use tonic::transport::{Channel, Endpoint};

/// Maximum message size for test clients, in bytes.
const MAX_MESSAGE_BYTES: usize = 256 * 1024 * 1024;

/// Sends a `GET` to a local server and returns the raw response with its headers. Returns an empty
/// string if the server does not speak HTTP/1.
pub async fn get(port: u16, path: &str) -> String {
    let mut stream = TcpStream::connect(("localhost", port))
        .await
        .expect("a listener");
    let request = format!("GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.expect("sent");

    let mut response = Vec::new();
    // A broken connection simply ends the response.
    let _ = stream.read_to_end(&mut response).await;
    String::from_utf8_lossy(&response).into_owned()
}

/// A client for each service of one server.
#[derive(Clone)]
pub struct Client {
    pub kv: KvClient<Channel>,
    pub watch: WatchClient<Channel>,
    pub lease: LeaseClient<Channel>,
    pub maintenance: MaintenanceClient<Channel>,
    pub cluster: ClusterClient<Channel>,
    pub auth: AuthClient<Channel>,
}

impl Client {
    /// Connects to a server.
    pub async fn connect(endpoint: &str) -> Result<Self, tonic::transport::Error> {
        let endpoint = Endpoint::from_shared(endpoint.to_owned())?.tcp_nodelay(true);
        Ok(Self::over(endpoint.connect().await?))
    }

    /// Connects with the user agent of kvtool's own client, which a member without a leader does
    /// not keep waiting.
    pub async fn as_kvtool(endpoint: &str) -> Self {
        let endpoint = Endpoint::from_shared(endpoint.to_owned())
            .and_then(|endpoint| endpoint.user_agent("kvtool"))
            .expect("a URL");
        Self::over(endpoint.connect().await.expect("connects"))
    }

    /// Creates the clients on an existing channel.
    pub fn over(channel: Channel) -> Self {
        Self {
            kv: KvClient::new(channel.clone())
                .max_decoding_message_size(MAX_MESSAGE_BYTES)
                .max_encoding_message_size(MAX_MESSAGE_BYTES),
            watch: WatchClient::new(channel.clone()).max_decoding_message_size(MAX_MESSAGE_BYTES),
            lease: LeaseClient::new(channel.clone()).max_decoding_message_size(MAX_MESSAGE_BYTES),
            maintenance: MaintenanceClient::new(channel.clone()),
            cluster: ClusterClient::new(channel.clone()),
            auth: AuthClient::new(channel),
        }
    }

    /// Adds the user `root` with the password `secret` and enables authentication.
    pub async fn enable_auth(&mut self) {
        let root = || "root".to_owned();
        let add = AuthUserAddRequest {
            name: root(),
            password: "secret".to_owned(),
            ..AuthUserAddRequest::default()
        };
        self.auth.user_add(add).await.expect("added");

        let grant = AuthUserGrantRoleRequest {
            user: root(),
            role: root(),
        };
        self.auth.user_grant_role(grant).await.expect("granted");

        let enabled = self.auth.auth_enable(AuthEnableRequest {}).await;
        enabled.expect("enabled");
    }

    /// Logs in as `root` and returns `message` as a request with that token.
    pub async fn as_root<T>(&mut self, message: T) -> Request<T> {
        let login = AuthenticateRequest {
            name: "root".to_owned(),
            password: "secret".to_owned(),
        };
        let login = self.auth.authenticate(login).await.expect("logged in");
        let token = login.into_inner().token.parse().expect("a token is text");

        let mut request = Request::new(message);
        request.metadata_mut().insert("token", token);
        request
    }
}
