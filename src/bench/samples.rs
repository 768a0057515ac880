//! Objects as a real API server has stored them. `tests/kubernetes/corpus` generates them. None of
//! them was used to train the server's compression dictionary.

use bytes::{Buf, Bytes};
use rand::RngExt;
use std::sync::LazyLock;

/// A type of Kubernetes object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Resource {
    /// The Lease object by which a kubelet shows that it is alive.
    Lease,
    /// A Node object.
    Node,
    /// A Pod object.
    Pod,
    /// An Event object, which expires.
    Event,
}

impl Resource {
    /// The number of resources.
    pub const COUNT: usize = 4;

    /// Returns one of the values at random.
    pub fn pick(self, rng: &mut impl RngExt) -> &'static Bytes {
        &samples(self)[rng.random_range(0..samples(self).len())]
    }

    /// Returns the average size of a value in bytes. The help shows it, so every command would have
    /// to decompress the samples if it were calculated.
    pub fn value_bytes(self) -> usize {
        match self {
            Self::Lease => 576,
            Self::Node => 6706,
            Self::Pod => 14_988,
            Self::Event => 625,
        }
    }
}

/// The values of each resource. In the file, a record consists of the number of the resource, the
/// size of the value and the value itself.
static SAMPLES: LazyLock<[Vec<Bytes>; Resource::COUNT]> = LazyLock::new(|| {
    let file = zstd::decode_all(&include_bytes!("samples.zst")[..]);
    let mut file = Bytes::from(file.expect("the built-in samples are intact"));

    let mut samples: [Vec<Bytes>; Resource::COUNT] = Default::default();
    while file.has_remaining() {
        let resource = file.get_u8();
        let length = file.get_u32();
        samples[usize::from(resource)].push(file.split_to(length as usize));
    }
    samples
});

/// Returns the stored values of a resource.
pub fn samples(resource: Resource) -> &'static [Bytes] {
    &SAMPLES[resource as usize]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_those_of_the_samples() {
        for resource in [
            Resource::Lease,
            Resource::Node,
            Resource::Pod,
            Resource::Event,
        ] {
            let values = samples(resource);
            let total: usize = values.iter().map(Bytes::len).sum();
            assert_eq!(resource.value_bytes(), total / values.len(), "{resource:?}");
        }
    }
}
