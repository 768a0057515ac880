//! etcd compatibility mode. When the program is named `etcd`, it uses etcd's flags, log format and
//! exit codes.
//!
//! Settings come from flags and `ETCD_` variables, unless a config file is given, which replaces
//! both. Settings that etcd lacks, such as the store, come from `KVTOOL_` variables.
//!
//! A start has four steps:
//!
//! 1. `flags::parse` checks the command line as etcd's parser would.
//! 2. `EtcdConfig::collect` sorts each flag, variable or key by its `Meaning`. The log is not set
//!    up yet, so warnings are only collected.
//! 3. `EtcdConfig::layers` applies the rules that involve several settings, and adds etcd's
//!    defaults. The result has the form that `kvtool serve` uses.
//! 4. `EtcdConfig::run` logs the warnings, prepares the data directory and runs the server.

mod discovery;
mod flag_type;
mod flags;

use crate::error::{EXIT_FAILURE, EXIT_USAGE, Error};
use crate::mvcc::auth::COSTS;
use crate::mvcc::keyspace::bump::recovery_term;
use crate::mvcc::snapshot::raise_revision;
use crate::server::process::log_file::Rotation;
use crate::server::process::logging;
use crate::server::settings::declaration::{Declaration, InEtcd, Scope, Syntax};
use crate::server::settings::layers::{from_environment, variable, variables};
use crate::server::settings::{
    Backend, Layers, Log, Settings, Source, StoreKind, WATCH_PROGRESS_INTERVAL_MIN, file, safety,
    spelling, table,
};
use crate::server::{self, takeover};
use crate::store::raft::Raft;
use crate::store::raft::directory::force_new_cluster::{Force, force_new_cluster};
use crate::units::duration;
use anyhow::{Result, anyhow};
use discovery::DiscoveryFlags;
use flag_type::Kind;
use flags::{Invalid, Meaning};
use std::collections::BTreeMap;
use std::env;
use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;
use tokio::runtime::Runtime;

/// The program name that selects this mode.
pub(crate) const NAME: &str = "etcd";

const USAGE: &str = "\
Usage:

  etcd [flags]
    Start an etcd-compatible server.

  etcd --version
    Show the etcd version that this server implements.

  etcd -h | --help
    Show the flags.

  etcd --config-file
    Path to a configuration file; other flags and ETCD_ variables are then ignored.
";

/// etcd's proxy subcommands, which kvtool does not provide.
const PROXIES: [&str; 2] = ["gateway", "grpc-proxy"];

/// Runs etcd's command line and returns the exit code that etcd would.
pub(crate) fn main(args: impl IntoIterator<Item = String>) -> ExitCode {
    let args: Vec<_> = args.into_iter().collect();
    if let Some(proxy) = args.first().filter(|name| PROXIES.contains(&name.as_str())) {
        eprintln!("kvtool does not provide etcd's {proxy} subcommand");
        return ExitCode::from(EXIT_USAGE);
    }

    let parsed_flags = match flags::parse(args) {
        Ok(parsed_flags) => parsed_flags,
        Err(error) => {
            eprintln!("{error}\n{USAGE}");
            return ExitCode::from(match error {
                Invalid::NoFlag(_) => EXIT_FAILURE,
                _ => EXIT_USAGE,
            });
        }
    };

    let is_switched_on = |name| {
        parsed_flags
            .iter()
            .any(|(flag, value)| flag == name && value == "true")
    };
    if is_switched_on("help") || is_switched_on("h") {
        return print(&format!("{USAGE}{}", help()));
    }
    if is_switched_on("version") {
        return print(&version());
    }

    let (config, layers) = match prepare(parsed_flags) {
        Ok(prepared) => prepared,
        Err(error) => {
            eprintln!("etcd: {error:#}");
            return ExitCode::from(EXIT_FAILURE);
        }
    };
    match config.run(&layers) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            tracing::error!(
                name: logging::FATAL,
                error = format!("{error:#}"),
                "server failed"
            );
            ExitCode::from(EXIT_FAILURE)
        }
    }
}

/// Merges all settings and starts logging.
fn prepare(flags: Vec<(String, String)>) -> Result<(EtcdConfig, Layers)> {
    let mut config = EtcdConfig::collect(flags, variables(&flags::variable(""))?)?;
    let kvtool_variables = variables(&variable(""))?;
    let layers = config.layers(|name| kvtool_variables.get(name).cloned());

    let rotation = config
        .rotates_log
        .then(|| config.rotation.parse::<Rotation>());
    logging::start_rotating(&Log::validate(&layers)?, rotation.transpose()?)?;
    Ok((config, layers))
}

