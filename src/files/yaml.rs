//! Reads YAML files as editors and templates save them, within fixed limits.
//!
//! A file may contain empty documents, and comments in any encoding. [`Node`] keeps what
//! `serde_yaml::Value` loses: repeated keys, and the original text of scalars such as `1.10`.
//!
//! serde reveals either the kind of a value or its original text, but not both: asked for any
//! value, it turns `1.10` into the number 1.1. A document is therefore read twice. `Shape` builds
//! the tree, and leaves numbers and booleans empty. `Fill` then asks for those as strings.

use super::text::{self, NotText};
use serde::Deserialize;
use serde::de::{
    self, DeserializeSeed, Deserializer, EnumAccess, IgnoredAny, MapAccess, SeqAccess,
    VariantAccess, Visitor,
};
use std::fmt;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// The maximum file size. The same limit applies to the text that aliases expand to.
const BYTES_MAX: usize = 1024 * 1024;
/// The maximum number of `[` and `{` characters. The parser's time grows with the square of their
/// nesting depth, and it reads a whole document before [`DEPTH_MAX`] can be checked.
const BRACKETS_MAX: usize = 1000;
/// The maximum nesting depth of lists and mappings.
const DEPTH_MAX: usize = 32;
/// The maximum number of values, with aliases expanded.
const VALUES_MAX: usize = 10_000;

/// The reason why a file cannot be read. The message does not name the file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error("cannot read the file: {0}")]
    Read(io::Error),
    #[error(transparent)]
    NotText(NotText),
    #[error("the file is larger than {BYTES_MAX} bytes: check the path")]
    TooLarge,
    #[error("the file has more than {BRACKETS_MAX} opening brackets and braces")]
    TooManyBrackets,
    #[error("the file contains more than one YAML document: remove the '---' between them")]
    SeveralDocuments,
    #[error("not valid YAML: {message}")]
    Syntax {
        message: String,
        line: Option<usize>,
    },
    #[error("{0}")]
    Content(serde_yaml::Error),
}

/// A YAML value, with aliases expanded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Node {
    /// An omitted value, `~` or `null`.
    Null,
    /// A string, number or boolean, as it was written.
    Text(String),
    List(Vec<Node>),
    /// The entries in file order, including repeated keys.
    Map(Vec<(String, Node)>),
    /// A value with an application-specific tag, such as `!vault`.
    Tagged,
}

/// The first document of a file that is not empty.
#[derive(Debug)]
pub(crate) struct Document {
    text: String,
    /// The position of the document in the file.
    index: usize,
    pub(crate) root: Node,
}

impl Document {
    /// Reads a file that contains at most one document that is not empty.
    pub(crate) fn read(path: &Path) -> Result<Self, Error> {
        let (document, has_more) = Self::read_first(path)?;
        if has_more {
            return Err(Error::SeveralDocuments);
        }
        Ok(document)
    }

