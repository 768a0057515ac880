"""The commands. kvtool's run against kvtool, and their peers against etcd."""

import re

from .case import (
    ADD_LEARNER,
    AUTH,
    FILES,
    JOIN,
    LEAD_WITH_A,
    MEMBER,
    ROOT_USER,
    SERVICE,
    SPREAD_SERVICE,
    STOPPED,
    TWO_MEMBERS,
    Case,
    Work,
)
from .data import LAST_KEY
from .protocols import Response
from .side import Side, server

CASES: list[Case] = []
# The peer of a command that etcd's tools lack is the same command against etcd.
ON_ETCD = "on etcd"
QUICK = 3


def script(text: str, setup: str, before: str = "", until: bytes | None = None) -> Work:
    """In `before` and `text`, `$NEW` is a name that has not been used yet."""

    def prepare(side: Side) -> Response:
        side.environment["NEW"] = side.data.name()
        side.run(before)
        return side.output(text)

    # The label names the programs with their subcommands.
    programs = re.findall(
        r"\b(?:kvtool|etcdctl|etcdutl)(?: [a-z][a-z-]+){1,2}(?!\S)|\betcd(?= -)", text
    )
    return Work(", ".join(dict.fromkeys(programs)), setup, prepare, until)


def command(
    name: str,
    ours: str,
    peer: str | None,
    times: int = 1,
    *,
    setup: str = MEMBER,
    before: str = "",
    until: bytes | None = None,
    spoils: bool = False,
) -> None:
    work = script(ours, setup, before, until)
    theirs = script(peer, setup, before, until) if peer else None
    if peer == ON_ETCD:
        theirs = work
    CASES.append(Case(f"command/{name}", work, theirs, times, spoils))


def etcdctl(
    name: str,
    arguments: str,
    times: int = QUICK,
    *,
    setup: str = MEMBER,
    before: str = "",
    until: bytes | None = None,
    spoils: bool = False,
) -> None:
    """Adds a command that takes the same arguments in etcdctl."""
    command(
        name,
        f"kvtool {arguments}",
        f"etcdctl {arguments}",
        times,
        setup=setup,
        before=before,
        until=until,
        spoils=spoils,
    )


def shard(arguments: str, before: str = "", spoils: bool = False) -> None:
    command(
        f"shard-{arguments.split()[0]}",
        f"kvtool shard {arguments}",
        None,
        setup=SERVICE,
        before=before,
        spoils=spoils,
    )


def on_service(
    name: str,
    ours: str,
    peer: str,
    times: int = 1,
    *,
    before: str = "",
    until: bytes | None = None,
    spoils: bool = False,
) -> None:
    """Adds a command at the master of a sharded service. Its peer runs on one etcd."""
    work = script(ours, SPREAD_SERVICE, before, until)
    theirs = script(ours if peer == ON_ETCD else peer, MEMBER, before, until)
    CASES.append(Case(f"command/service-{name}", work, theirs, times, spoils))


def instance(
    arguments: str,
    before: str = "kvtool instance create $NEW --control-url unix://control",
) -> None:
    line = f"kvtool instance {arguments} --control-url unix://control"
    command(
        f"instance-{arguments.split()[0]}", line, None, setup=TENANTS, before=before
    )


LIST = "etcdctl get / --prefix -w json"
HASH = "etcdutl hashkv copy.db"
COPY = "cp ../data.db copy.db"
DUMP = "kvtool dump --prefix /app/config/ >config.jsonl"
REVISION = "kvtool status -o json | jq '.[0].revision' >revision"
DUMP_APP = "kvtool dump --prefix /app/ >app.jsonl"
KEEP_WRITING = "sh -c 'while kvtool put /app/tick tock; do sleep 0.01; done' &"
COMPACT = "etcdctl compaction $(<revision) --physical"
PUT = "etcdctl put /new/$NEW value"
TXN = r"""printf 'mod("%s") = "0"\n\nput %s value\n\n\n' $NEW $NEW >txn.txt"""
USER = "etcdctl user add $NEW --no-password"
ROLE = "etcdctl role add $NEW"
GRANT = "etcdctl role grant-permission $NEW read /app/"
# The keys are copied in order, so the watch waits for the last one.
MIRROR = """
    etcdctl make-mirror $HOST:2479 --prefix /app/blobs/ &
    ETCDCTL_ENDPOINTS=$HOST:2479 KVTOOL_ENDPOINTS=$HOST:2479 etcdctl watch /app/blobs/~ --rev 1
"""
START_BACKUP = """
    kvtool backup run archive --interval 50ms &
    until kvtool backup restore archive none.db --dry-run; do sleep 0.1; done
"""
ARCHIVE = f"""
    {MEMBER}
    {START_BACKUP}
    {DUMP}
    kvtool load config.jsonl --rewrite-prefix /app/=/copy/
    {REVISION}
    until kvtool backup restore archive none.db --dry-run --to-revision $(<revision); do sleep 0.1; done
"""
STOPPED_WITH_LEARNER = f"{MEMBER}{ADD_LEARNER} stop"
START_STANDBY = """
    kvtool serve --data-dir standby --listen-client-urls http://$HOST:2479 --follow http://$HOST:2379 &
    until kvtool promote --endpoints $HOST:2479 --dry-run --skip-hash-check; do sleep 0.1; done
"""
TENANTS = """
    openssl req -x509 -newkey ed25519 -nodes -subj /CN=survey -keyout key.pem -out cert.pem
    kvtool serve --data-dir a --instance-from client-cert --cert-file cert.pem --key-file key.pem --trusted-ca-file cert.pem --listen-client-urls https://$HOST:2379 --listen-metrics-urls http://$HOST:2378 --listen-control-urls unix://control &
    ready 2378
"""

