//! Compiles the protobuf definitions in `proto/` without `protoc`, lists their methods, and saves
//! their descriptors for the JSON gateway. It also records which commit is being built.

use protox::prost::Message;
use std::collections::BTreeSet;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// Messages that hold passwords, their hashes, or tokens.
const SECRET: [&str; 5] = [
    "authpb.User",
    "etcdserverpb.AuthenticateRequest",
    "etcdserverpb.AuthenticateResponse",
    "etcdserverpb.AuthUserAddRequest",
    "etcdserverpb.AuthUserChangePasswordRequest",
];

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed=proto");
    if cfg!(feature = "foundationdb") {
        provide_empty_fdb_client()?;
    }
    let version = env::var("CARGO_PKG_VERSION")?;
    let suffix = commit().map_or(String::new(), |commit| format!(" ({commit})"));
    println!("cargo::rustc-env=KVTOOL_LONG_VERSION={version}{suffix}");
    let contracts = [
        "proto/kv.proto",
        "proto/rpc.proto",
        "proto/lock.proto",
        "proto/election.proto",
        "proto/health.proto",
        "proto/kvtool/admin/v1/admin.proto",
        "proto/kvtool/control/v1/control.proto",
        "proto/kvtool/data/v1/data.proto",
        "proto/kvtool/master/v1/master.proto",
        "proto/kvtool/peer/v1/peer.proto",
        "proto/kvtool/raft/v1/raft.proto",
        "proto/kvtool/raft/v1/pull.proto",
        "proto/kvtool/raft/v1/remote.proto",
    ];
    let descriptors = protox::compile(contracts, ["proto"])?;
    let mut methods = String::new();
    for file in &descriptors.file {
        for service in &file.service {
            let service_name = format!("{}.{}", file.package(), service.name());
            for method in &service.method {
                let kind = match (method.client_streaming(), method.server_streaming()) {
                    (false, false) => "unary",
                    (true, false) => "client_stream",
                    (false, true) => "server_stream",
                    (true, true) => "bidi_stream",
                };
                let name = method.name();
                methods += &format!("method!({service_name:?}, {name:?}, {kind:?}),\n");
            }
        }
    }
    let path = PathBuf::from(env::var("OUT_DIR")?).join("methods.rs");
    fs::write(path, format!("[\n{methods}]"))?;
    let path = PathBuf::from(env::var("OUT_DIR")?).join("descriptors.bin");
    fs::write(path, descriptors.encode_to_vec())?;
    let packages = BTreeSet::from_iter(
        descriptors
            .file
            .iter()
            .filter(|it| !it.service.is_empty())
            .map(|it| it.package().to_owned()),
    );
    tonic_prost_build::configure()
        .bytes(".")
        .codec_path("crate::pb::codec::Codec")
        // `src/pb/mod.rs` implements `Debug` for these and redacts passwords and tokens.
        .skip_debug(SECRET)
        .compile_fds(descriptors)?;
    for package in packages {
        let path = PathBuf::from(env::var("OUT_DIR")?).join(package + ".rs");
        fs::write(&path, share_unary_code(&fs::read_to_string(&path)?))?;
    }
    Ok(())
}

/// Makes the generated unary methods use `src/pb/unary.rs`. A method that does not have the expected
/// form stays as it is, and only takes longer to compile.
fn share_unary_code(generated: &str) -> String {
    const CODEC: &str = "crate::pb::codec::Codec::default()";
    const CALLS: [(&str, &str); 2] = [
        (
            "grpc.unary(method, req)",
            "grpc.unary(crate::pb::unary::Method::new(method), req)",
        ),
        (
            "self.inner.unary(req, path, codec).await",
            "let req = req.map(crate::pb::unary::Outgoing::new); \
             crate::pb::unary::decode_response(self.inner.unary(req, path, codec).await?)",
        ),
    ];
    // Each method creates its codec, and then makes one call.
    let mut methods = generated.split(CODEC);
    let mut shared = methods.next().unwrap_or_default().to_owned();
    for method in methods {
        shared += &match CALLS.iter().find(|(call, _)| method.contains(call)) {
            Some((call, new)) => format!("crate::pb::unary::Codec{}", method.replace(call, new)),
            None => format!("{CODEC}{method}"),
        };
    }
    shared
}

/// Gives the linker an empty `libfdb_c`, because the published `foundationdb-sys` asks for that
/// library. kvtool defines its functions itself, in `src/store/fdb/c_api`.
fn provide_empty_fdb_client() -> Result<(), Box<dyn Error>> {
    let directory = env::var("OUT_DIR")?;
    fs::write(Path::new(&directory).join("libfdb_c.a"), "!<arch>\n")?;
    println!("cargo::rustc-link-search=native={directory}");
    Ok(())
}

/// Returns `KVTOOL_COMMIT` or, in an optimized build, the commit of this checkout. The latter ends
/// in `-dirty` if the source differs from it.
fn commit() -> Option<String> {
    const SOURCE: [&str; 6] = [
        "Cargo.lock",
        "Cargo.toml",
        "build.rs",
        "patches",
        "proto",
        "src",
    ];
    println!("cargo::rerun-if-env-changed=KVTOOL_COMMIT");
    if let Ok(commit) = env::var("KVTOOL_COMMIT") {
        return Some(commit).filter(|commit| !commit.is_empty());
    }
    // A debug build would have to recompile after every commit to stay correct.
    if env::var("PROFILE").ok()? != "release" {
        return None;
    }
    let mut watched = Vec::from(SOURCE.map(String::from));
    for name in ["HEAD", "refs/heads", "reftable"] {
        watched.push(git(&["rev-parse", "--git-path", name])?);
    }
    // Cargo treats a missing path as changed in every build.
    for path in watched.iter().filter(|path| Path::new(path).exists()) {
        println!("cargo::rerun-if-changed={path}");
    }
    let commit = git(&["rev-parse", "--short", "HEAD"])?;
    let changes = git(&[&["status", "--porcelain", "--"], &SOURCE[..]].concat())?;
    Some(commit + if changes.is_empty() { "" } else { "-dirty" })
}

/// Returns the output of a Git command, if it succeeds.
fn git(arguments: &[&str]) -> Option<String> {
    // Without `--git-dir`, a vendored copy would report the commit of the repository around it.
    let output = Command::new("git")
        .args(["--git-dir=.git", "--no-optional-locks"])
        .args(arguments)
        .output()
        .ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}
