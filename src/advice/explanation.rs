//! The text of an error, with any advice that it ends with.

use super::{Advice, Details};
use std::fmt::{self, Debug, Display};
use std::ops::Deref;
use std::sync::Arc;
use tonic::{Code, Status};

/// The text of an error or a problem. If that has numbered steps, this holds them as data too.
/// Clones are cheap.
#[derive(Clone, Default)]
pub struct Explanation(Arc<Contents>);

#[derive(Default)]
struct Contents {
    text: String,
    /// Has steps, and is displayed as `text`.
    advice: Option<Advice>,
}

impl Explanation {
    /// Joins `text` with the one of `candidates` that it ends with, if any. The context that
    /// precedes the advice becomes part of its situation.
    pub(crate) fn new<'a>(
        text: impl Into<String>,
        candidates: impl IntoIterator<Item = &'a Advice>,
    ) -> Self {
        let text = text.into();
        let mut with_steps = candidates.into_iter().filter(|advice| advice.has_steps());
        let advice = with_steps.find_map(|advice| {
            let context = text.strip_suffix(&advice.to_string())?;
            let mut advice = advice.clone();
            advice.situation.insert_str(0, context);
            Some(advice)
        });
        Self(Arc::new(Contents { text, advice }))
    }

    /// Returns `None` unless the text has numbered steps.
    pub(crate) fn advice(&self) -> Option<&Advice> {
        self.0.advice.as_ref()
    }

    /// Puts `context` and a colon in front.
    pub(crate) fn context(&self, context: impl Display) -> Self {
        Self::new(format!("{context}: {self}"), self.advice())
    }

    /// Makes the text and its commands name the `original` directory instead of a temporary `copy`.
    pub(crate) fn with_original_path(&self, copy: &str, original: &str) -> Self {
        let Some(mut advice) = self.advice().cloned() else {
            return self.replace(copy, original).into();
        };

        advice.situation = advice.situation.replace(copy, original);
        for command in advice.steps_mut().flat_map(|step| &mut step.command) {
            *command = command.replace(copy, original);
        }
        advice.into()
    }

    /// Returns a status whose message is the text, and whose metadata has the advice.
    pub(crate) fn to_status(&self, code: Code) -> Status {
        let details = Details {
            advice: Vec::from_iter(self.advice().cloned()),
            ..Details::default()
        };
        let mut status = Status::new(code, &**self);
        details.add_to(status.metadata_mut());
        status
    }
}

impl From<Advice> for Explanation {
    fn from(advice: Advice) -> Self {
        Self::new(advice.to_string(), [&advice])
    }
}

impl From<String> for Explanation {
    fn from(text: String) -> Self {
        Self::new(text, None)
    }
}

impl From<&str> for Explanation {
    fn from(text: &str) -> Self {
        Self::new(text, None)
    }
}

impl Deref for Explanation {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0.text
    }
}

impl PartialEq for Explanation {
    fn eq(&self, other: &Self) -> bool {
        **self == **other
    }
}

impl Eq for Explanation {}

impl Display for Explanation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(&**self, formatter)
    }
}

impl Debug for Explanation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        Debug::fmt(&**self, formatter)
    }
}

impl std::error::Error for Explanation {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::advice::procedures::force_stopped;

    fn forked(directory: &str) -> Advice {
        Advice::new(format!("{directory} has forked")).offer(force_stopped("Now", directory))
    }

    #[test]
    fn advice_survives_context_and_a_status() {
        let sent = Explanation::from(forked("/a. b")).context("cannot start");
        let status = sent.to_status(Code::Unavailable);
        let received = Explanation::new(status.message(), &Details::of(status.metadata()).advice);

        let mut expected = forked("/a. b");
        expected.situation = "cannot start: /a. b has forked".to_owned();
        assert_eq!(received.advice(), Some(&expected));
        assert_eq!(*received, *expected.to_string());
    }

    #[test]
    fn text_that_does_not_end_with_the_advice_is_prose() {
        let advice = forked("/data");
        assert_eq!(
            Explanation::new(format!("{advice}; or wait"), [&advice]).advice(),
            None
        );
        assert_eq!(Explanation::from(advice.to_string()).advice(), None);
        assert_eq!(
            Explanation::from(Advice::new("it is lost").note("Wait")).advice(),
            None
        );
    }

    #[test]
    fn commands_name_the_original_directory() {
        let explanation = Explanation::from(forked("/tmp/copy"));
        let renamed = explanation.with_original_path("/tmp/copy", "/data");
        assert_eq!(renamed.advice(), Some(&forked("/data")));
    }
}
