"""What a case consists of, and the setups on which cases run."""

from collections.abc import Callable
from dataclasses import dataclass

from .protocols import Response
from .side import PASSWORD, Side, server

FILES = ""
STOPPED = "cp -r ../restored a"
MEMBER = f"""
    {STOPPED}
    sync -f .
    {server("a")}
    ready 2379
"""
AUTH = f"{MEMBER}\n etcdctl auth enable"
ROOT_USER = f"--user root:{PASSWORD}"
ADD_LEARNER = """
    etcdctl member add b --learner --peer-urls http://$HOST:2480
    etcdctl member list | grep :2480 | grep -oE '[0-9a-f]{12,16}' >id
"""
CLUSTER = "a=http://$HOST:2380,b=http://$HOST:2480"
JOIN = f"""
    {ADD_LEARNER}
    {server("b", 2479, f"--initial-cluster {CLUSTER} --initial-cluster-state existing")}
    until etcdctl member promote $(<id); do sleep 0.1; done
"""
TWO_MEMBERS = f"{MEMBER}{JOIN} ready 2479"
LEAD_WITH_A = """
    etcdctl member list | awk -F, '$3 == " a" {print $1}' >first
    ETCDCTL_ENDPOINTS=$HOST:2379,$HOST:2479 etcdctl move-leader $(<first)
"""
# The restored member is the master and the group `a`. The group `b` is empty.
SERVICE = f"""
    {MEMBER}
    kvtool dump --prefix /app/ >keys.jsonl
    {server("b", 2479)}
    kvtool shard join a $HOST:2379
    kvtool shard serve --listen-url http://$HOST:2390 &
    kvtool load keys.jsonl --no-leases
    ready 2479
    kvtool shard join b $HOST:2479
    ready 2390
"""
# About half of the keys are in the group `b`.
SPREAD_SERVICE = f"""
    {SERVICE}
    kvtool shard add-partition /app/flags/ --id 100
    kvtool shard move 100 b
"""


@dataclass(frozen=True)
class Work:
    """`prepare` is not timed. The reading of its response is, up to the text `until`."""

    label: str
    setup: str
    prepare: Callable[[Side], Response]
    until: bytes | None = None


@dataclass(frozen=True)
class Case:
    """After a case that `spoils` its setup, the next one gets new servers and files."""

    name: str
    ours: Work
    peer: Work | None
    times: int
    spoils: bool = False
