//! Sends JSON requests to one server and normalizes its responses.

use crate::support::json::Http;
use serde_json::Value;
use std::collections::HashMap;

/// A request.
#[derive(Debug, Clone)]
pub struct GatewayRequest {
    pub method: &'static str,
    pub path: String,
    /// The user whose token is sent, or else a literal token.
    pub token: Option<&'static str>,
    pub headers: Vec<(&'static str, &'static str)>,
    pub body: String,
    /// Number of lines to read from a streamed response. `None` reads the whole body.
    pub lines: Option<usize>,
}

impl GatewayRequest {
    /// Creates a `POST` to a path under `/v3`.
    pub fn post(path: &str, body: &str) -> Self {
        Self {
            method: "POST",
            path: format!("/v3{path}"),
            token: None,
            headers: Vec::new(),
            body: body.to_owned(),
            lines: None,
        }
    }

    /// Sends the request as `user`.
    pub fn by(self, user: &'static str) -> Self {
        Self {
            token: Some(user),
            ..self
        }
    }

    /// Reads only this many lines of the response.
    pub fn lines(self, lines: usize) -> Self {
        Self {
            lines: Some(lines),
            ..self
        }
    }
}

/// A response's status, relevant headers and body lines.
#[derive(Debug, Clone, PartialEq)]
pub struct GatewayResponse {
    pub status: u16,
    pub headers: Vec<Option<String>>,
    pub lines: Vec<Value>,
}

/// Headers that are compared.
const HEADERS: [&str; 4] = [
    "content-type",
    "www-authenticate",
    "grpc-metadata-content-type",
    "x-content-type-options",
];

/// Fields whose values depend on the server, its disk or the time.
const SERVER_SPECIFIC: [&str; 12] = [
    "cluster_id",
    "member_id",
    "raft_term",
    "raftTerm",
    "leader",
    "dbSize",
    "dbSizeInUse",
    "dbSizeQuota",
    "raftIndex",
    "raftAppliedIndex",
    "hash",
    "blob",
];

/// A server and the tokens it has issued.
pub struct Target {
    port: u16,
    tokens: HashMap<String, String>,
}

impl Target {
    /// Creates a target for a local server.
    pub fn new(port: u16) -> Self {
        Self {
            port,
            tokens: HashMap::new(),
        }
    }

    /// Sends a request and returns the normalized response. A returned token is saved rather than
    /// compared.
    pub async fn send(&mut self, request: &GatewayRequest) -> GatewayResponse {
        let mut headers = request.headers.clone();
        let token = request
            .token
            .map(|user| self.tokens.get(user).map_or(user, String::as_str));
        headers.extend(token.map(|token| ("Authorization", token)));
        let http = Http::connect(self.port).await;
        let response = http.request(request.method, &request.path, &headers, &request.body);
        let mut response = response.await.unwrap();
        let status = response.status;
        let head = |name: &&str| response.header(name).map(str::to_owned);
        let head = HEADERS.iter().map(head).collect();
        let mut lines = Vec::new();
        match request.lines {
            Some(count) => {
                for _ in 0..count {
                    lines.push(response.value().await);
                }
            }
            None => {
                let text = response.text().await;
                let values = serde_json::Deserializer::from_str(&text).into_iter();
                match values.collect() {
                    Ok(values) => lines = values,
                    Err(_) => lines.push(Value::String(text)),
                }
            }
        }
        if request.path.ends_with("/auth/authenticate") {
            self.keep_login(&request.body, &mut lines);
        }
        lines.iter_mut().for_each(strip);
        GatewayResponse {
            status,
            headers: head,
            lines,
        }
    }

    fn keep_login(&mut self, body: &str, lines: &mut [Value]) {
        for line in lines {
            if let Some(Value::String(token)) = line.get_mut("token").map(Value::take) {
                let login: Value = serde_json::from_str(body).unwrap();
                let name = login["name"].as_str().unwrap();
                self.tokens.insert(name.to_owned(), token);
            }
        }
    }
}

/// Returns whether the field is a server-generated lease id. The ids that tests request are small.
fn is_generated_id(name: &str, value: &Value) -> bool {
    let id = value.as_str().and_then(|id| id.parse::<i64>().ok());
    name == "ID" && id.is_some_and(|id| id > 1 << 32)
}

/// Replaces server-specific and generated values with null, so that only their presence is
/// compared.
pub fn strip(value: &mut Value) {
    match value {
        Value::Array(values) => values.iter_mut().for_each(strip),
        Value::Object(fields) => {
            for (name, value) in fields.iter_mut() {
                let is_own = SERVER_SPECIFIC.contains(&name.as_str())
                    && (value.is_string() || value.is_number());
                match is_own || is_generated_id(name, value) {
                    true => *value = Value::Null,
                    false => strip(value),
                }
            }
        }
        _ => {}
    }
}

/// Returns both responses without JSON parser error messages, whose wording differs.
pub fn comparable(
    mut ours: GatewayResponse,
    mut theirs: GatewayResponse,
) -> (GatewayResponse, GatewayResponse) {
    let theirs_words = |text: &str| {
        ["proto:", "unexpected EOF", "invalid character"]
            .iter()
            .any(|start| text.starts_with(start))
    };
    let message = |response: &mut GatewayResponse| {
        let line = response.lines.first_mut()?;
        line.get_mut("message").map(Value::take)
    };
    let is_parsers = theirs.lines.first().is_some_and(|line| {
        line["code"] == 3 && line["message"].as_str().is_some_and(theirs_words)
    });
    if is_parsers {
        let ours_message = message(&mut ours);
        assert!(
            ours_message.is_some_and(|ours_message| ours_message.is_string()),
            "{ours:?}"
        );
        message(&mut theirs);
    }
    (ours, theirs)
}
