//! Runs `kvtool bench`.

mod launcher;

fn main() -> std::process::ExitCode {
    launcher::main()
}
