//! This program under the name `etcd`: a server that is started, set and heard as etcd is.
//!
//! Flags win over `ETCD_` variables, and a config file over all of them. What etcd has no flag
//! for, such as the store, is given by `KVTOOL_` variables.

mod discovery;
mod flag_type;
mod flags;

use super::duration;
use super::settings::layers::{from_environment, variable, variables};
use super::settings::{
    GROUP_FLAGS, Home, Layers, Log, Settings, Source, WATCH_PROGRESS_INTERVAL_MIN, file,
};
use crate::error::{EXIT_FAILURE, EXIT_USAGE, Error};
use crate::mvcc::auth::COSTS;
use crate::server;
use crate::server::logging;
use crate::server::takeover;
use crate::store::raft::{Raft, force_new_cluster};
use anyhow::{Result, anyhow};
use discovery::Discovery;
use flags::{Invalid, Meaning};
use std::collections::BTreeMap;
use std::env;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

/// The name that asks for all this.
pub(crate) const NAME: &str = "etcd";

/// What etcd does without being told, where it is something else.
const DEFAULTS: [(&str, &str); 6] = [
    ("listen-peer-urls", "http://localhost:2380"),
    ("initial-advertise-peer-urls", "http://localhost:2380"),
    ("listen-client-urls", "http://localhost:2379"),
    ("advertise-client-urls", "http://localhost:2379"),
    ("cors", "*"),
    ("log-format", "json"),
];

/// Settings for which no text means the default.
const DEFAULT_IF_EMPTY: [&str; 7] = [
    "data-dir",
    "auto-compaction-retention",
    "initial-cluster-token",
    "auth-token",
    "tls-min-version",
    "log-level",
    "log-format",
];

/// Settings that ask for a certificate of our own making, and that name one which was issued.
const OWN_CERTIFICATES: [(&str, &str); 2] = [
    ("auto-tls", "cert-file"),
    ("peer-auto-tls", "peer-cert-file"),
];

const USAGE: &str = "\
Usage:

  etcd [flags]
    Start a server that speaks etcd's API.

  etcd --version
    Show the version of etcd whose API that is.

  etcd -h | --help
    Show the flags.

  etcd --config-file
    Path to a configuration file; other flags and ETCD_ variables are then ignored.
";

/// Programs that etcd has inside of itself.
const PROXIES: [&str; 2] = ["gateway", "grpc-proxy"];

/// Runs as etcd does, and answers with its exit codes.
pub(crate) fn main(args: impl IntoIterator<Item = String>) -> ExitCode {
    let args: Vec<_> = args.into_iter().collect();
    if let Some(proxy) = args.first().filter(|name| PROXIES.contains(&name.as_str())) {
        eprintln!("kvtool is a server and has no {proxy}");
        return ExitCode::from(EXIT_USAGE);
    }
    let given = match flags::parse(args) {
        Ok(given) => given,
        Err(error) => {
            eprintln!("{error}\n{USAGE}");
            let is_a_word = matches!(error, Invalid::NoFlag(_));
            return ExitCode::from(if is_a_word { EXIT_FAILURE } else { EXIT_USAGE });
        }
    };
    let is_given = |name| {
        given
            .iter()
            .any(|(flag, value)| flag == name && value == "true")
    };
    if is_given("help") || is_given("h") {
        print!("{USAGE}{}", help());
        return ExitCode::SUCCESS;
    }
    if is_given("version") {
        print!("{}", version());
        return ExitCode::SUCCESS;
    }
    let (given, layers) = match prepare(given) {
        Ok(prepared) => prepared,
        Err(error) => {
            eprintln!("etcd: {error:#}");
            return ExitCode::from(EXIT_FAILURE);
        }
    };
    match given.run(&layers) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            tracing::error!(
                name: logging::FATAL,
                error = format!("{error:#}"),
                "the server has failed"
            );
            ExitCode::from(EXIT_FAILURE)
        }
    }
}

