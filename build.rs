//! Compiles the protobuf definitions in `proto/` without `protoc`, lists their methods, and saves
//! their descriptors for the JSON gateway. It also detects how FoundationDB's client library is
//! loaded, and which commit is being built.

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
    configure_foundationdb()?;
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

/// Decides whether the FoundationDB backend is built, and how it gets its client library.
fn configure_foundationdb() -> Result<(), Box<dyn Error>> {
    const MISSING: &str = "FoundationDB's client library libfdb_c.so cannot be linked: install \
                           FoundationDB's client package, or set FDB_CLIENT_LIB_PATH to the \
                           library's directory";
    println!("cargo::rustc-check-cfg=cfg(fdb_loaded_at_run_time)");
    let required = env::var_os("CARGO_FEATURE_FOUNDATIONDB").is_some();
    if !required && env::var_os("CARGO_FEATURE_FOUNDATIONDB_IF_AVAILABLE").is_none() {
        return Ok(());
    }
    // The `foundationdb-sys` in this repository sets this variable, and the published one does not.
    let loaded_at_run_time = env::var_os("DEP_FDB_C_LOADED_AT_RUN_TIME").is_some();
    if loaded_at_run_time {
        println!("cargo::rustc-cfg=fdb_loaded_at_run_time");
    }
    if loaded_at_run_time || can_link_fdb_client()? {
        println!("cargo::rustc-cfg=feature=\"foundationdb\"");
    } else if required {
        println!(
            "cargo::error={MISSING}. To build without FoundationDB, use \
             `--no-default-features --features backup`."
        );
    } else {
        // Cargo runs this script after most dependencies are compiled, so an error would be late.
        println!(
            "cargo::warning=This build lacks `--store fdb`. {MISSING}. Then build with \
             `--features foundationdb`."
        );
    }
    Ok(())
}

/// Links an empty program to `libfdb_c`, with the linker and the flags that kvtool will get.
fn can_link_fdb_client() -> Result<bool, Box<dyn Error>> {
    println!("cargo::rerun-if-env-changed=FDB_CLIENT_LIB_PATH");
    let directory = env::var("OUT_DIR")?;
    let source = Path::new(&directory).join("fdb_probe.rs");
    fs::write(&source, "fn main() {}")?;
    let mut rustc = Command::new(env::var("RUSTC")?);
    rustc
        .arg(source)
        .args(["-lfdb_c", "--out-dir", &directory])
        .args(["--target", &env::var("TARGET")?])
        .args(env::var("CARGO_ENCODED_RUSTFLAGS")?.split_terminator('\x1f'));
    if let Ok(linker) = env::var("RUSTC_LINKER") {
        rustc.arg(format!("-Clinker={linker}"));
    }
    if let Ok(path) = env::var("FDB_CLIENT_LIB_PATH") {
        rustc.arg(format!("-Lnative={path}"));
    }
    Ok(rustc.output()?.status.success())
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