# One line for each case.
# fmt: off
command("completions", "kvtool completions bash", "etcdctl completion bash", QUICK, setup=FILES)
command("snapshot-status", "kvtool snapshot status ../data.db", "etcdutl snapshot status ../data.db", setup=FILES)
command("snapshot-restore", "kvtool snapshot restore ../data.db --data-dir $NEW", "etcdutl snapshot restore ../data.db --data-dir $NEW", setup=FILES)
command("check-snapshot", "kvtool check --snapshot copy.db", "etcdutl snapshot status copy.db", setup=FILES, before=COPY)
command("dump-snapshot", "kvtool dump --snapshot copy.db", HASH, setup=FILES, before=COPY)
command("inspect-snapshot", "kvtool inspect-keyspace --snapshot copy.db --kubernetes", HASH, setup=FILES, before=COPY)
command("doctor-snapshot", "kvtool doctor --snapshot copy.db || [ $? = 1 ]", HASH, setup=FILES, before=COPY)
command("diff-snapshots", "kvtool diff ../data.db copy.db", None, setup=FILES, before=COPY)
command("check-directory", "kvtool check --data-dir a", ON_ETCD, setup=STOPPED)
command("dump-directory", "kvtool dump --data-dir a", ON_ETCD, setup=STOPPED)
command("serve", f"{server('a')}\n ready 2379", ON_ETCD, setup=STOPPED, spoils=True)
command("force-new-cluster", f"kvtool force-new-cluster --data-dir a\n {server('a')}\n ready 2379", f"{server('a', flags='--force-new-cluster')}\n ready 2379", setup=STOPPED_WITH_LEARNER, spoils=True)
command("serve-etcd-directory", f"{server('a')}\n ready 2379", ON_ETCD, setup="cp -r ../../etcd/restored a", spoils=True)

