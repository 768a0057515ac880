//! Watch filters, and groups of watchers that share a filter.

use super::Commit;
use super::interval::IntervalIndex;
use crate::mvcc::keyspace::KeyRange;
use crate::pb::etcdserverpb::WatchCreateRequest;
use crate::pb::etcdserverpb::watch_create_request::FilterType;
use crate::pb::mvccpb::Event;
use crate::pb::mvccpb::event::EventType;
use bytes::Bytes;
use std::collections::{HashMap, HashSet};

/// Range bounds are truncated to this length, which is longer than any key.
const BOUND_BYTES: usize = 1 << 16;

fn truncate_bound(key: &Bytes) -> Bytes {
    key.slice(..key.len().min(BOUND_BYTES))
}

/// Which events a watcher receives, and whether they include the previous version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Selector {
    /// The keys watched.
    pub range: KeyRange,
    /// Whether to send puts.
    pub puts: bool,
    /// Whether to send deletions.
    pub deletes: bool,
    /// Whether events include the previous version.
    pub prev_kv: bool,
}

impl Selector {
    /// Builds the selector for a request. Returns `None` if its range is empty.
    pub fn new(request: &WatchCreateRequest) -> Option<Self> {
        // As in etcd, an empty key means the smallest possible key.
        let key = if request.key.is_empty() {
            Bytes::from_static(&[0])
        } else {
            truncate_bound(&request.key)
        };
        let range = KeyRange::new(key, truncate_bound(&request.range_end));
        if range.is_empty() {
            return None;
        }

        let filtered = |filter: FilterType| request.filters.contains(&(filter as i32));
        Some(Self {
            range: range.detached(),
            puts: !filtered(FilterType::Noput),
            deletes: !filtered(FilterType::Nodelete),
            prev_kv: request.prev_kv,
        })
    }

    fn wants(&self, put: bool) -> bool {
        if put { self.puts } else { self.deletes }
    }

    /// Returns whether the watcher receives `event`.
    pub fn matches(&self, event: &Event) -> bool {
        self.range.contains(key_of(event)) && self.wants(is_put(event))
    }

    /// Returns the matching events, with `prev_kv` only if requested.
    pub fn pick(&self, events: &[Event]) -> Vec<Event> {
        events
            .iter()
            .filter(|event| self.matches(event))
            .map(|event| self.present(event))
            .collect()
    }

    /// Returns `event` as the watcher receives it, with `prev_kv` only if that was requested.
    fn present(&self, event: &Event) -> Event {
        Event {
            r#type: event.r#type,
            kv: event.kv.clone(),
            prev_kv: if self.prev_kv && !is_create(event) {
                event.prev_kv.clone()
            } else {
                None
            },
        }
    }
}

fn key_of(event: &Event) -> &[u8] {
    event.kv.as_ref().map_or(&[], |kv| kv.key.as_ref())
}

fn is_put(event: &Event) -> bool {
    event.r#type == EventType::Put as i32
}

/// Returns whether an event creates its key. Such an event has no previous version, even if the
/// same transaction deleted the key first.
fn is_create(event: &Event) -> bool {
    let is_first_version = |kv: &crate::pb::mvccpb::KeyValue| kv.create_revision == kv.mod_revision;
    is_put(event) && event.kv.as_ref().is_some_and(is_first_version)
}

/// Watchers grouped by selector, so that an event is matched once per group. `M` is what the owner
/// keeps about the members of a group, such as their number.
#[derive(Debug)]
pub(super) struct Groups<M> {
    /// The groups of each key range. One range has several groups if their filters differ.
    index: IntervalIndex<Vec<GroupId>>,
    groups: HashMap<GroupId, Group<M>>,
    /// The ID of the newest group. IDs are not reused.
    last_id: GroupId,
}

pub(super) type GroupId = u64;

#[derive(Debug)]
struct Group<M> {
    selector: Selector,
    members: M,
}

/// What the groups that match a change need from it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Wanted {
    /// Whether any of them needs the previous version.
    pub prev_kv: bool,
}

impl<M> Default for Groups<M> {
    fn default() -> Self {
        Self {
            index: IntervalIndex::default(),
            groups: HashMap::new(),
            last_id: 0,
        }
    }
}

impl<M: Default> Groups<M> {
    /// Returns the members of the group for `selector`, creating an empty group if needed.
    pub fn members_of(&mut self, selector: &Selector) -> &mut M {
        let ids_of_range = self.index.entry(&selector.range);
        let groups = &self.groups;
        let existing_id = ids_of_range.iter().copied().find(|id| {
            groups
                .get(id)
                .is_some_and(|group| group.selector == *selector)
        });

        let id = existing_id.unwrap_or_else(|| {
            self.last_id += 1;
            ids_of_range.push(self.last_id);
            self.last_id
        });
        let group = self.groups.entry(id).or_insert_with(|| Group {
            selector: selector.clone(),
            members: M::default(),
        });
        &mut group.members
    }
}

impl<M> Groups<M> {
    /// Removes the group for `selector`.
    pub fn remove(&mut self, selector: &Selector) {
        let Some(ids_of_range) = self.index.get_mut(&selector.range) else {
            return;
        };

        let groups = &mut self.groups;
        ids_of_range.retain(|id| match groups.get(id) {
            Some(group) if group.selector != *selector => true,
            _ => {
                groups.remove(id);
                false
            }
        });
        if ids_of_range.is_empty() {
            self.index.remove(&selector.range);
        }
    }

    /// Returns each matching group with its events, in commit order.
    pub fn pick(&self, commit: &Commit) -> Vec<(GroupId, Vec<Event>)> {
        let mut picked = Vec::<(GroupId, Vec<Event>)>::new();
        let mut positions = HashMap::<GroupId, usize>::new();
        for event in &commit.events {
            let put = is_put(event);
            self.index.stab(key_of(event), |ids| {
                for id in ids {
                    let Some(group) = self.groups.get(id) else {
                        continue;
                    };
                    if group.selector.wants(put) {
                        let position = *positions.entry(*id).or_insert_with(|| {
                            picked.push((*id, Vec::new()));
                            picked.len() - 1
                        });
                        let (_, events) = &mut picked[position];
                        events.push(group.selector.present(event));
                    }
                }
            });
        }
        picked
    }

    /// Adds the groups whose ranges contain `key` to `matched`. Returns whether one of them is new.
    pub fn add_matching(&self, key: &[u8], matched: &mut HashSet<GroupId>) -> bool {
        let count_before = matched.len();
        self.index.stab(key, |ids| matched.extend(ids));
        matched.len() > count_before
    }

    /// Returns what the groups need from a change to `key`, or `None` if no group matches. The
    /// change is a put if `put` is set, and otherwise a deletion.
    pub fn wanted(&self, key: &[u8], put: bool) -> Option<Wanted> {
        let mut wanted = None::<Wanted>;
        self.index.stab(key, |ids| {
            for group in ids.iter().filter_map(|id| self.groups.get(id)) {
                if group.selector.wants(put) {
                    let prev_kv = wanted.is_some_and(|wanted| wanted.prev_kv);
                    wanted = Some(Wanted {
                        prev_kv: prev_kv || group.selector.prev_kv,
                    });
                }
            }
        });
        wanted
    }

    /// Returns the selector and members of a group returned by [`Groups::pick`].
    pub fn group(&self, id: GroupId) -> Option<(&Selector, &M)> {
        let group = self.groups.get(&id)?;
        Some((&group.selector, &group.members))
    }
}
