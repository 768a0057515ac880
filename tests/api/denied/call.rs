//! Calls any method over gRPC or the JSON gateway, with messages written as JSON.

use crate::support::json::post;
use crate::support::wait::TIMEOUT;
use bytes::{Buf, BufMut};
use prost_reflect::prost::Message;
use prost_reflect::{DescriptorPool, DeserializeOptions, DynamicMessage, MethodDescriptor};
use serde_json::Value;
use std::collections::{BTreeSet, HashMap};
use std::sync::LazyLock;
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Status};

static DESCRIPTORS: LazyLock<DescriptorPool> = LazyLock::new(|| {
    let written = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));
    DescriptorPool::decode(&written[..]).unwrap()
});

fn described(called: &str) -> MethodDescriptor {
    let (service, name) = called.split_once('/').unwrap();
    let service = DESCRIPTORS.get_service_by_name(service).unwrap();
    let method = service.methods().find(|method| method.name() == name);
    method.unwrap_or_else(|| panic!("{called}"))
}

/// Returns every etcd method as `package.Service/Method`.
pub fn methods() -> BTreeSet<String> {
    let services = DESCRIPTORS.services();
    let others = ["kvtool", "grpc"];
    let etcds = services.filter(|service| {
        let package = service.package_name();
        !others.iter().any(|other| package.starts_with(other))
    });
    etcds
        .flat_map(|service| {
            let name = service.full_name().to_owned();
            let methods: Vec<_> = service.methods().collect();
            methods
                .into_iter()
                .map(move |method| format!("{name}/{}", method.name()))
        })
        .collect()
}

/// The result of a call.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Outcome {
    /// The status code and message, if the call failed for any reason.
    pub refusal: Option<String>,
    /// Any data that was returned.
    pub shown: String,
}

impl Outcome {
    fn refused(code: Code, message: &str) -> Self {
        Self {
            refusal: Some(format!("{code:?} {message}")),
            shown: String::new(),
        }
    }

    /// Returns the outcome for a first response. A watch cancellation counts as a failure.
    fn of(response: &Value) -> Self {
        let reason = response["cancel_reason"].as_str();
        let refusal = reason.map(|reason| {
            let reason = reason.strip_prefix("rpc error: code = ").unwrap_or(reason);
            reason.replacen(" desc = ", " ", 1)
        });
        let shown = match refusal {
            Some(_) => &response["events"],
            None => response,
        };
        let shown = match shown {
            Value::Null => String::new(),
            shown => shown.to_string(),
        };
        Self { refusal, shown }
    }
}

/// A server and the tokens it has issued.
pub struct Target {
    port: u16,
    channel: Channel,
    tokens: HashMap<&'static str, String>,
}

impl Target {
    /// Connects to a local server.
    pub async fn connect(port: u16) -> Self {
        let endpoint = Endpoint::from_shared(format!("http://127.0.0.1:{port}")).unwrap();
        Self {
            port,
            channel: endpoint.connect().await.unwrap(),
            tokens: HashMap::from([("stranger", "garbage.17".to_owned())]),
        }
    }

