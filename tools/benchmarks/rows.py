"""The rows of the tables, and where the raw results have their figures."""

from collections.abc import Callable
from dataclasses import dataclass, replace


def number(value: float) -> str:
    """Rounds to two significant digits, but keeps all digits before the point."""
    decimals = 0 if abs(value) >= 9.95 else 1 if abs(value) >= 0.995 else 2
    return f"{value:,.{decimals}f}"


def rate(per_second: float) -> str:
    return f"{per_second:,.0f}/s"


def millis(milliseconds: float) -> str:
    return f"{number(milliseconds)} ms"


def micros(microseconds: float) -> str:
    return millis(microseconds / 1000)


def size(count: float) -> str:
    for unit, shift in ("GiB", 30), ("MiB", 20), ("KiB", 10):
        if count >= 1 << shift:
            return f"{number(count / (1 << shift))} {unit}"
    return f"{count:,.0f} B"


@dataclass(frozen=True)
class Row:
    """`path` is a workload, followed by the keys that lead to a figure in its result."""

    title: str
    path: str
    unit: Callable[[float], str]
    store: str = "kvtool"

    @property
    def workload(self) -> str:
        return self.path.split(".")[0]

    def named(self, title: str) -> Row:
        return replace(self, title=title)

    def on_foundationdb(self) -> Row:
        return replace(self, store="fdb")


def latency(title: str, kind: str, rank: str, workload: str = "kubernetes") -> Row:
    path = f"{workload}.kinds.{kind}.latency.{rank}_us"
    return Row(f"{rank.upper()} of {title}", path, micros)


def large_rate(title: str, row: str) -> Row:
    return Row(title, f"large.large-{row}.sides.0.operations_per_second.median", rate)


def cost(title: str, thing: str) -> Row:
    return Row(title, f"memory.costs.{thing}.bytes_each", size)


UPDATE_P50 = latency("a pod's update", "pod-update", "p50")
UPDATE_P99 = latency("a pod's update", "pod-update", "p99")
CPU = Row(
    "CPU time of all members for a request", "kubernetes.cpu_ms_per_request", millis
)
DISK = Row(
    "Disk space of all members, with their logs", "kubernetes.storage.disk_bytes", size
)
FREQUENT_LIST = Row("List after a pause of 20 ms", "api-server.frequent.p50", millis)
RARE_LIST = Row("List after a pause of 250 ms", "api-server.rare.p50", millis)
POD_WRITES = Row("Updates of pods", "pods.write.operations_per_second", rate)
POD_PAGE = Row("P50 of a cached page of 500 pods", "pods.read.latency.p50_us", micros)
PUTS = Row("Puts of 256 bytes", "small.write.operations_per_second", rate)
GETS = Row("Gets of 256 bytes", "small.read.operations_per_second", rate)
SINGLE_PUT = Row("P50 of one client's puts", "one-client.put_p50_us", micros)
RAW_COMMIT = Row("P50 of a raw commit", "one-client.raw_commit_p50_us", micros, "fdb")
LARGE_FILL = large_rate("Puts of new keys with 4 KiB", "fill")
LARGE_GETS = large_rate("Gets of 4 KiB", "get")
LARGE_WRITES = large_rate("Updates of 4 KiB", "steady")
ANONYMOUS = Row(
    "Anonymous memory after updates of 4 KiB",
    "large.large-steady.storage.0.anonymous_bytes",
    size,
)
IDLE = Row("Memory of an idle server", "memory.idle_bytes", size)

TABLES = {
    "kubernetes": [
        UPDATE_P50,
        UPDATE_P99,
        latency("the time from a write to its event", "watch", "p99"),
        CPU,
        DISK,
        Row(
            "Peak resident memory of all members",
            "kubernetes.process.peak_resident_bytes",
            size,
        ),
        Row(
            "Anonymous memory of all members at the end",
            "kubernetes.storage.anonymous_bytes",
            size,
        ),
        Row(
            "Bytes that the disk received for each byte put",
            "kubernetes.storage.device_written_per_value_byte",
            number,
        ),
    ],
    "api-server": [
        FREQUENT_LIST,
        RARE_LIST,
        Row(
            "List after a pause of 20 ms, without the puts",
            "api-server.idle.p50",
            millis,
        ),
        Row("Get after a pause of 20 ms", "api-server.get.p50", millis),
    ],
    "saturated": [
        POD_WRITES,
        Row("P99 of those updates", "pods.write.latency.p99_us", micros),
        POD_PAGE,
        PUTS,
        GETS,
        LARGE_FILL,
        LARGE_GETS,
        LARGE_WRITES,
        ANONYMOUS,
    ],
    "foundationdb": [
        row.on_foundationdb() for row in (POD_WRITES, POD_PAGE, PUTS, GETS, SINGLE_PUT)
    ],
    "memory": [
        IDLE,
        cost("A connection, after one request", "connection"),
        cost("A watch stream with one watcher", "stream"),
        cost("A watcher of a key of its own", "watcher-own-key"),
        cost("A watcher of a shared prefix", "watcher-prefix"),
    ],
    "tenants": [
        latency("a pod's update", "pod-update", "p50", "tenants"),
        Row("Millicores for each tenant", "tenants.millicores", number),
        Row(
            "Resident memory, counting shared pages once", "tenants.memory_bytes", size
        ),
    ],
}
HEADLINES = {
    "Three members, five minutes of Kubernetes traffic": [UPDATE_P50, CPU],
    "One member": [POD_WRITES.named("Updates of pods, 64 clients"), IDLE, ANONYMOUS],
}
