"""The seeded keys, values and history from which both members are restored."""

import json
import re
import string
import struct
import uuid
from collections.abc import Callable, Iterator, Sequence
from compression import zstd
from functools import cache
from pathlib import Path
from random import Random
from typing import Any

Fields = dict[str, Any]
ROOT = Path(__file__).resolve().parents[2]
USUAL_KEYS = 2500
KEY_COUNTS = [USUAL_KEYS, 10 * USUAL_KEYS]
SEED = 1
VALUE_BYTES_MAX = 256 << 10
# The last write of the history, by which a watcher sees that it has caught up.
LAST_KEY = b"/app/last-write"
UID = re.compile(rb"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
# The share of each prefix in the keys, in percent.
PREFIXES = {
    "/registry/leases/": 3,
    "/registry/minions/": 1,
    "/registry/pods/": 6,
    "/registry/events/": 15,
    "/app/config/": 30,
    "/app/flags/": 25,
    "/app/sessions/": 12,
    "/app/blobs/": 8,
}
LEASED = (b"/registry/events/", b"/app/sessions/")


@cache
def kubernetes_samples() -> dict[str, list[bytes]]:
    """Returns the objects of `kvtool bench` by their prefix."""
    prefixes = [prefix for prefix in PREFIXES if prefix.startswith("/registry/")]
    samples: dict[str, list[bytes]] = {prefix: [] for prefix in prefixes}
    with zstd.open(ROOT / "src/bench/samples.zst") as file:
        while header := file.read(5):
            resource, length = struct.unpack(">BI", header)
            samples[prefixes[resource]].append(file.read(length))
    return samples


class Data:
    """Two instances with the same arguments return the same sequence of inputs."""

    def __init__(self, count: int, seed: int) -> None:
        self.count = count
        self.random = Random(seed)
        self.words = [
            "".join(self.random.choices(string.ascii_lowercase, k=2 + number % 9))
            for number in range(3000)
        ]
        prefixes = self.random.choices(list(PREFIXES), list(PREFIXES.values()), k=count)
        self.keys = [self.new_key(prefix) for prefix in prefixes]
        self.application_keys = [key for key in self.keys if key.startswith(b"/app/")]
        self.leases = range(1, self.scaled(250) + 1)

    def scaled(self, usual: int) -> int:
        """Returns an amount that grows with the data."""
        return max(1, usual * self.count // USUAL_KEYS)

    def popular[T](self, items: Sequence[T]) -> T:
        """Chooses an item, and prefers the first ones."""
        return items[int(len(items) * self.random.random() ** 4)]

    def name(self) -> str:
        return f"{self.random.choice(self.words)}-{self.random.getrandbits(40):x}"

    def new_key(self, prefix: str = "/new/") -> bytes:
        directory = self.popular(self.words[:200]) + "/"
        depth = 1 if prefix.startswith("/registry/") else self.random.randint(1, 3)
        return f"{prefix}{directory * depth}{self.name()}".encode()

    def key(self) -> bytes:
        return self.random.choice(self.application_keys)

    def length(self, median: int) -> int:
        length = round(median * self.random.lognormvariate(0, 1.1))
        return min(length + 1, VALUE_BYTES_MAX)

    def text(self, length: int) -> bytes:
        words = self.random.choices(self.words, k=length // 7 + 1)
        return " ".join(words).encode()

    def document(self, median: int = 400) -> bytes:
        names = self.random.choices(self.words, k=self.length(median) // 30 + 1)
        return json.dumps({name: self.name() for name in names}).encode()

    def value(self, key: bytes) -> bytes:
        prefix = b"/".join(key.split(b"/")[:3]).decode() + "/"
        if samples := kubernetes_samples().get(prefix):
            uid = str(uuid.UUID(int=self.random.getrandbits(128)))
            return UID.sub(uid.encode(), self.random.choice(samples), count=1)
        makers: dict[str, Callable[[], bytes]] = {
            "/app/flags/": lambda: self.text(0),
            "/app/sessions/": lambda: self.text(self.length(150)),
            "/app/blobs/": lambda: self.random.randbytes(self.length(2000)),
        }
        return makers.get(prefix, self.document)()

    def put(self, key: bytes) -> Fields:
        lease = self.popular(self.leases) if key.startswith(LEASED) else 0
        return {"request_put": {"key": key, "value": self.value(key), "lease": lease}}

    def history(self) -> Iterator[list[Fields]]:
        """Yields transactions that create the keys, update some, and delete others."""
        deleted = [self.new_key("/app/config/") for _ in range(self.count // 10)]
        updated = [self.popular(self.keys) for _ in range(self.count // 2)]
        written = self.keys + deleted + updated
        self.random.shuffle(written)
        while written:
            batch = written[-self.random.choice((1, 1, 2, 8, 100)) :]
            del written[-len(batch) :]
            yield [self.put(key) for key in dict.fromkeys(batch)]
        while deleted:
            yield [{"request_delete_range": {"key": key}} for key in deleted[-20:]]
            del deleted[-20:]
        yield [self.put(LAST_KEY)]


def under(prefix: str) -> Fields:
    """Returns the range of the keys below a prefix that ends with a slash."""
    return {"key": prefix.encode(), "range_end": f"{prefix[:-1]}0".encode()}