/// Returns the output of `etcd --version`.
fn version() -> String {
    format!(
        "etcd Version: {}\nGit SHA: kvtool {}\nGo Version: none\nGo OS/Arch: {}/{}\n",
        table::ETCD_VERSION.default,
        env!("CARGO_PKG_VERSION"),
        env::consts::OS,
        match env::consts::ARCH {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            arch => arch,
        },
    )
}

/// Prints to stdout. `print!` would panic in `etcd --version | head -1`.
fn print(text: &str) -> ExitCode {
    let written = io::stdout().write_all(text.as_bytes());
    super::exit::report(written.map_err(Into::into))
}

/// Returns the flag list of `etcd --help`, one line per flag.
fn help() -> String {
    let mut lines = String::from("\nFlags:\n");
    for name in flags::all() {
        let description = match flags::meaning(name) {
            Some(Meaning::Setting(key)) => format!("'{}'", EtcdConfig::default().default_of(key)),
            Some(Meaning::Discovery(flag)) => format!("'{}'", flag.default),
            Some(Meaning::Ignored(reason)) => format!("ignored: {reason}"),
            Some(Meaning::Refused(reason)) => format!("rejected: {reason}"),
            Some(Meaning::Startup(_, description)) => description.to_owned(),
            None => String::new(),
        };
        lines += &format!("  --{name} {description}\n");
    }
    lines
        + "\nFor settings that etcd lacks, use the KVTOOL_ variables described in `kvtool \
         help serve`.\n"
}

/// A setting that etcd accepts, but that has no effect here. It is logged as a warning.
#[derive(Debug, PartialEq)]
struct IgnoredSetting {
    /// The name of the flag, variable or key.
    origin: String,
    value: String,
    reason: &'static str,
}

impl IgnoredSetting {
    fn new(origin: impl Into<String>, value: impl Into<String>, reason: &'static str) -> Self {
        Self {
            origin: origin.into(),
            value: value.into(),
            reason,
        }
    }
}

/// The settings collected from flags, the environment or a config file.
#[derive(Debug, Default, PartialEq)]
struct EtcdConfig {
    /// The text and the source of each setting that was given, by its key in `kvtool serve`.
    settings: BTreeMap<&'static str, (String, Source)>,
    forces_new_cluster: bool,
    rotates_log: bool,
    /// The text of `--log-rotation-config-json`.
    rotation: String,
    /// The `--wal-dir` of an etcd whose data directory is taken over.
    wal_dir: Option<PathBuf>,
    discovery: DiscoveryFlags,
    ignored: Vec<IgnoredSetting>,
    /// Variables and config keys that no etcd version recognizes.
    unknown: Vec<String>,
    /// Likely mistakes that etcd accepts.
    warnings: Vec<String>,
}

impl EtcdConfig {
    /// Collects the settings from the config file if there is one, and otherwise from flags and the
    /// environment.
    fn collect(
        flags: Vec<(String, String)>,
        mut environment: BTreeMap<String, String>,
    ) -> Result<Self> {
        const CONFIG_FILE: &str = "config-file";
        let prefix = flags::variable("");
        environment.retain(|_, text| !text.is_empty());
        let mut config = Self::default();
        let mut flags: BTreeMap<_, _> = flags.into_iter().collect();

        let path = flags.remove(CONFIG_FILE).filter(|path| !path.is_empty());
        let path_variable = environment.get(&flags::variable(CONFIG_FILE));
        if let Some(path) = path.as_ref().or(path_variable) {
            let path = PathBuf::from(path);
            let file = file::read_etcd(&path)?;
            config.warnings = file.warnings;
            for (name, text) in file.settings {
                config.apply(&name, text, Source::File(path.clone()), &name)?;
            }
            return Ok(config);
        }

        for (variable, text) in environment {
            let name = variable[prefix.len()..].replace('_', "-").to_lowercase();
            if flags.contains_key(&name) {
                return Err(anyhow!(
                    "{variable} and --{name} are both set: remove one of them, as etcd \
                     requires"
                ));
            }
            let source = Source::Environment(variable.clone());
            config.apply(&name, text, source, &variable)?;
        }
        for (name, text) in flags {
            config.apply(&name, text, Source::Flag, &name)?;
        }

        if config.text(table::LISTEN_CLIENT_URLS).is_some()
            && config.text(table::ADVERTISE_CLIENT_URLS).is_none()
        {
            return Err(anyhow!(
                "--advertise-client-urls is required when --listen-client-urls is set explicitly"
            ));
        }
        Ok(config)
    }