    /// Reads the first document that is not empty, and returns whether another one follows.
    pub(crate) fn read_first(path: &Path) -> Result<(Self, bool), Error> {
        let mut bytes = Vec::new();
        File::open(path)
            .and_then(|file| file.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
            .map_err(Error::Read)?;
        if bytes.len() > BYTES_MAX {
            return Err(Error::TooLarge);
        }

        let text = text::decode(&bytes).lossy();
        if text.contains('\0') {
            return Err(Error::NotText(NotText));
        }
        Self::parse(text)
    }

    fn parse(text: String) -> Result<(Self, bool), Error> {
        if text.matches(['[', '{']).count() > BRACKETS_MAX {
            return Err(Error::TooManyBrackets);
        }

        let mut documents = Vec::new();
        let mut used = Usage::default();
        for (index, document) in serde_yaml::Deserializer::from_str(&text).enumerate() {
            let shape = Shape {
                used: &mut used,
                depth: 0,
            };
            let root = shape.deserialize(document);
            let root = root.map_err(|error| Error::Syntax {
                message: explain(&error, &text),
                line: error.location().map(|location| location.line()),
            });
            match root? {
                Node::Null => {}
                root => documents.push((index, root)),
            }
        }

        let has_more = documents.len() > 1;
        let (index, mut root) = documents.into_iter().next().unwrap_or((0, Node::Null));
        let mut document = Self {
            text,
            index,
            root: Node::Null,
        };
        document.deserialize(Fill {
            used: &mut used,
            node: &mut root,
        })?;
        document.root = root;
        Ok((document, has_more))
    }

    /// Returns the line of a node, which must be part of [`root`](Self::root).
    pub(crate) fn line_of(&self, wanted: &Node) -> Option<usize> {
        let node = &self.root;
        match self.deserialize(Locate { node, wanted }) {
            Err(Error::Content(error)) => error.location().map(|location| location.line()),
            _ => None,
        }
    }

    /// Deserializes the document. `PhantomData::<T>` is the seed for a `T`.
    pub(crate) fn deserialize<'a, S: DeserializeSeed<'a>>(
        &'a self,
        seed: S,
    ) -> Result<S::Value, Error> {
        let document = serde_yaml::Deserializer::from_str(&self.text).nth(self.index);
        let document = document.unwrap_or_else(|| serde_yaml::Deserializer::from_str(""));
        seed.deserialize(document).map_err(Error::Content)
    }
}

/// Describes a syntax error, and adds its likely cause if that is hard to see in an editor.
fn explain(error: &serde_yaml::Error, text: &str) -> String {
    let likely_cause = |line: &str| {
        let content = line.split('#').next().unwrap_or_default();
        if content.contains('\u{a0}') {
            Some("contains a no-break space: replace it with a plain space")
        } else if content.trim().is_empty() {
            None
        } else if content.trim_start_matches(' ').starts_with('\t') {
            Some("is indented with a tab: use spaces")
        } else {
            let is_fence = content.starts_with("```");
            is_fence.then_some("is a Markdown code fence: remove it")
        }
    };

    // The parser may notice a mistake only some lines after it. So this names the last suspicious
    // line up to that of the error.
    let error_line = error.location().map_or(0, |location| location.line());
    let lines = (1..=error_line).zip(text.lines());
    let causes = lines.filter_map(|(number, line)| Some((number, likely_cause(line)?)));
    match causes.last() {
        Some((number, cause)) => format!("{error}; line {number} {cause}"),
        None => error.to_string(),
    }
}

/// How much of the limits a file has used so far. Limiting the size of the file is not enough,
/// because aliases of aliases can expand a few lines to billions of values.
#[derive(Default)]
struct Usage {
    values: usize,
    bytes: usize,
}

impl Usage {
    /// Adds the text of a key or a value to the usage, and returns it. Fails if that exceeds the
    /// limit, or if malformed bytes in the text have been replaced.
    fn count_text<E: de::Error>(&mut self, text: String) -> Result<String, E> {
        self.bytes += text.len();
        if self.bytes > BYTES_MAX {
            return Err(E::custom(format!(
                "aliases expand to more than {BYTES_MAX} bytes"
            )));
        }
        if text.contains(char::REPLACEMENT_CHARACTER) {
            return Err(E::custom("unknown text encoding (save the file as UTF-8)"));
        }
        Ok(text)
    }
}

/// The first pass, which builds the tree. It leaves numbers and booleans empty for [`Fill`].
struct Shape<'a> {
    used: &'a mut Usage,
    depth: usize,
}

impl Shape<'_> {
    fn child(&mut self) -> Shape<'_> {
        Shape {
            used: self.used,
            depth: self.depth + 1,
        }
    }
}

impl<'de> DeserializeSeed<'de> for Shape<'_> {
    type Value = Node;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Node, D::Error> {
        self.used.values += 1;
        if self.used.values > VALUES_MAX {
            return Err(de::Error::custom(format!(
                "more than {VALUES_MAX} values, counting those that aliases repeat"
            )));
        }
        if self.depth > DEPTH_MAX {
            return Err(de::Error::custom(format!(
                "nested more than {DEPTH_MAX} levels deep"
            )));
        }
        deserializer.deserialize_any(self)
    }
}

/// Defines visitor methods that leave a scalar empty.
macro_rules! visit_scalars {
    ($($method:ident($type:ty)),*) => {$(
        fn $method<E: de::Error>(self, _: $type) -> Result<Node, E> {
            Ok(Node::Text(String::new()))
        }
    )*};
}

