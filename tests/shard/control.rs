//! The control plane, snapshots, and the subcommands that match them.

use super::Plane;
use super::nodes::{pair, scan};
use crate::support::server::{Program, Server, free_port};
use crate::support::wait::eventually;
use kvtool::client::sharded::ShardClient;
use kvtool::pb::kvtool::data::v1::ScanRequest;
use kvtool::pb::kvtool::master::v1::master_client::MasterClient;
use kvtool::pb::kvtool::master::v1::*;
use prost_reflect::DescriptorPool;
use std::fs;
use std::time::Duration;
use tempfile::TempDir;
use tonic::client::Grpc;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Response, Status};

const CLIENTS: &str = "clients: [{token: root, role: admin}, {token: app, role: write}]";

/// A gateway with a control plane, and two servers of which the first is the master and group `a`.
struct Setup {
    plane: Plane,
    servers: Vec<Server>,
    control: Channel,
    client: ShardClient,
    directory: TempDir,
}

impl Setup {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let start = |name: &str| Server::start(&Program::Kvtool, &directory.path().join(name), &[]);
        let mut servers = vec![start("a"), start("b")];
        let plane = Plane(servers[0].endpoint());
        plane.changed(&["join", "a", &plane.0]);
        let (auth, snapshots) = (
            directory.path().join("auth"),
            directory.path().join("files"),
        );
        fs::write(&auth, CLIENTS).unwrap();
        let control = format!("http://127.0.0.1:{}", free_port());
        servers.push(plane.serve_with(
            "http",
            &[
                "--control-url",
                &control,
                "--auth-file",
                auth.to_str().unwrap(),
                "--snapshot-dir",
                snapshots.to_str().unwrap(),
            ],
        ));
        let args = kvtool::client::sharded::default_args(vec![servers[2].endpoint()]);
        Self {
            plane,
            servers,
            control: Endpoint::from_shared(control).unwrap().connect_lazy(),
            client: ShardClient::with_args(args, Some("app")).unwrap(),
            directory,
        }
    }

    /// Returns a client for the control plane, after a pause that keeps within its rate limit.
    async fn master(&self) -> MasterClient<Channel> {
        tokio::time::sleep(Duration::from_millis(100)).await;
        MasterClient::new(self.control.clone())
    }

    async fn snapshot(&self, partition: u64, path: &str) -> Result<Response<Job>, Status> {
        let path = path.to_owned();
        let request = admin(SnapshotRequest { partition, path });
        self.master().await.snapshot(request).await
    }

    async fn restore(&self, path: &str, force: bool) -> Result<Response<Job>, Status> {
        let path = path.to_owned();
        let request = admin(RestoreRequest { path, force });
        self.master().await.restore(request).await
    }

    /// Waits until a job has succeeded with this many keys.
    async fn finish(&self, started: Result<Response<Job>, Status>, keys: u64) {
        let id = started.unwrap().into_inner().id;
        eventually("the operation", async || {
            let request = admin(GetJobRequest { id: id.clone() });
            let job = self.master().await.get_job(request).await;
            let job = job.unwrap().into_inner();
            assert_eq!((job.error.as_str(), job.keys_total), ("", keys));
            job.state() == job::State::Succeeded && job.keys_done == keys
        })
        .await;
    }
}

fn with_token<T>(token: &str, message: T) -> Request<T> {
    let mut request = Request::new(message);
    let value = format!("Bearer {token}").parse().unwrap();
    request.metadata_mut().insert("authorization", value);
    request
}

fn admin<T>(message: T) -> Request<T> {
    with_token("root", message)
}

