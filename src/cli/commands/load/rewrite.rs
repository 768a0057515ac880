//! The value of `--rewrite-prefix`.

/// A replacement of one key prefix by another.
#[derive(Debug, Clone)]
pub(super) struct Rewrite {
    old: String,
    new: String,
}

impl Rewrite {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut signs = text.match_indices('=').map(|(at, _)| at);
        let Some(at) = signs.find(|at| !text[..*at].ends_with('\\')) else {
            return Err("the form is OLD=NEW, such as /prod/=/staging/".to_owned());
        };
        Ok(Self {
            old: text[..at].replace("\\=", "="),
            new: text[at + 1..].to_owned(),
        })
    }

    pub(super) fn apply(&self, key: &[u8]) -> Option<Vec<u8>> {
        let rest = key.strip_prefix(self.old.as_bytes())?;
        Some([self.new.as_bytes(), rest].concat())
    }
}