/// Puts all settings together, and starts the log.
fn prepare(flags: Vec<(String, String)>) -> Result<(Given, Layers)> {
    let mut given = Given::gather(flags, variables(&flags::variable(""))?)?;
    let own = variables(&variable(""))?;
    let layers = given.layers(|name| own.get(name).cloned());
    logging::start(&Log::validate(&layers)?)?;
    Ok((given, layers))
}

/// The lines of `etcd --version`.
fn version() -> String {
    let layers = Layers::of(|_| None);
    format!(
        "etcd Version: {}\nGit SHA: kvtool {}\nGo Version: none\nGo OS/Arch: {}/{}\n",
        layers.get("etcd-version").text,
        env!("CARGO_PKG_VERSION"),
        env::consts::OS,
        match env::consts::ARCH {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            arch => arch,
        },
    )
}

/// A line for each flag.
fn help() -> String {
    let mut lines = String::from("\nFlags:\n");
    for name in flags::all() {
        let says = match flags::meaning(name) {
            Some(Meaning::Setting(key)) => format!("'{}'", Given::default().default_of(key)),
            Some(Meaning::Registry(_, default)) => format!("'{default}'"),
            Some(Meaning::Moot(reason)) => format!("changes nothing: {reason}"),
            Some(Meaning::Refused(reason)) => format!("is refused: {reason}"),
            Some(Meaning::Heeded(_, says)) => says.to_owned(),
            None => String::new(),
        };
        lines += &format!("  --{name} {says}\n");
    }
    lines + "\nWhat has no flag of etcd's is given by the variables of `kvtool serve --help`.\n"
}

/// What was given, by whom ever.
#[derive(Debug, Default, PartialEq)]
struct Given {
    settings: BTreeMap<&'static str, (String, Source)>,
    forces_new_cluster: bool,
    /// Where the log of an etcd is whose directory is taken over, if not there.
    log: Option<PathBuf>,
    discovery: Discovery,
    /// What changes nothing: name, value and reason.
    moot: Vec<(String, String, &'static str)>,
    /// Variables and keys that no etcd has.
    unknown: Vec<String>,
}

impl Given {
    /// Puts together what flags, or the environment, or a config file alone, give.
    fn gather(
        flags: Vec<(String, String)>,
        mut environment: BTreeMap<String, String>,
    ) -> Result<Self> {
        const CONFIG_FILE: &str = "config-file";
        let prefix = flags::variable("");
        environment.retain(|_, text| !text.is_empty());
        let mut given = Self::default();
        let mut flags: BTreeMap<_, _> = flags.into_iter().collect();
        let path = flags.remove(CONFIG_FILE).filter(|path| !path.is_empty());
        if let Some(path) = path
            .as_ref()
            .or(environment.get(&flags::variable(CONFIG_FILE)))
        {
            let path = PathBuf::from(path);
            for (name, text) in file::read_etcd(&path)? {
                given.take(&name, text, Source::File(path.clone()), &name)?;
            }
            return Ok(given);
        }
        for (variable, text) in environment {
            let name = variable[prefix.len()..].replace('_', "-").to_lowercase();
            if flags.contains_key(&name) {
                return Err(anyhow!(
                    "{variable} and --{name} are both given: leave one of them out, as etcd wants it"
                ));
            }
            let source = Source::Environment(variable.clone());
            given.take(&name, text, source, &variable)?;
        }
        for (name, text) in flags {
            given.take(&name, text, Source::Flag, &name)?;
        }
        if given.settings.contains_key("listen-client-urls")
            && !given.settings.contains_key("advertise-client-urls")
        {
            return Err(anyhow!(
                "--advertise-client-urls is required when --listen-client-urls is set explicitly"
            ));
        }
        Ok(given)
    }