#[track_caller]
fn assert_rejected<T>(result: Result<T, Status>, code: Code, text: &str) {
    let status = result.err().expect("an error");
    assert!(
        status.code() == code && status.message().contains(text),
        "{status}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_control_call_needs_an_admin_and_is_rate_limited() {
    let setup = Setup::new();
    let descriptors = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.bin"));
    let descriptors = DescriptorPool::decode(&descriptors[..]).unwrap();
    let service = descriptors.get_service_by_name("kvtool.master.v1.Master");
    let service = service.unwrap();
    assert_eq!(service.methods().len(), 10);
    let data_port = Endpoint::from_shared(setup.servers[2].endpoint()).unwrap();
    let data_port = data_port.connect_lazy();
    for method in service.methods() {
        for (channel, request, code) in [
            (&setup.control, Request::new(()), Code::Unauthenticated),
            (
                &setup.control,
                with_token("guess", ()),
                Code::Unauthenticated,
            ),
            (
                &setup.control,
                with_token("app", ()),
                Code::PermissionDenied,
            ),
            (&data_port, admin(()), Code::Unimplemented),
        ] {
            let path = format!("/{}/{}", service.full_name(), method.name());
            let mut grpc = Grpc::new(channel.clone());
            grpc.ready().await.unwrap();
            let codec = tonic_prost::ProstCodec::<(), ()>::default();
            let result = grpc.unary(request, path.parse().unwrap(), codec).await;
            assert_eq!(result.unwrap_err().code(), code, "{path}");
        }
    }
    let master = setup.master().await;
    let queries = (0..200).map(|_| {
        let mut master = master.clone();
        async move { master.query(admin(QueryRequest::default())).await }
    });
    let results = futures_util::future::join_all(queries).await;
    let limited = Vec::from_iter(results.into_iter().filter_map(Result::err));
    assert!((1..=190).contains(&limited.len()), "{}", limited.len());
    assert!(
        limited
            .iter()
            .all(|it| it.code() == Code::ResourceExhausted)
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn control_plane_changes_the_assignment_and_rejects_bad_input() {
    let mut setup = Setup::new();
    let pairs = Vec::from_iter((0..200).map(|it| pair(format!("{it:03}"), "1234567")));
    setup.client.upsert(pairs.clone()).await.unwrap();
    let leave = |group: &str| {
        admin(LeaveRequest {
            group: group.into(),
        })
    };
    let last = setup.master().await.leave(leave("a")).await;
    assert_rejected(last, Code::FailedPrecondition, "last group");
    let join = |url: String| {
        admin(JoinRequest {
            group: "b".into(),
            urls: vec![url],
            force: false,
            rebalance: true,
        })
    };
    let twice = setup.master().await.join(join(setup.plane.0.clone())).await;
    assert_rejected(twice, Code::FailedPrecondition, "already group a");
    let mut mixed = join(setup.servers[1].endpoint());
    mixed.get_mut().urls.push(setup.plane.0.clone());
    let mixed = setup.master().await.join(mixed).await;
    assert_rejected(mixed, Code::FailedPrecondition, "different clusters");
    let joined = setup
        .master()
        .await
        .join(join(setup.servers[1].endpoint()))
        .await;
    let joined = joined.unwrap().into_inner();
    assert_eq!(joined.partitions[1].start, "100");
    let request = admin(ListPartitionsRequest {});
    let listed = setup.master().await.list_partitions(request).await;
    let listed = listed.unwrap().into_inner().partitions;
    let sizes = Vec::from_iter(listed.iter().map(|it| (it.keys, it.bytes)));
    assert_eq!(sizes, [(Some(100), Some(1000)); 2]);
    let listed = setup.plane.changed(&["list"]);
    assert_eq!(listed["partitions"][1]["bytes"], 1000);
    assert_eq!(listed["partitions"][1]["group"], "b");

    let add = |start: &'static str, end: &'static str| {
        let (id, start, end) = (77, start.into(), end.into());
        admin(AddPartitionRequest { id, start, end })
    };
    let relocate = |partition: u64, group: &str| {
        let group = group.to_owned();
        admin(MoveRequest { partition, group })
    };
    let remove = |partition: u64| admin(RemovePartitionRequest { partition });
    let query = |number: u64| admin(QueryRequest { number });
    let overlapping = setup.master().await.add_partition(add("050", "150")).await;
    assert_rejected(overlapping, Code::FailedPrecondition, "overlaps");
    let unknown = setup.master().await.r#move(relocate(77, "b")).await;
    assert_rejected(unknown, Code::NotFound, "partition 77");
    let unknown = setup.master().await.remove_partition(remove(77)).await;
    assert_rejected(unknown, Code::NotFound, "partition 77");
    let unknown = setup.master().await.query(query(999)).await;
    assert_rejected(unknown, Code::NotFound, "configuration 999");
    let newest = setup.master().await.query(query(0)).await;
    assert_eq!(newest.unwrap().into_inner(), joined);

    let added = setup.master().await.add_partition(add("020", "030")).await;
    assert_eq!(added.unwrap().into_inner().end, "030");
    setup
        .master()
        .await
        .r#move(relocate(77, "b"))
        .await
        .unwrap();
    setup
        .master()
        .await
        .remove_partition(remove(77))
        .await
        .unwrap();
    setup.master().await.leave(leave("b")).await.unwrap();
    assert_eq!(scan(&setup.client, ScanRequest::default()).await, pairs);
    let earlier = setup.master().await.query(query(joined.number)).await;
    assert_eq!(earlier.unwrap().into_inner(), joined);

    let before = setup
        .plane
        .changed(&["join", "b", &setup.servers[1].endpoint()]);
    setup.servers[1].kill();
    let down = setup.master().await.r#move(relocate(1, "b")).await;
    assert_rejected(down, Code::Unavailable, "b is unavailable");
    assert_eq!(setup.plane.changed(&["list"])["number"], before["number"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn snapshots_restore_a_range_and_bad_files_change_nothing() {
    let setup = Setup::new();
    let (client, files) = (&setup.client, setup.directory.path().join("files"));
    let mut pairs = Vec::from_iter((0..1100).map(|it| pair(format!("a{it:04}"), "saved")));
    client.upsert(pairs.clone()).await.unwrap();
    setup.plane.changed(&["split", "b"]);
    let started = setup.snapshot(1, "one").await;
    // The snapshot has the keys from the time of the call.
    client.put("a1099", "changed").await.unwrap();
    setup.finish(started, 1100).await;
    client.remove("a0007").await.unwrap();
    client
        .upsert(vec![pair("", ""), pair("a0500+", ""), pair("az", "")])
        .await
        .unwrap();
    client.put("n", "outside").await.unwrap();
    setup.plane.changed(&["split", "a0600"]);

    let saved = fs::read(files.join("one")).unwrap();
    let mut flipped = saved.clone();
    flipped[saved.len() - 34] ^= 1;
    fs::write(files.join("flipped"), flipped).unwrap();
    fs::write(files.join("short"), &saved[..saved.len() - 40]).unwrap();
    fs::write(files.join("text"), CLIENTS).unwrap();
    fs::write(files.join("foreign"), include_bytes!("format-1.snapshot")).unwrap();
    std::os::unix::fs::symlink(setup.directory.path(), files.join("link")).unwrap();
    let before = scan(client, ScanRequest::default()).await;
    let absolute = setup.directory.path().join("out");
    for path in [
        "../out",
        absolute.to_str().unwrap(),
        "link/out",
        "link/auth",
        "",
    ] {
        assert_rejected(
            setup.snapshot(1, path).await,
            Code::InvalidArgument,
            "not a file below",
        );
        assert_rejected(
            setup.restore(path, true).await,
            Code::InvalidArgument,
            "not a file below",
        );
    }
    assert_rejected(
        setup.snapshot(1, "one").await,
        Code::AlreadyExists,
        "already exists",
    );
    assert_rejected(
        setup.snapshot(99, "two").await,
        Code::NotFound,
        "partition 99",
    );
    for (path, code, text) in [
        ("flipped", Code::DataLoss, "checksum"),
        ("short", Code::DataLoss, "truncated"),
        ("text", Code::DataLoss, "not written by"),
        (
            "foreign",
            Code::FailedPrecondition,
            "another sharded service",
        ),
        ("missing", Code::NotFound, "missing"),
    ] {
        assert_rejected(setup.restore(path, false).await, code, text);
    }
    assert_eq!(scan(client, ScanRequest::default()).await, before);
    assert_eq!(fs::read(files.join("one")).unwrap(), saved);
    assert_eq!(
        (fs::read_dir(&files).unwrap().count(), absolute.exists()),
        (6, false)
    );

    setup.finish(setup.restore("one", false).await, 1100).await;
    pairs.push(pair("n", "outside"));
    assert_eq!(scan(client, ScanRequest::default()).await, pairs);

    // The stored sample holds the range from "m" to "t".
    let path = |name: &str| files.join(name).display().to_string();
    let restored = setup
        .plane
        .changed(&["restore", "--force", &path("foreign")]);
    assert_eq!(restored["keys"], 2);
    pairs.truncate(1100);
    pairs.extend([pair("m", "first"), pair(&b"s\xff"[..], "")]);
    assert_eq!(scan(client, ScanRequest::default()).await, pairs);
    assert_eq!(
        setup.plane.changed(&["snapshot", "1", &path("own")])["keys"],
        600
    );
    client.remove("a0000").await.unwrap();
    setup.plane.changed(&["restore", &path("own")]);
    assert_eq!(client.get("a0000").await.unwrap().unwrap(), "saved");
}