    /// Returns the text of a setting, if it was given.
    fn text(&self, key: &Declaration) -> Option<&str> {
        self.settings.get(key.name).map(|(text, _)| text.as_str())
    }

    /// Applies one setting. `origin` names the flag, variable or key in messages.
    fn apply(&mut self, name: &str, text: String, source: Source, origin: &str) -> Result<()> {
        let kind = flags::kind(name);
        let meaning = flags::meaning(name);
        let is_in_file = matches!(source, Source::File(_));
        let text = if is_in_file { kind.respell(text) } else { text };

        // A variable such as the ETCD_VERSION of container images is no setting, so it may have any
        // value.
        if let Some(meaning) = meaning {
            check_value(&text, kind, meaning, &source)
                .map_err(|problem| anyhow!("invalid value \"{text}\" for {origin}: {problem}"))?;
        }

        let text = flags::normalize_switch(name, text);
        match meaning {
            // An empty value leaves the default in effect.
            Some(Meaning::Setting(key))
                if text.is_empty() && (is_in_file || key.etcd_ignores_empty) => {}
            Some(Meaning::Setting(key)) => {
                let text = self.normalize(key, spelling::standard(key.syntax, text), origin);
                self.settings.insert(key.name, (text, source));
            }
            Some(Meaning::Startup(flag, _)) => {
                self.apply_startup_flag(flag, text, &source, origin)?;
            }
            Some(Meaning::Discovery(..)) if text.is_empty() => {}
            Some(Meaning::Discovery(flag)) => {
                self.discovery.0.insert(flag.name, text);
            }
            Some(Meaning::Ignored(reason)) => {
                // kvtool keeps no log there, but a takeover has to read the WAL that etcd has left.
                if name == flags::WAL_DIR && !text.is_empty() {
                    self.wal_dir = Some(PathBuf::from(&text));
                }
                self.ignored.push(IgnoredSetting::new(origin, text, reason));
            }
            Some(Meaning::Refused(_)) if flags::means_unset(&text) => {}
            Some(Meaning::Refused(reason)) => {
                return Err(anyhow!("{origin} cannot be used: {reason}"));
            }
            None => self.unknown.push(origin.to_owned()),
        }
        Ok(())
    }

    /// Applies a flag that affects the start, but is not a setting of the server.
    fn apply_startup_flag(
        &mut self,
        flag: &str,
        text: String,
        source: &Source,
        origin: &str,
    ) -> Result<()> {
        match flag {
            flags::FORCE_NEW_CLUSTER => self.forces_new_cluster = text == "true",
            flags::LOG_ROTATION => self.rotates_log = text == "true",
            flags::ROTATION_CONFIG => self.rotation = text,
            flags::FEATURE_GATES => {
                for gate in text.split(',').filter(|gate| !gate.is_empty()) {
                    self.apply_feature_gate(gate, source.clone(), origin)?;
                }
            }
            // The remaining flag is `--logger`, for which etcd accepts only zap.
            _ => {
                let is_unset = matches!(source, Source::File(_)) && text.is_empty();
                if text != "zap" && !is_unset {
                    return Err(anyhow!(
                        "{origin}: unknown logger option \"{text}\": the logger is zap"
                    ));
                }
            }
        }
        Ok(())
    }

    /// Adjusts a value the way etcd does, for example by replacing 0 with the default.
    fn normalize(&mut self, key: &Declaration, text: String, origin: &str) -> String {
        let time = duration::parse(&text).ok();
        let is_progress_interval = key.is(table::WATCH_PROGRESS_NOTIFY_INTERVAL);
        let means_default = if is_progress_interval || key.is(table::WARNING_UNARY_REQUEST_DURATION)
        {
            time == Some(Duration::ZERO)
        } else {
            text == "0"
                && (key.is(table::AUTH_TOKEN_TTL) || key.is(table::SELF_SIGNED_CERT_VALIDITY))
        };

        if means_default {
            self.default_of(key)
        } else if is_progress_interval
            && time.is_some_and(|time| time < WATCH_PROGRESS_INTERVAL_MIN)
        {
            format!("{}ms", WATCH_PROGRESS_INTERVAL_MIN.as_millis())
        } else if key.is(table::BCRYPT_COST)
            && text.parse::<u64>().is_ok()
            && !text.parse().is_ok_and(|cost: u32| COSTS.contains(&cost))
        {
            let reason = "the cost is out of range, so the default is used";
            self.ignored.push(IgnoredSetting::new(origin, text, reason));
            self.default_of(key)
        } else if key.is(table::CIPHER_SUITES) {
            self.supported_ciphers(&text, origin)
        } else if key.syntax == Syntax::Urls {
            dedup_urls(&text)
        } else {
            text
        }
    }