    /// Takes one that was given in `place`.
    fn take(&mut self, name: &str, text: String, source: Source, place: &str) -> Result<()> {
        let kind = flags::kind(name);
        let meaning = flags::meaning(name);
        let checked = match source {
            // The ETCD_VERSION of an image is no setting, so that its value cannot be wrong.
            _ if meaning.is_none() => Ok(()),
            // Where it stood on the command line, it is good.
            Source::Flag | Source::Default => Ok(()),
            Source::Environment(_) => kind.check(&text),
            Source::File(_) => kind.check_in_file(&text),
        };
        checked.map_err(|wrong| anyhow!("invalid value \"{text}\" for {place}: {wrong}"))?;
        let text = flags::as_flag(name, text);
        let is_in_file = matches!(source, Source::File(_));
        match meaning {
            Some(Meaning::Setting(key))
                if text.is_empty() && (is_in_file || DEFAULT_IF_EMPTY.contains(&key)) => {}
            Some(Meaning::Setting(key)) => {
                let text = self.as_heeded(key, text, place);
                self.settings.insert(key, (text, source));
            }
            Some(Meaning::Heeded(flags::FORCE_NEW_CLUSTER, _)) => {
                self.forces_new_cluster = text == "true";
            }
            Some(Meaning::Heeded(flags::FEATURE_GATES, _)) => {
                for gate in text.split(',').filter(|gate| !gate.is_empty()) {
                    self.open_gate(gate, source.clone(), place)?;
                }
            }
            // There is one logger: etcd's, too.
            Some(Meaning::Heeded(..)) if text == "zap" => {}
            Some(Meaning::Heeded(..)) => {
                return Err(anyhow!(
                    "{place}: unknown logger option \"{text}\": the logger is zap"
                ));
            }
            Some(Meaning::Registry(..)) if text.is_empty() => {}
            Some(Meaning::Registry(name, _)) => {
                self.discovery.0.insert(name, text);
            }
            Some(Meaning::Moot(reason)) => {
                if name == flags::WAL_DIR && !text.is_empty() {
                    self.log = Some(PathBuf::from(&text));
                }
                self.moot.push((place.to_owned(), text, reason));
            }
            Some(Meaning::Refused(_)) if flags::is_harmless(&text) => {}
            Some(Meaning::Refused(reason)) => {
                return Err(anyhow!("{place} must not be ignored: {reason}"));
            }
            None => self.unknown.push(place.to_owned()),
        }
        Ok(())
    }

    /// What etcd makes of the text of a setting, where that is something else.
    fn as_heeded(&mut self, key: &str, text: String, place: &str) -> String {
        match key {
            "cipher-suites" => self.spoken_ciphers(&text, place),
            "watch-progress-notify-interval" | "warning-unary-request-duration"
                if duration::parse(&text) == Ok(Duration::ZERO) =>
            {
                self.default_of(key)
            }
            "watch-progress-notify-interval"
                if duration::parse(&text).is_ok_and(|it| it < WATCH_PROGRESS_INTERVAL_MIN) =>
            {
                format!("{}ms", WATCH_PROGRESS_INTERVAL_MIN.as_millis())
            }
            "auth-token-ttl" if text.parse::<u64>() == Ok(0) => self.default_of(key),
            "bcrypt-cost"
                if text.parse::<u64>().is_ok()
                    && !text.parse().is_ok_and(|cost: u32| COSTS.contains(&cost)) =>
            {
                let reason = "there is no such cost, and the default is taken";
                self.moot.push((place.to_owned(), text, reason));
                self.default_of(key)
            }
            _ if key.ends_with("-urls") => each_once(&text),
            _ => text,
        }
    }

