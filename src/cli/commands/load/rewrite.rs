//! The value of `--rewrite-prefix`.

use std::fmt;

/// A replacement of one key prefix by another.
#[derive(Debug, Clone)]
pub(super) struct Rewrite {
    pub(super) old: String,
    pub(super) new: String,
}

impl fmt::Display for Rewrite {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.old, self.new)
    }
}

impl Rewrite {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut equals_signs = text.match_indices('=').map(|(separator, _)| separator);
        let Some(separator) = equals_signs.find(|separator| !text[..*separator].ends_with('\\'))
        else {
            return Err("the form is OLD=NEW, such as /prod/=/staging/".to_owned());
        };
        Ok(Self {
            old: text[..separator].replace("\\=", "="),
            new: text[separator + 1..].to_owned(),
        })
    }

    pub(super) fn apply(&self, key: &[u8]) -> Option<Vec<u8>> {
        let suffix = key.strip_prefix(self.old.as_bytes())?;
        Some([self.new.as_bytes(), suffix].concat())
    }
}
