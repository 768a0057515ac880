//! Times as an archive stores them, and as people type and read them.

use crate::units::duration;
use jiff::Timestamp;
use jiff::fmt::strtime;
use jiff::tz::TimeZone;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

/// The accepted forms of a date and time: with a space or a `T`, and with or without seconds.
const FORMS: [&str; 4] = ["%F %T%.f", "%F %R", "%FT%T%.f", "%FT%R"];
/// What may follow them: no offset, or one such as `+01`, `+01:00` or `+0100`.
const OFFSETS: [&str; 3] = ["", " %:::z", " %z"];

const INVALID: &str = "expected a time such as '2026-12-26 14:03', 2026-12-26T14:03:00Z, 14:03, \
                       'yesterday 14:03' or '10m ago'";
const UNKNOWN_ZONE: &str = "this host does not know the time zone in TZ: add an offset such as \
                            +01:00 to the time, or correct TZ";
const AMBIGUOUS: &str = "the clocks changed at that time: add an offset such as +01:00";

/// A moment. It is serialized in RFC 3339 and UTC, and displayed in the local zone.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Time(Timestamp);

impl Time {
    /// Returns the current time, rounded up to a whole millisecond. Times are displayed in
    /// milliseconds, so one that a user copies from the output is exactly the stored one.
    pub(crate) fn now() -> Self {
        Self::from_millis(Timestamp::now().as_millisecond() + 1)
    }

    pub(super) fn from_millis(millis: i64) -> Self {
        Self(Timestamp::from_millisecond(millis).unwrap_or_default())
    }

    pub(crate) fn millis(self) -> i64 {
        self.0.as_millisecond()
    }

    /// Returns how much later this is than `earlier`, or zero.
    pub(super) fn since(self, earlier: Self) -> Duration {
        Duration::try_from(self.0.duration_since(earlier.0)).unwrap_or_default()
    }

    pub(super) fn age(self) -> Duration {
        Self::now().since(self)
    }
}

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let local = self.0.to_zoned_datetime(TimeZone::system());
        f.pad(&local.strftime("%F %T%.3f %:z").to_string())
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let digits = if self.0.subsec_nanosecond() == 0 {
            0
        } else {
            3
        };
        serializer.collect_str(&format_args!("{:.digits$}", self.0))
    }
}

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map(Self).map_err(de::Error::custom)
    }
}

impl FromStr for Time {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        // A host without any zone, as many containers are, runs on UTC.
        let zone = match std::env::var_os("TZ") {
            Some(_) => TimeZone::try_system().ok(),
            None => Some(TimeZone::system()),
        };
        parse(text, Timestamp::now(), zone).map(Self)
    }
}

/// Parses a time. `now` and `zone` supply the date and the offset if the text has none.
fn parse(text: &str, now: Timestamp, zone: Option<TimeZone>) -> Result<Timestamp, &'static str> {
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    if let Some(age) = text.strip_suffix("ago") {
        let age = duration::parse(age.trim()).map_err(|_| INVALID)?;
        return now.checked_sub(age).map_err(|_| INVALID);
    }

    let today = now
        .to_zoned_datetime(zone.clone().unwrap_or(TimeZone::UTC))
        .date();
    let text = (text.to_uppercase())
        .replace("YESTERDAY", &today.yesterday().unwrap_or(today).to_string())
        .replace("TODAY", &today.to_string())
        .replace("UTC", "+00:00")
        .replace('Z', "+00:00")
        .replace(',', ".");
    // The text begins with a date only if its year has four digits, because `26-12-24` would be a
    // date in the year 26. A date alone means midnight, and a time alone is today.
    let text = match text.find('-') {
        Some(4) if !text.contains(':') => format!("{text} 00:00"),
        Some(4) => text,
        _ => format!("{today} {text}"),
    };

    let mut forms = FORMS
        .iter()
        .flat_map(|form| OFFSETS.map(|offset| format!("{form}{offset}")));
    let fields = forms.find_map(|form| strtime::parse(form, &text).ok());
    let fields = fields.ok_or(INVALID)?;
    if fields.offset().is_some() {
        return fields.to_timestamp().map_err(|_| INVALID);
    }

    let local = fields.to_datetime().map_err(|_| INVALID)?;
    let candidates = zone.ok_or(UNKNOWN_ZONE)?.to_ambiguous_timestamp(local);
    candidates.unambiguous().map_err(|_| AMBIGUOUS)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_as_people_type_them() {
        let now = "2026-12-27T00:30:00+02:00".parse().unwrap();
        let zone = Some(TimeZone::fixed(jiff::tz::offset(2)));
        for (text, expected) in [
            ("2026-12-26 14:03", "12:03:00"),
            (" 2026-12-26\u{a0} 14:03:05 ", "12:03:05"),
            ("2026-12-26t14:03:00z", "14:03:00"),
            ("2026-12-26T14:03:00,5-01:00", "15:03:00.5"),
            ("2026-12-26 14:03:00.250 +01:00", "13:03:00.25"),
            ("2026-12-26 14:03+0100", "13:03:00"),
            ("2026-12-26 14:03 +01", "13:03:00"),
            ("2026-12-26 14:03 UTC", "14:03:00"),
            ("2026-12-27", "22:00:00"),
            ("0:10", "22:10:00"),
            ("yesterday 14:03", "12:03:00"),
            ("10m ago", "22:20:00"),
            ("1 hour 30 minutes ago", "21:00:00"),
        ] {
            let found = parse(text, now, zone.clone()).map(|time| time.to_string());
            assert_eq!(found, Ok(format!("2026-12-26T{expected}Z")), "{text}");
        }
        for text in [
            "",
            "10m",
            "4711",
            "26-12-24 14:03",
            "14:03 CET",
            "999999999y ago",
        ] {
            assert!(parse(text, now, zone.clone()).is_err(), "{text}");
        }
    }

    #[test]
    fn local_time_is_refused_when_the_clocks_change() {
        let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").ok();
        for text in ["2026-03-29 02:30", "2026-10-25 02:30"] {
            assert_eq!(
                parse(text, Timestamp::UNIX_EPOCH, zone.clone()),
                Err(AMBIGUOUS)
            );
        }
    }

    #[test]
    fn archive_has_milliseconds_in_utc() {
        for (millis, json) in [
            (1_000, r#""1970-01-01T00:00:01Z""#),
            (1_120, r#""1970-01-01T00:00:01.120Z""#),
        ] {
            let time = Time::from_millis(millis);
            assert_eq!(serde_json::to_string(&time).unwrap(), json);
            assert_eq!(serde_json::from_str::<Time>(json).unwrap(), time);
        }
    }
}
