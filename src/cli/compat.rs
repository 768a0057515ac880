//! Released names of `cli` that have since moved or been renamed. New code should not use them.
//!
//! Each `in_*` module is re-exported by the module that it is named after.

#![allow(missing_docs)]

pub mod in_cli {

    pub mod client {
        pub use crate::client::{
            Client, ConnectError, Dialer, MESSAGE_LIMIT_BYTES, Token, Transport, header,
            is_compacted, is_learner, is_too_many,
        };
    }

    pub mod duration {
        pub use crate::units::duration::parse;
    }

    pub mod encoding {
        pub use crate::output::encoding::{Encoded, Encoding, NAME_CHARS_MAX, Name, printable};
    }

    pub mod endpoint {
        pub use crate::client::endpoint::{ClientArgs, Endpoint, Stream};
    }

    pub mod generate {
        pub use crate::cli::commands::completions::{CompletionsArgs, files};
    }

    pub mod output {
        pub use crate::output::{
            Format, OutputArgs, Table, bytes, one_line, or_dash, round, table, yaml,
        };
    }

    pub mod progress {
        pub use crate::output::progress::{keys, waiting};
    }

    pub mod records {
        pub use crate::output::records::{Printer, RecordFormat};
    }

    pub mod scan {
        pub use crate::client::scan::{KeyRange, PAGE_KEYS_MAX, Scan, ScanRequest};
    }

    pub mod settings {
        pub use crate::server::settings::{
            Backend as Home, CLUSTER_FLAGS as GROUP_FLAGS, ClusterConfig as Group, FdbArgs,
            HostUrl, InitialMembers as Founders, InitialMembersArgs as FoundersArgs, Layers, Log,
            Output, RawSettings, Settings, Source, Tenants,
        };
    }
}

pub mod in_exit {
    pub use crate::client::errors::{
        is_transient as is_passing, status_message as status_sentence,
    };
}

impl crate::server::settings::Backend {
    #[doc(hidden)]
    pub fn scratch(&self) -> std::path::PathBuf {
        self.temp_dir()
    }
}

impl crate::server::settings::ClusterConfig {
    #[doc(hidden)]
    pub fn founded_by(&self, name: &str, members: &str, token: &str) -> Result<Self, String> {
        self.with_initial_members(name, members, token)
    }
}

#[cfg(test)]
mod tests {
    /// Each line of these files has a subcommand, a colon, and the subcommand's long flags.
    const RELEASED_FLAGS: [&str; 2] = [
        include_str!("../../tests/released/6bc1a0a/flags.txt"),
        include_str!("../../tests/released/6b4aa21/flags.txt"),
    ];

    #[test]
    fn released_subcommands_and_flags_still_exist() {
        let mut root = crate::cli::command();
        root.build();
        let (mut gone, mut checked) = (Vec::new(), 0);
        for line in RELEASED_FLAGS.iter().flat_map(|text| text.lines()) {
            let (path, flags) = line.split_once(':').expect("a subcommand and its flags");
            let mut names = path.split_whitespace();
            let Some(command) = names.try_fold(&root, |it, name| it.find_subcommand(name)) else {
                gone.push(path.to_owned());
                continue;
            };
            let known = command.get_arguments().flat_map(|arg| {
                let aliases = arg.get_all_aliases().unwrap_or_default();
                aliases.into_iter().chain(arg.get_long())
            });
            let known = Vec::from_iter(known.map(|name| format!("--{name}")));
            for flag in flags.split_whitespace() {
                checked += 1;
                if !known.iter().any(|it| it == flag) {
                    gone.push(format!("{path} {flag}"));
                }
            }
        }
        assert!(gone.is_empty(), "released, but gone: {gone:?}");
        assert!(checked > 1000, "only {checked} flags were read");
    }
}
