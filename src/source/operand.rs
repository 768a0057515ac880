//! The notation `[SOURCE][@REVISION]`, which names one state of a source in one word.

use std::path::Path;

/// A source by its name, and optionally one of its states.
#[derive(Debug, Clone, Default)]
pub(crate) struct Operand {
    /// A path, a URL or `fdb:INSTANCE`. It is empty for the source that the flags select.
    pub(crate) name: String,
    pub(super) point: Option<Point>,
}

impl Operand {
    pub(crate) fn is_empty(&self) -> bool {
        self.name.is_empty() && self.point.is_none()
    }
}

impl From<&str> for Operand {
    fn from(text: &str) -> Self {
        // The name of an existing file may contain an @.
        let (name, point) = match text.rsplit_once('@') {
            Some((name, point)) if !Path::new(text).exists() => (name, Some(point.into())),
            _ => (text, None),
        };
        Self {
            name: name.to_owned(),
            point,
        }
    }
}

/// One state of a source.
#[derive(Debug, Clone)]
pub(super) enum Point {
    Revision(i64),
    /// A time as it was typed, which only an archive can resolve.
    Time(String),
}

impl Point {
    pub(super) fn revision(&self) -> Option<i64> {
        match self {
            Self::Revision(revision) => Some(*revision),
            Self::Time(_) => None,
        }
    }
}

impl From<&str> for Point {
    fn from(text: &str) -> Self {
        match text.trim().parse() {
            Ok(revision @ 1..) => Self::Revision(revision),
            _ => Self::Time(text.to_owned()),
        }
    }
}
