//! Runs `kvtool inspect-keyspace`.

mod launcher;

fn main() -> std::process::ExitCode {
    launcher::main()
}