    /// Removes the cipher suites that only Go supports, unless none would remain.
    fn supported_ciphers(&mut self, names: &str, origin: &str) -> String {
        let is_go_only = |name: &&str| flags::GO_ONLY_CIPHERS.contains(name);
        let (unsupported, supported): (Vec<_>, Vec<_>) = names.split(',').partition(is_go_only);
        let supported = supported.join(",");
        // An empty list would allow all cipher suites, which is the opposite of what the operator
        // wants. The list is therefore passed on as it is.
        if supported.is_empty() {
            return names.to_owned();
        }

        let reason = "the TLS library does not support this cipher suite";
        for name in unsupported {
            self.ignored.push(IgnoredSetting::new(origin, name, reason));
        }
        supported
    }

    /// Applies one `NAME=BOOL` feature gate.
    fn apply_feature_gate(&mut self, gate: &str, source: Source, origin: &str) -> Result<()> {
        let Some((name, value)) = gate.split_once('=') else {
            return Err(anyhow!("{origin}: missing bool value for {gate}"));
        };
        let Some(value) = flag_type::parse_bool(value.trim()) else {
            return Err(anyhow!("{origin}: invalid value of {gate}"));
        };

        let name = name.trim();
        let value = value.to_string();
        match flags::gates().find(|(gate, _)| *gate == name) {
            Some((_, key)) => {
                self.settings.insert(key.name, (value, source));
            }
            None => {
                let reason = "this feature gate does not apply to kvtool";
                let origin = format!("{origin} {name}");
                self.ignored
                    .push(IgnoredSetting::new(origin, value, reason));
            }
        }
        Ok(())
    }

    /// Returns all settings. Those that etcd lacks are read from `environment`.
    ///
    /// This first changes the collected settings by the rules that involve several of them, which
    /// may add warnings. It must therefore precede `log_warnings`.
    fn layers(&mut self, environment: impl Fn(&str) -> Option<String>) -> Layers {
        let kvtool_setting = |key: &Declaration| from_environment(&environment, variable(key.name));
        // An invalid store is reported later, when the log is set up.
        let store = Layers::of(kvtool_setting).value(table::STORE);
        self.ignore_inapplicable(store.unwrap_or(StoreKind::Raft));
        self.prefer_certificate_files();
        self.count_retention_in_revisions();
        self.advertise_own_address();

        Layers::of(|key| {
            let given = self.settings.get(key.name).cloned();
            match key.in_etcd {
                InEtcd::Flag => given.or_else(|| Some((self.default_of(key), Source::Default))),
                // A feature gate takes precedence over the variable.
                InEtcd::Gate(_) | InEtcd::Absent => given.or_else(|| kvtool_setting(key)),
            }
        })
    }

    /// Ignores the settings that do not apply to this store, so that an existing etcd command line
    /// works with any backend.
    fn ignore_inapplicable(&mut self, store: StoreKind) {
        const NOT_FOR_THIS_STORE: &str = "it does not apply to this store";
        let is_ignored = |name: &str| {
            let is_for_raft = table::find(name).is_some_and(|key| key.scope == Scope::Raft);
            (is_for_raft && store != StoreKind::Raft)
                || (name == table::DATA_DIR.name && !store.has_directory())
        };

        let Self {
            settings,
            ignored,
            discovery,
            ..
        } = self;
        let why_discovery_is_unused = match (store, discovery.is_wanted()) {
            (StoreKind::Raft, true) => None,
            (StoreKind::Raft, false) => {
                Some("neither --discovery-endpoints nor --discovery-srv is set")
            }
            _ => Some(NOT_FOR_THIS_STORE),
        };
        if let Some(reason) = why_discovery_is_unused {
            let names = std::mem::take(&mut discovery.0).into_keys();
            // Do not log the values, because one is a password.
            ignored.extend(names.map(|name| IgnoredSetting::new(name, "...", reason)));
        }

        settings.retain(|key, (text, _)| {
            if is_ignored(key) {
                ignored.push(IgnoredSetting::new(*key, text.clone(), NOT_FOR_THIS_STORE));
            }
            !is_ignored(key)
        });
    }

