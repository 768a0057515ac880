//! `kvtool inspect-keyspace` as a standalone binary.

fn main() -> std::process::ExitCode {
    kvtool::cli::main_for("kvtool-inspect-keyspace")
}