    /// The names of ciphers without those that only Go has, if others are left.
    fn spoken_ciphers(&mut self, names: &str, place: &str) -> String {
        let is_gos = |name: &&str| flags::CIPHERS_OF_GO.contains(name);
        let (unspoken, spoken): (Vec<_>, Vec<_>) = names.split(',').partition(is_gos);
        let spoken = spoken.join(",");
        // No names would let in all ciphers.
        if spoken.is_empty() {
            return names.to_owned();
        }
        let reason = "the TLS library does not have this cipher";
        let unspoken = unspoken.into_iter();
        self.moot
            .extend(unspoken.map(|name| (place.to_owned(), name.to_owned(), reason)));
        spoken
    }

    /// Takes one gate of a feature, which has a truth value behind its name.
    fn open_gate(&mut self, gate: &str, source: Source, place: &str) -> Result<()> {
        let Some((name, value)) = gate.split_once('=') else {
            return Err(anyhow!("{place}: missing bool value for {gate}"));
        };
        let Some(value) = flag_type::truth(value.trim()) else {
            return Err(anyhow!("{place}: invalid value of {gate}"));
        };
        let (name, value) = (name.trim(), value.to_string());
        match flags::GATES.iter().find(|(gate, _)| *gate == name) {
            Some((_, key)) => {
                self.settings.insert(key, (value, source));
            }
            None => {
                let reason = "the feature behind this gate is not etcd's here";
                self.moot.push((format!("{place} {name}"), value, reason));
            }
        }
        Ok(())
    }

    /// All settings; those that etcd has not are the environment's.
    fn layers(&mut self, environment: impl Fn(&str) -> Option<String>) -> Layers {
        let own = |key: &str| from_environment(&environment, variable(key));
        let store = own("store").map(|(store, _)| store);
        self.fit(store.as_deref().unwrap_or("raft"));
        self.pass_over_own_certificates();
        self.advertise_own_address();
        let is_etcds = |key: &str| flags::taken().any(|(taken, _)| *taken == key);
        Layers::of(|key| {
            if !is_etcds(key) {
                return self.settings.get(key).cloned().or_else(|| own(key));
            }
            let default = || (self.default_of(key), Source::Default);
            Some(self.settings.get(key).cloned().unwrap_or_else(default))
        })
    }

    /// What a store has no use for changes nothing: who puts it below an etcd leaves its flags as
    /// they are.
    fn fit(&mut self, store: &str) {
        const NO_USE: &str = "this store has no use for it";
        let is_moot = |key: &str| match store {
            "raft" => false,
            "local" => GROUP_FLAGS.iter().any(|prefix| key.starts_with(prefix)),
            _ => key == "data-dir" || GROUP_FLAGS.iter().any(|prefix| key.starts_with(prefix)),
        };
        let Self {
            settings,
            moot,
            discovery,
            ..
        } = self;
        let unused = match (store, discovery.is_wanted()) {
            ("raft", true) => None,
            ("raft", false) => Some("there is no --discovery-endpoints that it is for"),
            _ => Some(NO_USE),
        };
        if let Some(reason) = unused {
            let given = std::mem::take(&mut discovery.0).into_keys();
            // Their values are left out: one is a password.
            moot.extend(given.map(|name| (name.to_owned(), "...".to_owned(), reason)));
        }
        settings.retain(|key, (text, _)| {
            if is_moot(key) {
                moot.push(((*key).to_owned(), text.clone(), NO_USE));
            }
            !is_moot(key)
        });
    }

    /// As with etcd, a certificate of our own making gives way to one that was issued.
    fn pass_over_own_certificates(&mut self) {
        for (key, issued) in OWN_CERTIFICATES {
            let text = |key: &str| {
                let given = self.settings.get(key);
                given.map_or("", |(text, _)| text.as_str())
            };
            if text(key) == "true" && !text(issued).is_empty() {
                self.settings.remove(key);
                let (key, value) = (key.to_owned(), "true".to_owned());
                self.moot.push((key, value, "a certificate is given"));
            }
        }
    }