command("status", "kvtool status", "etcdctl endpoint status", QUICK)
command("status-check", "kvtool status --check", "etcdctl endpoint health", QUICK)
command("top", "kvtool top --once --interval 100ms", ON_ETCD)
command("doctor", "kvtool doctor --interval 100ms || [ $? = 1 ]", ON_ETCD)
command("check", "kvtool check", ON_ETCD)
command("inspect-keyspace", "kvtool inspect-keyspace", LIST)
command("inspect-history", "kvtool inspect-keyspace --versions", ON_ETCD)
etcdctl("get", "get /app/last-write")
etcdctl("get-prefix", "get /app/ --prefix", 1)
etcdctl("get-json", "get /app/ --prefix -w json", 1)
etcdctl("get-keys", "get / --prefix --keys-only", 1)
command("get-count", "kvtool get / --prefix --count-only", "etcdctl get / --prefix --count-only -w fields", QUICK)
etcdctl("watch", "watch /app/ --prefix --rev 1", 1, until=LAST_KEY)
command("dump", "kvtool dump", LIST)
command("dump-yaml", "kvtool dump --prefix /app/ -o yaml", "etcdctl get /app/ --prefix -w json")
command("dump-decoded", "kvtool dump --prefix /registry/ --decode kubernetes", None)
command("dump-history", "kvtool dump --history", ON_ETCD)
command("diff", "kvtool diff ../data.db || [ $? = 1 ]", LIST)
command("diff-revisions", "kvtool diff @10 || [ $? = 1 ]", ON_ETCD)
etcdctl("snapshot-save", "snapshot save $NEW.db", 1)
command("snapshot-save-gzip", "kvtool snapshot save $NEW.db.gz", "etcdctl snapshot save $NEW.db && gzip $NEW.db")
command("migrate", "kvtool migrate --data-dir $NEW", "etcdctl snapshot save $NEW.db && etcdutl snapshot restore $NEW.db --data-dir $NEW")
etcdctl("alarm-list", "alarm list")
etcdctl("alarm-disarm", "alarm disarm")
etcdctl("member-list", "member list")
etcdctl("version", "version")
etcdctl("endpoint-health", "endpoint health")
etcdctl("endpoint-status", "endpoint status")
etcdctl("endpoint-hashkv", "endpoint hashkv", 1)
etcdctl("downgrade-validate", "downgrade validate 3.6")
command("history", "kvtool history /app/last-write", ON_ETCD)
etcdctl("lease-list", "lease list -w simple", 1)
command("lease-list-with-keys", "kvtool lease list", ON_ETCD)
etcdctl("lease-timetolive", "lease timetolive 1 --keys")
etcdctl("lease-keep-alive", "lease keep-alive 1 --once")
etcdctl("auth-status", "auth status")
command("auth-permissions", "kvtool auth permissions", ON_ETCD)
etcdctl("user-list", "user list")
etcdctl("user-get", "user get app")
etcdctl("role-list", "role list")
etcdctl("role-get", "role get app")
command("enable-compression", "kvtool enable-compression --yes", None)
command("compact-dry-run", "kvtool compact --keep-last 1 --dry-run", ON_ETCD)
etcdctl("put", "put /new/$NEW value")
command("put-with-ttl", "kvtool put /new/$NEW value --ttl 1h", "etcdctl put /new/$NEW value --lease $(etcdctl lease grant 3600 | cut -d' ' -f2)", QUICK)
etcdctl("del", "del /new/$NEW", before=PUT)
etcdctl("txn", "txn <txn.txt", before=TXN)
etcdctl("lock", "lock $NEW -- true")
etcdctl("elect", "elect $NEW proposal", until=b"proposal")
etcdctl("lease-grant", "lease grant 3600")
etcdctl("lease-revoke", "lease revoke $(<id)", before="etcdctl lease grant 3600 | cut -d' ' -f2 >id")
etcdctl("user-add", "user add $NEW:password", 1)
etcdctl("user-passwd", "user passwd $NEW --interactive=false <<<password", 1, before=USER)
etcdctl("user-grant-role", "user grant-role $NEW app", before=USER)
etcdctl("user-revoke-role", "user revoke-role $NEW app", before=f"{USER} && etcdctl user grant-role $NEW app")
etcdctl("user-delete", "user delete $NEW", before=USER)
etcdctl("role-add", "role add $NEW")
etcdctl("role-grant-permission", "role grant-permission $NEW read /app/", before=ROLE)
etcdctl("role-revoke-permission", "role revoke-permission $NEW /app/", before=f"{ROLE} && {GRANT}")
etcdctl("role-delete", "role delete $NEW", before=ROLE)
command("user-ensure", "kvtool user ensure $NEW --prefix /app/ <<<password", f"etcdctl user add $NEW:password && {ROLE} && {GRANT} && etcdctl user grant-role $NEW $NEW")
command("revert", "kvtool revert /new/$NEW --rev $(<revision) --if-revision $(($(<revision) + 1))", ON_ETCD, before=f"{PUT}\n {REVISION}\n {PUT}2")
command("undelete", "kvtool undelete /new/$NEW", ON_ETCD, before=f"{PUT} && etcdctl del /new/$NEW")
command("bench-put", "kvtool bench put --total 2000 --ignore-quota", ON_ETCD)
command("load-unchanged", "kvtool load config.jsonl", ON_ETCD, before=DUMP)
command("load", "kvtool load config.jsonl --rewrite-prefix /app/=/copy/", ON_ETCD, before=DUMP)
command("load-sync", "kvtool load config.jsonl --rewrite-prefix /app/=/sync/ --sync /sync/ --yes", ON_ETCD, before=f"{DUMP}\n kvtool load config.jsonl --rewrite-prefix /app/=/sync/ && sed -i '2~10s/\"key\":\"[^\"]*/&2/' config.jsonl")
command("load-move", "kvtool load blobs.jsonl --rewrite-prefix /app/blobs/=/moved/ --move", ON_ETCD, before="kvtool dump --prefix /app/blobs/ >blobs.jsonl", spoils=True)
command("del-prefix", "kvtool del /app/ --prefix", "etcdctl del /app/ --prefix", spoils=True)
command("compact", "kvtool compact --revision $(<revision)", COMPACT, before=REVISION, spoils=True)
command("defrag", "kvtool defrag --min-gain 0", "etcdctl defrag", before=f"{REVISION}\n {COMPACT}", spoils=True)
etcdctl("member-update", "member update $(<id) --peer-urls http://$HOST:2580", 1, setup=MEMBER + ADD_LEARNER)
etcdctl("member-remove", "member remove $(<id)", 1, setup=MEMBER + ADD_LEARNER, spoils=True)
command("member-join", JOIN.replace("etcdctl", "kvtool"), JOIN, spoils=True)
command("move-leader", "kvtool move-leader $(<id)", "etcdctl move-leader $(<id)", QUICK, setup=TWO_MEMBERS, before=LEAD_WITH_A)
etcdctl("get-as-user", f"get /app/last-write {ROOT_USER}", setup=AUTH)
etcdctl("auth-disable", f"auth disable {ROOT_USER}", 1, setup=AUTH, spoils=True)
etcdctl("auth-enable", f"auth enable {ROOT_USER}", 1, spoils=True)
command("make-mirror", MIRROR.replace("etcdctl", "kvtool"), MIRROR, before=f"etcdctl put /app/blobs/~ last\n {server('b', 2479)}\n ready 2479", until=b"last", spoils=True)