    /// Logs in every caller that has a password.
    pub async fn login(&mut self, callers: &[&'static str]) {
        for caller in callers
            .iter()
            .filter(|caller| !["nobody", "stranger"].contains(caller))
        {
            let body = format!(r#"{{"name":"{caller}","password":"p"}}"#);
            let response = post(self.port, "/v3/auth/authenticate", &[], &body)
                .await
                .json()
                .await;
            self.tokens
                .insert(caller, response["token"].as_str().unwrap().to_owned());
        }
    }

    /// Returns a caller's token.
    pub fn token(&self, caller: &str) -> String {
        self.tokens[caller].clone()
    }

    /// Returns the keys, revisions, users and leases, to detect side effects.
    pub async fn state(&mut self) -> Vec<String> {
        let mut state = Vec::new();
        for (path, body) in [
            ("/kv/range", r#"{"key":"AA==","range_end":"AA=="}"#),
            ("/auth/status", "{}"),
            ("/auth/user/list", "{}"),
        ] {
            state.push(self.json(path, body, "root").await.shown);
        }

        // Leases are listed by the time that they have left, so their order is not a part of the state.
        let listed = self.json("/lease/leases", "{}", "root").await.shown;
        let listed: Value = serde_json::from_str(&listed).unwrap();
        let leases = listed["leases"].as_array().into_iter().flatten();
        state.extend(BTreeSet::from_iter(leases.map(Value::to_string)));
        state
    }

    /// Makes a gRPC call and returns the outcome of its first response.
    pub async fn grpc(&mut self, called: &str, body: &str, caller: Option<&str>) -> Outcome {
        let method = described(called);
        let mut json = serde_json::Deserializer::from_str(body);
        let options = DeserializeOptions::new().deny_unknown_fields(true);
        let message =
            DynamicMessage::deserialize_with_options(method.input(), &mut json, &options).unwrap();
        let mut request = Request::new(tokio_stream::once(message.encode_to_vec()));
        if let Some(token) = caller.and_then(|caller| self.tokens.get(caller)) {
            request
                .metadata_mut()
                .insert("token", token.parse().unwrap());
        }
        let mut grpc = Grpc::new(self.channel.clone());
        let path = format!("/{called}").parse().unwrap();
        let first = async {
            grpc.ready().await.unwrap();
            let responses = grpc.streaming(request, path, Raw).await?;
            responses.into_inner().message().await
        };
        match tokio::time::timeout(TIMEOUT, first)
            .await
            .expect("a response in time")
        {
            Err(status) => Outcome::refused(status.code(), status.message()),
            Ok(None) => Outcome::default(),
            Ok(Some(bytes)) => {
                let response = DynamicMessage::decode(method.output(), &bytes[..]).unwrap();
                let options = prost_reflect::SerializeOptions::new().use_proto_field_name(true);
                let response =
                    response.serialize_with_options(serde_json::value::Serializer, &options);
                Outcome::of(&response.unwrap())
            }
        }
    }

    /// Makes a call through the JSON gateway and returns the outcome of its first response.
    pub async fn json(&mut self, path: &str, body: &str, caller: &str) -> Outcome {
        let token = self.tokens.get(caller);
        let headers: Vec<_> = token
            .map(|token| ("Authorization", token.as_str()))
            .into_iter()
            .collect();
        let mut response = post(self.port, &format!("/v3{path}"), &headers, body).await;
        // A streamed response has one message per line, and the first is enough.
        let response: Value = match response.header("transfer-encoding") {
            Some(_) => match response.line().await {
                None => return Outcome::default(),
                Some(line) => serde_json::from_str(&line).unwrap(),
            },
            None => match response.text().await {
                text if text.is_empty() => return Outcome::default(),
                text => serde_json::from_str(&text).unwrap(),
            },
        };
        let error = match &response["error"] {
            Value::Object(_) => &response["error"],
            _ => &response,
        };
        if let (Some(code), Some(message)) = (error["code"].as_i64(), error["message"].as_str()) {
            return Outcome::refused(Code::from(code as i32), message);
        }
        Outcome::of(response.get("result").unwrap_or(&response))
    }
}

/// A codec for messages that are already encoded.
#[derive(Debug, Clone, Copy)]
struct Raw;

impl Codec for Raw {
    type Encode = Vec<u8>;
    type Decode = Vec<u8>;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for Raw {
    type Item = Vec<u8>;
    type Error = Status;

    fn encode(&mut self, item: Vec<u8>, to: &mut EncodeBuf<'_>) -> Result<(), Status> {
        to.put_slice(&item);
        Ok(())
    }
}

impl Decoder for Raw {
    type Item = Vec<u8>;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<Vec<u8>>, Status> {
        let mut bytes = vec![0; from.remaining()];
        from.copy_to_slice(&mut bytes);
        Ok(Some(bytes))
    }
}
