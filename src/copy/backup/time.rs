//! Times as an archive stores them, and as people type and read them.

use crate::units::duration;
use chrono::{
    DateTime, FixedOffset, Local, MappedLocalTime, NaiveDateTime, TimeDelta, TimeZone, Utc,
};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::path::Path;
use std::str::FromStr;
use std::time::Duration;

/// The accepted forms of a date and time: with a space or a `T`, and with or without seconds.
const FORMS: [&str; 4] = ["%F %T%.f", "%F %R", "%FT%T%.f", "%FT%R"];

/// Where chrono looks for the file of a zone.
const ZONE_DIRECTORIES: [&str; 4] = [
    "/usr/share/zoneinfo",
    "/share/zoneinfo",
    "/etc/zoneinfo",
    "/usr/share/lib/zoneinfo",
];

/// A moment. It is serialized in RFC 3339 and UTC, and displayed in the local zone.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Time(DateTime<Utc>);

impl Time {
    /// Returns the current time, rounded up to a whole millisecond. Times are displayed in
    /// milliseconds, so one that a user copies from the output is exactly the stored one.
    pub(crate) fn now() -> Self {
        Self::from_millis(Utc::now().timestamp_millis() + 1)
    }

    pub(super) fn from_millis(millis: i64) -> Self {
        Self(DateTime::from_timestamp_millis(millis).unwrap_or_default())
    }

    pub(crate) fn millis(self) -> i64 {
        self.0.timestamp_millis()
    }

    /// Returns how much later this is than `earlier`, or zero.
    pub(super) fn since(self, earlier: Self) -> Duration {
        (self.0 - earlier.0).to_std().unwrap_or_default()
    }

    pub(super) fn age(self) -> Duration {
        Self::now().since(self)
    }
}

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.with_timezone(&Local).format("%F %T%.3f %:z").fmt(f)
    }
}

impl FromStr for Time {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let time = parse(text, Local::now()).map(Self)?;

        // If `TZ` names an unknown zone, chrono silently uses another, and `14:03` could be off by
        // hours. That does not matter for `14:03 +01:00` or `10m ago`. To find out whether the text
        // depends on the zone, it is parsed in two different zones, and the results are compared.
        let in_zone = |hours| {
            let zone = FixedOffset::east_opt(hours * 3600)?;
            parse(text, time.0.with_timezone(&zone)).ok()
        };
        match std::env::var("TZ") {
            Ok(zone) if !is_known_zone(&zone) && in_zone(0) != in_zone(1) => Err(
                "this host does not know the time zone in TZ: add an offset such as +01:00 to the \
                 time, or correct TZ",
            ),
            _ => Ok(time),
        }
    }
}

/// Returns whether chrono understands this value of `TZ`. Otherwise it silently uses another zone.
fn is_known_zone(zone: &str) -> bool {
    let name = zone.strip_prefix(':').unwrap_or(zone);
    // `TZ` can also hold a POSIX rule instead of a zone's name. A rule begins with at least three
    // letters and an offset, as in `CET-1CEST`, or with a name in angle brackets, as in `<+03>-3`.
    let after_name = zone.trim_start_matches(|c: char| c.is_ascii_alphabetic());
    let is_rule = zone.len() >= after_name.len() + 3
        && after_name.starts_with(|c| "+-0123456789".contains(c));
    let has_file = |directory: &&str| Path::new(directory).join(name).is_file();
    ["", "UTC", "Etc/UTC", "localtime"].contains(&name)
        || is_rule
        || zone.starts_with('<')
        || ZONE_DIRECTORIES.iter().any(has_file)
}

/// Parses a time. `now` supplies the date and the zone if the text has none.
fn parse<Z: TimeZone>(text: &str, now: DateTime<Z>) -> Result<DateTime<Utc>, &'static str> {
    let invalid = "expected a time such as '2026-12-26 14:03', 2026-12-26T14:03:00Z, 14:03, \
                   'yesterday 14:03' or '10m ago'";
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    if let Some(age) = text.strip_suffix("ago") {
        let age = duration::parse(age.trim()).ok();
        let age = age.and_then(|age| TimeDelta::from_std(age).ok());
        return age
            .and_then(|age| now.to_utc().checked_sub_signed(age))
            .ok_or(invalid);
    }

    let today = now.date_naive();
    let text = (text.to_uppercase())
        .replace("YESTERDAY", &today.pred_opt().unwrap_or(today).to_string())
        .replace("TODAY", &today.to_string())
        .replace("UTC", "Z")
        .replace(',', ".");
    // The text begins with a date only if its year has four digits, because chrono would take
    // `26-12-24` for a date in the year 26. A date alone means midnight, and a time alone is today.
    let text = match text.find('-') {
        Some(4) if !text.contains(':') => format!("{text} 00:00"),
        Some(4) => text,
        _ => format!("{today} {text}"),
    };

    for form in FORMS {
        if let Ok(time) = DateTime::parse_from_str(&text, &format!("{form} %#z")) {
            return Ok(time.to_utc());
        }
        if let Ok(time) = NaiveDateTime::parse_from_str(&text, form) {
            return match now.timezone().from_local_datetime(&time) {
                MappedLocalTime::Single(time) => Ok(time.to_utc()),
                _ => Err("the clocks changed at that time: add an offset such as +01:00"),
            };
        }
    }
    Err(invalid)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_as_people_type_them() {
        let now = DateTime::parse_from_rfc3339("2026-12-27T00:30:00+02:00").unwrap();
        for (text, expected) in [
            ("2026-12-26 14:03", "12:03:00"),
            (" 2026-12-26\u{a0} 14:03:05 ", "12:03:05"),
            ("2026-12-26t14:03:00z", "14:03:00"),
            ("2026-12-26T14:03:00,5-01:00", "15:03:00.500"),
            ("2026-12-26 14:03:00.250 +01:00", "13:03:00.250"),
            ("2026-12-26 14:03 UTC", "14:03:00"),
            ("2026-12-27", "22:00:00"),
            ("0:10", "22:10:00"),
            ("yesterday 14:03", "12:03:00"),
            ("10m ago", "22:20:00"),
            ("1 hour 30 minutes ago", "21:00:00"),
        ] {
            let found = parse(text, now).map(|time| time.to_string());
            assert_eq!(found, Ok(format!("2026-12-26 {expected} UTC")), "{text}");
        }
        for text in [
            "",
            "10m",
            "4711",
            "26-12-24 14:03",
            "14:03 CET",
            "999999999y ago",
        ] {
            assert!(parse(text, now).is_err(), "{text}");
        }
    }
}
