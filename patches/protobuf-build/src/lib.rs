//! A replacement for the `protobuf-build` crate that compiles the `raft` crate's messages for its
//! build script.
//!
//! The original runs `protoc`: from `PATH`, from a bundled binary for a few platforms, or from
//! `PROTOC`. It fails with version 4 or later. This crate uses the compiler that builds kvtool's
//! own messages, so a plain `cargo build` needs no external tool.

use protobuf::Message;
use protobuf::descriptor::FileDescriptorSet;
use protobuf_codegen::Customize;
use std::env;
use std::fs;
use std::path::{Path, PathBuf};

/// The files to compile and their include paths.
#[derive(Default)]
pub struct Builder {
    directory: PathBuf,
    includes: Vec<String>,
}

impl Builder {
    /// Creates an empty builder.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds all `.proto` files in a directory.
    pub fn search_dir_for_protos(&mut self, directory: &str) -> &mut Self {
        self.directory = directory.into();
        self
    }

    /// Sets the include paths. Paths that do not exist are ignored.
    pub fn includes<T: ToString>(&mut self, includes: &[T]) -> &mut Self {
        let includes = includes.iter().map(T::to_string);
        self.includes = includes.filter(|path| Path::new(path).exists()).collect();
        self
    }

    /// Allows imports of the generator's options. The compiler already includes Google's well-known
    /// types.
    pub fn include_google_protos(&mut self) -> &mut Self {
        let own = concat!(env!("CARGO_MANIFEST_DIR"), "/include");
        self.includes.push(own.to_owned());
        self
    }

    /// Writes a module for each `.proto` file, and a module that declares them, to
    /// `OUT_DIR/protos`.
    pub fn generate(&self) {
        let out = Path::new(&env::var("OUT_DIR").expect("run by cargo")).join("protos");
        fs::create_dir_all(&out).expect("the output directory can be written");
        let mut files: Vec<PathBuf> = fs::read_dir(&self.directory)
            .expect("the directory of contracts can be read")
            .map(|entry| {
                entry
                    .expect("the directory of contracts can be read")
                    .path()
            })
            .filter(|path| {
                path.extension()
                    .is_some_and(|extension| extension == "proto")
            })
            .collect();
        files.sort();
        let mut compiler = protox::Compiler::new(&self.includes).expect("the includes exist");
        compiler.include_imports(true).include_source_info(true);
        // Use the encoded descriptors, which preserve the code generation options.
        let compiled = compiler
            .open_files(&files)
            .expect("the contracts are right");
        let descriptors =
            FileDescriptorSet::parse_from_bytes(&compiled.encode_file_descriptor_set());
        let descriptors = descriptors.expect("the compiler writes descriptors");
        let names: Vec<String> = files
            .iter()
            .filter_map(|path| Some(path.file_name()?.to_str()?.to_owned()))
            .collect();
        let generate = Customize::default();
        protobuf_codegen::gen_and_write(descriptors.get_file(), &names, &out, &generate)
            .expect("the modules can be written");
        let modules = files.iter().filter_map(|path| path.file_stem()?.to_str());
        let modules = modules.map(|module| format!("pub mod {module};\n"));
        fs::write(out.join("mod.rs"), modules.collect::<String>())
            .expect("the modules can be written");
    }
}