    /// Ignores auto-TLS if a certificate file is set, as etcd does.
    fn prefer_certificate_files(&mut self) {
        for (auto_tls, certificate) in [
            (table::AUTO_TLS, table::CERT_FILE),
            (table::PEER_AUTO_TLS, table::PEER_CERT_FILE),
        ] {
            let has_certificate = self.text(certificate).is_some_and(|path| !path.is_empty());
            if self.text(auto_tls) == Some("true") && has_certificate {
                self.settings.remove(auto_tls.name);
                let reason = "a certificate file is set";
                self.ignored
                    .push(IgnoredSetting::new(auto_tls.name, "true", reason));
            }
        }
    }

    /// Reads a duration in revision mode as etcd does: as one revision per nanosecond. A retention
    /// of `1h` thus keeps 3.6 trillion revisions, and nothing is ever compacted. That is rarely
    /// intended, so it causes a warning.
    fn count_retention_in_revisions(&mut self) {
        if self.text(table::AUTO_COMPACTION_MODE) == Some("revision")
            && let Some((text, _)) = self.settings.get_mut(table::AUTO_COMPACTION_RETENTION.name)
            && let Ok(time) = duration::parse(text)
        {
            let revisions = time.as_nanos();
            if revisions > 0 {
                self.warnings.push(format!(
                    "auto-compaction-retention {text} keeps {revisions} revisions, because \
                     auto-compaction-mode is revision: use periodic mode or a number of revisions"
                ));
            }
            *text = revisions.to_string();
        }
    }

    /// Advertises a routable address of this machine if the server listens on all interfaces and
    /// the advertised URL is the default `localhost`, as etcd does.
    fn advertise_own_address(&mut self) {
        let advertised = table::ADVERTISE_CLIENT_URLS;
        let text = |key: &Declaration| match self.text(key) {
            Some(text) => text.to_owned(),
            None => self.default_of(key),
        };

        let listen_urls = text(table::LISTEN_CLIENT_URLS);
        let first_url = listen_urls.split(',').next().unwrap_or_default();
        if let Some((scheme, port)) = first_url.trim().split_once("://0.0.0.0:")
            && text(advertised) == self.default_of(advertised)
            && let Some(address) = own_address()
        {
            let url = format!("{scheme}://{address}:{port}");
            self.settings
                .insert(advertised.name, (url, Source::Default));
        }
    }

    /// Returns etcd's default for a setting.
    fn default_of(&self, key: &Declaration) -> String {
        if key.is(table::DATA_DIR) {
            let name = self.text(table::NAME).unwrap_or(table::NAME.default);
            return format!("{name}.etcd");
        }
        key.etcd_default.unwrap_or(key.default).to_owned()
    }

    /// Returns the data directory that etcd would use, for a store that has none of its own.
    fn data_dir(&self) -> PathBuf {
        let key = table::DATA_DIR;
        // On such a store, `ignore_inapplicable` has moved the setting to `ignored`.
        let ignored_setting = self
            .ignored
            .iter()
            .find(|setting| setting.origin == key.name);
        let path = ignored_setting.map(|setting| setting.value.clone());
        path.unwrap_or_else(|| self.default_of(key)).into()
    }

    /// Logs the settings that are ignored, unknown or probably mistaken.
    fn log_warnings(&self) {
        for IgnoredSetting {
            origin,
            value,
            reason,
        } in &self.ignored
        {
            tracing::warn!(
                flag = origin,
                value,
                reason,
                "ignoring etcd setting that has no effect in kvtool"
            );
        }
        for origin in &self.unknown {
            let key = origin
                .trim_start_matches("ETCD_")
                .replace('_', "-")
                .to_lowercase();
            // A setting that only kvtool has needs a `KVTOOL_` variable, so the warning names it.
            let instead = table::find(&key).map(|setting| variable(setting.name));
            tracing::warn!(setting = origin, instead, "ignoring unknown etcd setting");
        }
        for warning in &self.warnings {
            tracing::warn!(problem = warning, "check the configuration");
        }
    }