    /// As with etcd, a server that listens on all addresses and is to tell clients of `localhost`, which is its default, tells
    /// them of an address of this machine that others reach.
    fn advertise_own_address(&mut self) {
        const KEY: &str = "advertise-client-urls";
        let text = |key: &str| match self.settings.get(key) {
            Some((text, _)) => text.clone(),
            None => self.default_of(key),
        };
        let listening = text("listen-client-urls");
        let first = listening.split(',').next().unwrap_or_default();
        if let Some((scheme, port)) = first.trim().split_once("://0.0.0.0:")
            && text(KEY) == self.default_of(KEY)
            && let Some(address) = own_address()
        {
            let url = format!("{scheme}://{address}:{port}");
            self.settings.insert(KEY, (url, Source::Default));
        }
    }

    /// etcd's default of a setting.
    fn default_of(&self, key: &str) -> String {
        let name = || {
            self.settings
                .get("name")
                .map_or("default", |(name, _)| name)
        };
        let etcds = DEFAULTS.iter().find(|(name, _)| *name == key);
        match etcds.or_else(|| flags::taken().find(|(taken, _)| *taken == key)) {
            _ if key == "data-dir" => format!("{}.etcd", name()),
            Some((_, default)) => (*default).to_owned(),
            None => String::new(),
        }
    }

    /// The directory that an etcd would have, also where the store has no use for it.
    fn data_dir(&self) -> PathBuf {
        const KEY: &str = "data-dir";
        let unused = self.moot.iter().find(|(place, ..)| place == KEY);
        let path = unused.map(|(_, path, _)| path.clone());
        path.unwrap_or_else(|| self.default_of(KEY)).into()
    }

    fn run(&self, layers: &Layers) -> Result<()> {
        for (place, value, reason) in &self.moot {
            tracing::warn!(
                flag = place,
                value,
                reason,
                "this setting of etcd's changes nothing here"
            );
        }
        for place in &self.unknown {
            tracing::warn!(setting = place, "no etcd has this setting");
        }
        let mut settings = Settings::validate(layers)?;
        let registry = self
            .discovery
            .registry(&layers.get("initial-cluster").text)?;
        let runtime = super::runtime()?;
        let name = &settings.options.name;
        let group = settings.group.as_ref();
        let alone = group.map(|group| server::member::found_alone(name, group));
        if let Home::Raft(path) | Home::Local(path) = &mut settings.home {
            *path = runtime.block_on(takeover::home(
                path,
                self.log.as_deref(),
                &settings.instance,
                alone,
                self.forces_new_cluster,
                settings.options.quota_bytes,
            ))?;
        }
        if let Home::Fdb(_) = settings.home {
            let given = self.data_dir();
            let brought = takeover::check_brought(&given, &settings.home, &settings.instance);
            runtime.block_on(brought)?;
        }
        // As with etcd, the flag may stay when it has done its work, and means nothing to a new member.
        if let Home::Raft(path) = &settings.home
            && self.forces_new_cluster
            && Raft::is_member(path)
            && let Some(survivor) = force_new_cluster(path, false).map_err(Error::from)?
        {
            tracing::warn!(
                removed = survivor.removed.len(),
                "made a cluster of one, as --force-new-cluster says; never start the others again"
            );
        }
        runtime.block_on(server::serve(&settings, registry.as_ref()))
    }
}

/// URLs without those that are named again.
fn each_once(urls: &str) -> String {
    let mut found = Vec::new();
    for url in urls.split(',').map(str::trim) {
        if !found.contains(&url) {
            found.push(url);
        }
    }
    found.join(",")
}

/// The address by which this machine reaches others, if it does. Nothing is sent.
fn own_address() -> Option<Ipv4Addr> {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).ok()?;
    // Any address behind the default route.
    socket.connect((Ipv4Addr::new(192, 0, 2, 1), 9)).ok()?;
    match socket.local_addr().ok()? {
        SocketAddr::V4(own) if !own.ip().is_unspecified() => Some(*own.ip()),
        _ => None,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
