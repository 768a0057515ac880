//! Real S3 servers on loopback.

use super::*;
use crate::support::s3::S3;
use crate::support::server::free_port;
use crate::support::skip;
use crate::support::wait::block_until;
use std::process::Command;
use tempfile::TempDir;

fn is_installed(program: &str) -> bool {
    let is_found = Command::new(program).arg("version").output().is_ok();
    if !is_found {
        skip("backup to S3", &format!("{program} is not on the PATH"));
    }
    is_found
}

pub fn archive_at(port: u16) -> Archive {
    let mut archive = Archive::new();
    archive.url = "s3://bucket/a/path".into();
    archive.variables = vec![
        ("AWS_ENDPOINT_URL", format!("http://127.0.0.1:{port}")),
        ("AWS_ACCESS_KEY_ID", "test".into()),
        ("AWS_SECRET_ACCESS_KEY", "secret".into()),
    ];
    archive
}

pub struct SeaweedFs {
    pub server: Option<Server>,
    data: TempDir,
    /// The HTTP and gRPC ports of the S3 gateway, the master, the volume server and the filer.
    ports: [[u16; 2]; 4],
}

impl SeaweedFs {
    pub fn find() -> Option<Self> {
        is_installed("weed").then(|| Self {
            server: None,
            data: tempfile::tempdir().unwrap(),
            ports: [(); 4].map(|()| [free_port(), free_port()]),
        })
    }

    pub fn archive(&self) -> Archive {
        archive_at(self.ports[0][0])
    }

    /// Starts the server, and waits until it stores objects.
    pub fn start(&mut self) {
        let mut command = Command::new("weed");
        command
            .current_dir(&self.data)
            .envs(self.archive().variables);
        command.args([
            "-logtostderr",
            "server",
            "-dir=.",
            "-ip=127.0.0.1",
            "-master.telemetry=false",
        ]);
        command.args([
            "-master.peers=none",
            "-volume.max=100",
            "-s3",
            "-s3.port.iceberg=0",
        ]);
        for (part, [http, grpc]) in ["s3", "master", "volume", "filer"].iter().zip(self.ports) {
            command.args([
                format!("-{part}.port={http}"),
                format!("-{part}.port.grpc={grpc}"),
            ]);
        }
        self.server = Some(Server::launch(
            command,
            ([127, 0, 0, 1], self.ports[0][0]).into(),
        ));
        let mut upload = Command::new("curl");
        upload.args([
            "--fail",
            "--noproxy",
            "*",
            "--form",
            "file=text;filename=ready",
        ]);
        upload.arg(format!(
            "http://127.0.0.1:{}/buckets/bucket/",
            self.ports[3][0]
        ));
        block_until("the bucket", || upload.output().unwrap().status.success());
    }
}

#[test]
fn store_that_ignores_conditional_writes_is_refused() {
    let Some(store) = S3::start("backup to S3") else {
        return;
    };
    let (archive, source) = (
        archive_at(store.port()),
        format!("--endpoints=127.0.0.1:{}", free_port()),
    );
    // Without the flag, the command would first ask the missing source what it stands for.
    let run = ["backup", "run", &archive.url, &source, "--own-keyspace"];
    let (code, _, errors) = archive.kvtool(&run);
    assert!(
        code == 2 && errors.contains("ignores conditional writes"),
        "{errors}"
    );
}