    /// Validates the settings, takes over the data of an etcd if there is any, applies
    /// `--force-new-cluster`, and then runs the server.
    fn run(&self, layers: &Layers) -> Result<()> {
        self.log_warnings();

        let mut settings = Settings::validate(layers)?;
        // etcd starts with these, and so must its replacement.
        for problem in safety::problems(layers, &settings) {
            tracing::warn!(%problem, "check the configuration");
        }
        if settings.membership.is_some() {
            let problem = "does not work under the name etcd: use `kvtool serve`";
            return Err(layers.get(table::CLUSTER_SIZE).refuse(problem).into());
        }
        let discovery = self
            .discovery
            .validate(&layers.get(table::INITIAL_CLUSTER).text)?;

        let runtime = super::runtime()?;
        let name = &settings.options.name;
        let cluster = settings.cluster.as_ref();
        let single_member =
            cluster.map(|cluster| server::membership::member::bootstrap_single(name, cluster));
        settings.is_named_etcd = true;
        if let Backend::Raft(path) | Backend::Local(path) = &mut settings.backend {
            // If this member was removed from its cluster and added again, its old data is moved
            // aside, so that it can join as a new member.
            if let Some(cluster) = cluster {
                runtime.block_on(takeover::make_way_to_rejoin(path, name, cluster))?;
            }
            settings.etcd_dir = Some(path.clone());
            // This takes over the data of an etcd, if there is any. kvtool's store may be in a
            // subdirectory, so the path changes.
            *path = runtime.block_on(takeover::resolve_data_dir(
                path,
                self.wal_dir.as_deref(),
                &settings.instance,
                single_member,
                self.forces_new_cluster,
                settings.options.quota_bytes,
            ))?;
        }

        // Local data is never taken over into FoundationDB. Unless it has been migrated, the server
        // would start with an empty keyspace.
        if let Backend::Fdb(_) = settings.backend {
            let etcd_data_dir = self.data_dir();
            let migration_check =
                takeover::check_migrated(&etcd_data_dir, &settings.backend, &settings.instance);
            runtime.block_on(migration_check)?;
        }

        self.apply_force_new_cluster(&runtime, &settings)?;
        runtime.block_on(server::serve(&settings, discovery.as_ref(), None))
    }

    /// Makes this Raft member a single-member cluster, if `--force-new-cluster` is set.
    fn apply_force_new_cluster(&self, runtime: &Runtime, settings: &Settings) -> Result<()> {
        let name = &settings.options.name;
        let force = Force {
            raise_revision: Some(raise_revision),
            term: recovery_term(),
            ..Force::default()
        };
        // A backup that was copied over a data directory leaves files of two states in it. Forcing
        // a new cluster opens the directory, which would pick one of them unchecked. So the
        // directory is first reduced to one state, or the start fails.
        if let (Backend::Raft(path), Some(cluster)) = (&settings.backend, &settings.cluster)
            && self.forces_new_cluster
        {
            runtime.block_on(server::membership::copied_backup::settle(
                path,
                &cluster.alone(name),
            ))?;
        }
        // As in etcd, the flag may stay set after it has taken effect, and a new member ignores it.
        if let Backend::Raft(path) = &settings.backend
            && self.forces_new_cluster
            && Raft::is_member(path)
            && let Some(forced) = force_new_cluster(path, force).map_err(Error::from)?
        {
            tracing::warn!(
                removed = forced.removed.len(),
                "--force-new-cluster created a single-member cluster; never restart the \
                 removed members"
            );
        }
        Ok(())
    }
}

/// Checks that `text` is a valid value for a known flag, variable or key.
fn check_value(text: &str, kind: Kind, meaning: Meaning, source: &Source) -> Result<(), String> {
    let is_used = matches!(meaning, Meaning::Setting(_) | Meaning::Discovery(..));
    match source {
        // Flags were already checked when the command line was parsed.
        Source::Flag | Source::Default => Ok(()),
        Source::Environment(_) => kind.check(text),
        Source::File(_) if text == file::UNSUPPORTED && is_used => {
            Err("expected a plain value or a list of plain values".to_owned())
        }
        Source::File(_) => kind.check_in_file(text),
    }
}

/// Removes duplicates from a comma-separated list of URLs.
fn dedup_urls(urls: &str) -> String {
    let mut distinct = Vec::new();
    for url in urls.split(',').map(str::trim) {
        if !distinct.contains(&url) {
            distinct.push(url);
        }
    }
    distinct.join(",")
}

/// Returns the local address of the default route, if there is one. No packet is sent.
fn own_address() -> Option<Ipv4Addr> {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).ok()?;
    // Any address that uses the default route will do.
    socket.connect((Ipv4Addr::new(192, 0, 2, 1), 9)).ok()?;
    match socket.local_addr().ok()? {
        SocketAddr::V4(address) if !address.ip().is_unspecified() => Some(*address.ip()),
        _ => None,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