impl<'de> Visitor<'de> for Shape<'_> {
    type Value = Node;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a YAML value")
    }

    visit_scalars! {
        visit_bool(bool), visit_f64(f64), visit_i64(i64), visit_u64(u64), visit_i128(i128),
        visit_u128(u128)
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Node, E> {
        self.used.count_text(text.to_owned()).map(Node::Text)
    }

    fn visit_unit<E: de::Error>(self) -> Result<Node, E> {
        Ok(Node::Null)
    }

    fn visit_none<E: de::Error>(self) -> Result<Node, E> {
        Ok(Node::Null)
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut items: A) -> Result<Node, A::Error> {
        let mut list = Vec::new();
        while let Some(item) = items.next_element_seed(self.child())? {
            list.push(item);
        }
        Ok(Node::List(list))
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut entries: A) -> Result<Node, A::Error> {
        let mut map = Vec::new();
        while let Some(key) = entries.next_key()? {
            let key = self.used.count_text::<A::Error>(key)?;
            map.push((key, entries.next_value_seed(self.child())?));
        }
        Ok(Node::Map(map))
    }

    fn visit_enum<A: EnumAccess<'de>>(mut self, tagged: A) -> Result<Node, A::Error> {
        let (_, value) = tagged.variant::<String>()?;
        value.newtype_variant_seed(self.child())?;
        Ok(Node::Tagged)
    }
}

/// The second pass, which reads the original text of the scalars that [`Shape`] left empty.
struct Fill<'a> {
    used: &'a mut Usage,
    node: &'a mut Node,
}

impl<'de> DeserializeSeed<'de> for Fill<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        match &mut *self.node {
            Node::Text(text) if text.is_empty() => {
                let original = String::deserialize(deserializer)?;
                *text = self.used.count_text::<D::Error>(original)?;
                Ok(())
            }
            Node::List(_) | Node::Map(_) => deserializer.deserialize_any(self),
            _ => IgnoredAny::deserialize(deserializer).map(drop),
        }
    }
}

impl<'de> Visitor<'de> for Fill<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list or a mapping")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        if let Node::List(list) = self.node {
            for node in list {
                let used = &mut *self.used;
                items.next_element_seed(Fill { used, node })?;
            }
        }
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<(), A::Error> {
        if let Node::Map(map) = self.node {
            for (_, node) in map {
                let used = &mut *self.used;
                entries.next_key::<IgnoredAny>()?;
                entries.next_value_seed(Fill { used, node })?;
            }
        }
        Ok(())
    }
}

/// A pass that fails at one node, because the parser reveals positions only in its errors.
#[derive(Clone, Copy)]
struct Locate<'a> {
    node: &'a Node,
    wanted: &'a Node,
}

impl<'de> DeserializeSeed<'de> for Locate<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        let has_children = matches!(self.node, Node::List(_) | Node::Map(_));
        if has_children || std::ptr::eq(self.node, self.wanted) {
            return deserializer.deserialize_any(self);
        }
        IgnoredAny::deserialize(deserializer).map(drop)
    }
}

/// The default methods of a visitor fail, which covers a wanted node without children.
impl<'de> Visitor<'de> for Locate<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("another node")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        match self.node {
            Node::List(list) if !std::ptr::eq(self.node, self.wanted) => {
                for node in list {
                    items.next_element_seed(Locate { node, ..self })?;
                }
                Ok(())
            }
            _ => Err(de::Error::custom("found")),
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<(), A::Error> {
        match self.node {
            Node::Map(map) if !std::ptr::eq(self.node, self.wanted) => {
                for (_, node) in map {
                    entries.next_key::<IgnoredAny>()?;
                    entries.next_value_seed(Locate { node, ..self })?;
                }
                Ok(())
            }
            _ => Err(de::Error::custom("found")),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;
    use std::marker::PhantomData;

    #[test]
    fn scalars_keep_their_text_and_keys_may_repeat() {
        let text = "a: &x 1.10\na: [0x10, True, '', ~, *x]\n1.0: !vault x\n";
        let (document, has_more) = Document::parse(text.to_owned()).unwrap();
        let text = |text: &str| Node::Text(text.to_owned());
        let list = vec![
            text("0x10"),
            text("True"),
            text(""),
            Node::Null,
            text("1.10"),
        ];
        let expected = vec![
            ("a".to_owned(), text("1.10")),
            ("a".to_owned(), Node::List(list)),
            ("1.0".to_owned(), Node::Tagged),
        ];
        assert_eq!((document.root, has_more), (Node::Map(expected), false));
    }

    #[test]
    fn typed_values_come_from_the_first_document_with_content() {
        let text = "---\n---\na: 1.10\n---\n---\nb: 2\n";
        let (document, has_more) = Document::parse(text.to_owned()).unwrap();
        let map: BTreeMap<String, String> = document.deserialize(PhantomData).unwrap();
        assert_eq!(map, BTreeMap::from([("a".into(), "1.10".into())]));
        assert!(has_more);
    }
}
