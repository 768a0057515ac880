//! The flags that select which parts of a Kubernetes object are shown.

use crate::kubernetes::{self, Decoded, Envelope, ManagedFields, secrets};
use crate::pb::mvccpb::KeyValue;
use clap::Args;

/// What to show of Kubernetes objects.
#[derive(Debug, Clone, Copy, Args)]
pub(crate) struct ObjectArgs {
    /// Show the values of Kubernetes Secrets
    ///
    /// Without this flag, the annotations of a Secret and the Secrets within other objects are
    /// redacted too. A dump that can be loaded is never redacted.
    #[arg(long)]
    pub(crate) show_secrets: bool,
    /// Show the managedFields of Kubernetes objects
    #[arg(long)]
    pub(crate) show_managed_fields: bool,
}

impl ObjectArgs {
    /// Decodes a record as kubectl would show it, or returns `None` if it is not Kubernetes'.
    pub(crate) fn decode(self, kv: &KeyValue) -> Option<Decoded> {
        let Some(mut decoded) = kubernetes::decode_with(&kv.value, self.managed_fields()) else {
            if self.hides(kv) {
                return Some(Decoded::Envelope(Envelope::withheld(&kv.value)));
            }
            return None;
        };

        if let Decoded::Object { object, .. } = &mut decoded {
            kubernetes::set_resource_version(object, kv.mod_revision);
            if !self.show_secrets {
                secrets::redact(object);
            }
        }
        Some(decoded)
    }

    pub(crate) fn managed_fields(self) -> ManagedFields {
        if self.show_managed_fields {
            ManagedFields::Kept
        } else {
            ManagedFields::Omitted
        }
    }

    /// Returns whether a value must not be shown as it is stored.
    pub(crate) fn hides(self, kv: &KeyValue) -> bool {
        !self.show_secrets && secrets::may_reveal(&kv.key, &kv.value)
    }
}
