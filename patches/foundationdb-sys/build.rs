//! Tells kvtool's build script that this crate, unlike the published one, has a `load` function.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::metadata=loaded_at_run_time=1");
}
