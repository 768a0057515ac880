//! An S3 server on loopback, whose objects are the files of a directory.

use super::server::{Server, free_port};
use std::path::PathBuf;
use std::process::Command;
use tempfile::TempDir;

/// A server with one bucket, which is called `bucket`.
pub struct S3 {
    server: Server,
    data: TempDir,
}

impl S3 {
    /// Starts rclone, or reports a skip if it is not installed.
    pub fn start(test: &str) -> Option<Self> {
        if Command::new("rclone").arg("version").output().is_err() {
            super::skip(test, "rclone is not on the PATH");
            return None;
        }

        let data = TempDir::new().expect("a directory");
        std::fs::create_dir(data.path().join("bucket")).expect("a bucket");
        let port = free_port();
        let mut command = Command::new("rclone");
        command.args(["serve", "s3", "--auth-key=test,secret"]);
        command
            .arg(format!("--addr=127.0.0.1:{port}"))
            .arg(data.path());
        let server = Server::launch(command, ([127, 0, 0, 1], port).into());
        Some(Self { server, data })
    }

    pub fn port(&self) -> u16 {
        self.server.port()
    }

    /// Gives `command` the endpoint and the keys.
    pub fn reach(&self, mut command: Command) -> Command {
        command.env("AWS_ENDPOINT_URL", self.server.endpoint());
        command.envs([
            ("AWS_ACCESS_KEY_ID", "test"),
            ("AWS_SECRET_ACCESS_KEY", "secret"),
        ]);
        command
    }

    /// Returns the file that holds an object.
    pub fn file(&self, object: &str) -> PathBuf {
        self.data.path().join("bucket").join(object)
    }
}
