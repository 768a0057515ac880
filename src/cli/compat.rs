//! Released names of `cli` that have since moved or been renamed. New code should not use them.
//!
//! Each `in_*` module is re-exported by the module that it is named after. The compiler ignores
//! `deprecated` on a `pub use`, so renamed structs and constants get aliases of their own. A type
//! alias cannot replace a trait, a function, or an enum whose variants a program imports. An item
//! that has only moved gets none, because it would be ambiguous under two glob imports.

#![allow(missing_docs)]

pub mod in_cli {

    #[deprecated]
    pub mod client {
        #[deprecated]
        pub use crate::client::Client;
        #[deprecated]
        pub use crate::client::ConnectError;
        #[deprecated]
        pub use crate::client::Dialer;
        #[deprecated]
        pub use crate::client::MESSAGE_LIMIT_BYTES;
        #[deprecated]
        pub use crate::client::Token;
        #[deprecated]
        pub use crate::client::Transport;
        #[deprecated]
        pub use crate::client::{header, is_compacted, is_learner, is_too_many};
    }

    #[deprecated]
    pub mod duration {
        #[deprecated]
        pub use crate::units::duration::parse;
    }

    #[deprecated]
    pub mod encoding {
        #[deprecated]
        pub use crate::output::encoding::NAME_CHARS_MAX;
        #[deprecated]
        pub use crate::output::encoding::Name;
        #[deprecated]
        pub use crate::output::encoding::{Encoded, Encoding, printable};
    }

    #[deprecated]
    pub mod endpoint {
        #[deprecated]
        pub use crate::client::endpoint::ClientArgs;
        #[deprecated]
        pub use crate::client::endpoint::Endpoint;
        #[deprecated]
        pub use crate::client::endpoint::Stream;
    }

    #[deprecated]
    pub mod generate {
        #[deprecated]
        pub use crate::cli::commands::completions::CompletionsArgs;
        #[deprecated]
        pub use crate::cli::commands::completions::files;
    }

    #[deprecated]
    pub mod output {
        #[deprecated]
        pub use crate::output::OutputArgs;
        #[deprecated]
        pub use crate::output::Table;
        #[deprecated]
        pub use crate::output::{Format, bytes, one_line, or_dash, round, table, yaml};
    }

    #[deprecated]
    pub mod progress {
        #[deprecated]
        pub use crate::output::progress::{keys, waiting};
    }

    #[deprecated]
    pub mod records {
        #[deprecated]
        pub use crate::output::records::{Printer, RecordFormat};
    }

    #[deprecated]
    pub mod scan {
        #[deprecated]
        pub use crate::client::scan::KeyRange;
        #[deprecated]
        pub use crate::client::scan::ScanRequest;
        #[deprecated]
        pub use crate::client::scan::{PAGE_KEYS_MAX, Scan};
    }

    #[deprecated]
    pub mod settings {
        #[deprecated]
        pub use crate::server::settings::{
            Backend as Home, CLUSTER_FLAGS as GROUP_FLAGS, Output, Source,
        };
        #[deprecated(note = "use `kvtool::server::settings::ClusterConfig`")]
        pub type Group = crate::server::settings::ClusterConfig;
        #[deprecated]
        pub use crate::server::settings::FdbArgs;
        #[deprecated]
        pub use crate::server::settings::HostUrl;
        #[deprecated(note = "use `kvtool::server::settings::InitialMembers`")]
        pub type Founders = crate::server::settings::InitialMembers;
        #[deprecated(note = "use `kvtool::server::settings::InitialMembersArgs`")]
        pub type FoundersArgs = crate::server::settings::InitialMembersArgs;
        #[deprecated]
        pub use crate::server::settings::Layers;
        #[deprecated]
        pub use crate::server::settings::Log;
        #[deprecated]
        pub use crate::server::settings::RawSettings;
        #[deprecated]
        pub use crate::server::settings::Settings;
        #[deprecated]
        pub use crate::server::settings::Tenants;
    }
}

pub mod in_exit {
    #[deprecated]
    pub use crate::client::errors::{
        is_transient as is_passing, status_message as status_sentence,
    };
}

impl crate::server::settings::Backend {
    #[doc(hidden)]
    #[deprecated(note = "use `temp_dir`")]
    pub fn scratch(&self) -> std::path::PathBuf {
        self.temp_dir()
    }
}

impl crate::server::settings::ClusterConfig {
    #[doc(hidden)]
    #[deprecated(note = "use `with_initial_members`")]
    pub fn founded_by(&self, name: &str, members: &str, token: &str) -> Result<Self, String> {
        self.with_initial_members(name, members, token)
    }
}

#[cfg(test)]
mod tests {
    /// Each line of these files has a subcommand, a colon, and the subcommand's long flags.
    const RELEASED_FLAGS: [&str; 8] = [
        include_str!("../../tests/released/6bc1a0a/flags.txt"),
        include_str!("../../tests/released/6b4aa21/flags.txt"),
        include_str!("../../tests/released/6e229727/flags.txt"),
        include_str!("../../tests/released/6e578f9e/flags.txt"),
        include_str!("../../tests/released/cf98221e/flags.txt"),
        include_str!("../../tests/released/c5c5efa0/flags.txt"),
        include_str!("../../tests/released/2305fb2b/flags.txt"),
        include_str!("../../tests/released/2cff8151/flags.txt"),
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