command("backup-run", START_BACKUP, ON_ETCD, spoils=True)
command("backup-list", "kvtool backup list archive", None, setup=ARCHIVE)
command("backup-verify", "kvtool backup verify archive", None, setup=ARCHIVE)
command("backup-restore", "kvtool backup restore archive $NEW.db", None, setup=ARCHIVE)
command("backup-prune", "kvtool backup prune archive --keep 1s", None, setup=ARCHIVE)
command("serve-standby", START_STANDBY, ON_ETCD, spoils=True)
command("resync", "kvtool resync --endpoints $HOST:2479 --yes", ON_ETCD, setup=MEMBER + START_STANDBY)
command("promote", "kvtool promote --endpoints $HOST:2479", ON_ETCD, setup=MEMBER + START_STANDBY, spoils=True)

instance("create $NEW", before="")
instance("list")
instance("quota $NEW --size 1GiB")
instance("suspend $NEW")
instance("resume $NEW")
instance("restore $NEW --snapshot ../data.db")
instance("delete $NEW --yes", before="kvtool instance restore $NEW --snapshot ../data.db --control-url unix://control")

on_service("get", "kvtool get /app/last-write", "etcdctl get /app/last-write", QUICK)
on_service("get-prefix", "kvtool get /app/ --prefix", "etcdctl get /app/ --prefix")
on_service("get-keys", "kvtool get /app/ --prefix --keys-only", "etcdctl get /app/ --prefix --keys-only")
on_service("get-count", "kvtool get /app/ --prefix --count-only", "etcdctl get /app/ --prefix --count-only -w fields", QUICK)
on_service("diff", "kvtool diff app.jsonl --prefix /app/", ON_ETCD, before=DUMP_APP)
on_service("check-snapshot", "kvtool check $NEW", ON_ETCD, before="kvtool snapshot save $NEW")
on_service("diff-snapshot", "kvtool diff $NEW --prefix /app/", ON_ETCD, before="kvtool snapshot save $NEW")
on_service("load-unchanged", "kvtool load app.jsonl", ON_ETCD, before=DUMP_APP)
on_service("put", "kvtool put /new/$NEW value", PUT, QUICK)
on_service("del", "kvtool del /new/$NEW", "etcdctl del /new/$NEW", QUICK, before="kvtool put /new/$NEW value")
on_service("load", "kvtool load app.jsonl --no-leases", ON_ETCD, before=f"{DUMP_APP}\n kvtool del /app/ --prefix")
on_service("del-prefix", "kvtool del /app/ --prefix", "etcdctl del /app/ --prefix", spoils=True)
on_service("watch", "kvtool watch /app/ --prefix", "etcdctl watch /app/ --prefix", before=KEEP_WRITING, until=b"tock", spoils=True)

shard("list")
shard("put $NEW value")
shard("get /app/last-write")
shard("append $NEW value")
shard("remove $NEW", before="kvtool shard put $NEW value")
shard("resume")
shard("snapshot 1 $NEW")
shard("restore $NEW", before="kvtool shard snapshot 1 $NEW\n kvtool del /app/config/ --prefix")
shard("move 1 b")
shard("split /app/flags/")
shard("merge 1", before="kvtool shard split /app/config/")
shard("add-partition /one/ /one0")
shard("remove-partition 100", before="kvtool shard add-partition /two/ /two0 --id 100")
shard("balance --split")
shard("leave b", before="kvtool shard balance --split")
shard("join b $HOST:2479")
shard("rebuild $HOST:2379 $HOST:2479 --endpoints $HOST:2579", before=f"{server('master', 2579)}\n ready 2579", spoils=True)
# fmt: on
