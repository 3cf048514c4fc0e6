"""Replicas that lack data, keys that vanish during a repair, and split brain."""

import re
import signal

from servers import find_port

from .lab import NEVER, case, list_conditions
from .node_cases import wait_for_sync
from .nodes import TAG, Proxy, raw, until
from .slot_cases import make_client, repeating

MANUAL = "cluster-replica-no-failover yes", "cluster-allow-replica-migration no"
# Short waits for a replica that will not recover.
IMPATIENT = "--max-wait", "2s"


def disconnect(replica):
    replica("CONFIG", "SET", "masterauth", "wrong")
    replica("CLIENT", "KILL", "TYPE", "master")


def kill_before_sync(lab, master, replica):
    """The replica changes to `master`, and keeps the keys and the offset of its former shard."""
    master("CONFIG", "SET", "repl-diskless-sync", "yes")
    master("CONFIG", "SET", "repl-diskless-sync-delay", 60)
    replica("CLUSTER", "REPLICATE", master.id)
    lab.fail(master)


@case("dead-master-with-foreign-replica")
def foreign_replica(lab):
    a, b, _, own, moved = lab.cluster(*MANUAL, replicas=(0, 1))
    lab.fill(100, 200)
    lab.fill(8000, 2000)
    wait_for_sync(a, own)
    wait_for_sync(b, moved)
    kill_before_sync(lab, a, moved)
    lab.expect_refusal("not-flagged")


@case("replicas-with-two-histories")
def two_histories(lab):
    """The master restarts empty. One replica follows it, and the other has the former keys."""
    a, _, _, old, new = lab.cluster(*MANUAL, replicas=(0, 0))
    wait_for_sync(a, old)
    disconnect(old)
    a.kill()
    a.start("--dbfilename", "empty.rdb")
    until(lambda: not lab.find_topology_problem() and new.count_keys() == 0)
    lab.fill(100, 50)
    wait_for_sync(a, new)
    lab.half(101)
    lab.expect_refusal("in-sync")


@case("only-copy-on-a-disconnected-replica", core=True)
def only_copy_on_replica(lab):
    """The master restarts empty, so the replica deletes the keys as soon as it reconnects."""
    a, _, _, replica = lab.cluster(*MANUAL, replicas=(0,))
    lab.fill(100, 200)
    wait_for_sync(a, replica)
    disconnect(replica)
    a.kill()
    a.start("--dbfilename", "empty.rdb")
    until(lambda: not lab.find_topology_problem())
    assert lab.expect_refusal("in-sync")["status"] == "failed"


@case("only-copy-of-moved-keys-on-a-replica")
def only_copy_of_moved_keys(lab):
    """The target restarts from a snapshot that precedes the migration."""
    _, b, _, replica = lab.cluster(*MANUAL, replicas=(1,))
    wait_for_sync(b, replica)
    b("SAVE")
    lab.half(moved=20)
    wait_for_sync(b, replica)
    disconnect(replica)
    b("CLUSTER", "SAVECONFIG")
    b.kill()
    b.start()
    until(lambda: lab.find_topology_problem() == "open slots")
    lab.expect_refusal("in-sync")


@case("replica-stops-applying-writes")
def replica_stops_applying(lab):
    _, b, _, replica = lab.cluster(replicas=(1,))
    wait_for_sync(b, replica)
    replica("CLIENT", "PAUSE", 600000, "WRITE")
    lab.fill(8000, 200)
    assert lab.diagnose()["exit"] == 1 and "has applied no write" in lab.output
    replica("CLIENT", "UNPAUSE")
    wait_for_sync(b, replica)
    assert lab.diagnose()["exit"] == 0


@case("promotion-would-delete-moved-keys", redis=NEVER, valkey=(8, 0))
def missed_importing_state(lab):
    """docs/findings.md, finding 11."""
    _, b, _, replica = lab.cluster(*MANUAL, replicas=(1,))
    wait_for_sync(b, replica)
    disconnect(replica)
    until(lambda: b"connected_slaves:0" in b("INFO"))
    lab.half()
    replica("CONFIG", "SET", "masterauth", "")
    wait_for_sync(b, replica)
    lab.fail(b)
    lab.expect_refusal("not-flagged")


@case("target-replica-disconnected", core=True)
def target_replica_disconnected(lab):
    _, b, _, replica = lab.cluster(replicas=(1,))
    lab.half(moved=0)
    disconnect(replica)
    lab.expect_refusal("in-sync")
    replica("CONFIG", "SET", "masterauth", "")
    lab.repair()
    assert replica.count_keys() == b.count_keys()


@case("target-replica-down")
def target_replica_down(lab):
    replica = lab.cluster(replicas=(1,))[3]
    lab.half(moved=0)
    lab.fail(replica)
    lab.expect_refusal("not-flagged")


@case("target-replica-fails-at-the-prompt", disconnect)
@case("target-replica-hangs-at-the-prompt", lambda node: node.process.send_signal(signal.SIGSTOP))
def replica_fails_at_prompt(lab, change):
    _, b, _, replica = lab.cluster(replicas=(1,))
    lab.half(moved=0)
    lab.flags = [*IMPATIENT, "--timeout", "2s"]
    assert lab.attempt_after(lambda: change(replica))["exit"] == 1 and b.count_keys() == 5


@case("target-replica-rejects-keys")
def replica_rejects_keys(lab):
    """It has the same version and stays connected. Only the first key may reach the target."""
    _, b, _, replica = lab.cluster(replicas=(1,))
    replica.kill()
    replica.start("--rename-command", "RESTORE-ASKING", "OTHER")
    wait_for_sync(b, replica)
    lab.half(moved=0)
    assert "has rejected" in lab.attempt()["reason"] and b.count_keys() == 6
    lab.expect_refusal("in-sync")


@case("replica-lacks-keys", False, core=True)
@case("replica-lacks-keys-under-writes", True)
def replica_lacks_keys(lab, writes):
    a, _, _, replica = lab.cluster("replica-read-only no", replicas=(0,))
    keys, send = lab.fill(100, 200), make_client(lab)
    wait_for_sync(a, replica)
    with repeating(lambda: writes and send("INCR", keys[0]), 0.002):
        assert lab.diagnose()["exit"] == 0
        replica("FLUSHALL")
        assert list_conditions(lab.diagnose()) == ["in-sync"]


@case("replica-with-slots")
def replica_with_slots(lab):
    """A former master keeps its config epoch, so it ignores the claim of an owner with a lower."""
    _, b, _, replica = lab.cluster(replicas=(1,))
    wait_for_sync(b, replica)
    replica("CLUSTER", "FAILOVER")
    wait_for_sync(replica, b)
    until(lambda: not lab.find_topology_problem())
    b.many([("CLUSTER", "DELSLOTS", *range(100)), ("CLUSTER", "ADDSLOTS", *range(100))])
    lab.expect_refusal("in-sync")


@case("too-few-replicas-to-write")
def too_few_replicas(lab):
    a, _, _, replica = lab.cluster(replicas=(0,))
    wait_for_sync(a, replica)
    a("CONFIG", "SET", "min-replicas-to-write", 1)
    until(lambda: lab.diagnose()["exit"] == 0)
    a("CONFIG", "SET", "min-replicas-to-write", 2)
    assert lab.diagnose()["exit"] == 3 and "min-replicas-to-write (1 of 2)" in lab.output


@case("flush-during-repair", "keys-lost", ["FLUSHALL"], core=True)
@case("flush-in-a-script", "keys-lost", ["EVAL", "redis.call('flushdb')", 0])
@case("flush-without-statistics", "unverified", ["FLUSHALL"], ["CONFIG", "RESETSTAT"])
def flush(lab, outcome, *commands):
    _, b, _ = lab.cluster()
    lab.half(count=60)
    child = lab.start_on_cluster("repair", "--yes", "--batch", 1, "--batch-interval", "50ms")
    until(lambda: b.count_keys() > 15)
    b.many(commands)
    assert lab.finish(child)["outcome"] == outcome and "REPAIRED" not in lab.output


@case("eviction-during-repair", False)
@case("eviction-of-orphaned-keys", True)
def eviction(lab, stranded):
    """The receiver gets its limit after the plan was made, when the precondition was met."""
    a, b, _ = lab.cluster("maxmemory-policy allkeys-random")
    lab.strand(count=60, moved=55) if stranded else lab.half(count=60)
    receiver = a if stranded else b
    local, limits = find_port(), [1, 0]

    def evict(request):
        if limits and b"MIGRATE" in request and receiver.count_keys() > 30:
            receiver.many([("CONFIG", "SET", "maxmemory", limit) for limit in limits])
            limits.clear()

    sender = b if stranded else a
    Proxy(lab, local, sender.port).drop = evict
    lab.flags = ["--map", f"{sender.address}={lab.host}:{local}"]
    report = lab.attempt("--batch", 5)
    assert report["outcome"] == "keys-lost"
    assert re.search(r"has evicted \d+ keys?", report["reason"]), report["reason"]


@case("deletes-during-repair", "DEL")
@case("expiry-during-repair", "PEXPIRE", 5)
def deletes(lab, command, *args):
    lab.cluster(replicas=(1,))
    keys, send = lab.half(count=300), make_client(lab)

    def delete():
        if len(keys) > 20 and send(command, keys[-1], *args):
            del lab.data[0, keys.pop()]

    child = lab.start_on_cluster("repair", "--yes", "--batch", 2, "--batch-interval", "20ms")
    until(lambda: lab.nodes[1].count_keys() > 15)
    with repeating(delete, 0.02):
        report = lab.finish(child)
    assert report["exit"] == 0 and report["keys_after"] < report["keys_before"]
    until(lambda: not lab.find_damage())


@case("more-keys-missing-than-deletions")
def more_keys_missing(lab):
    _, b, _ = lab.cluster()
    lab.half(count=60)
    child = lab.start_on_cluster("repair", "--yes", "--batch", 1, "--batch-interval", "50ms")
    until(lambda: b.count_keys() > 15)
    b.many([["ASKING"], ["DEL", *b("CLUSTER", "GETKEYSINSLOT", 100, 10)]])
    report = lab.finish(child)
    assert report["outcome"] == "unverified" and "lack 10 keys" in report["reason"]


@case("no-reply-to-the-first-migrate")
def no_reply_to_first_migrate(lab):
    a, _, _ = lab.cluster()
    lab.half()
    local, drops = find_port(), [True]
    Proxy(lab, local, a.port).drop = lambda request: b"MIGRATE" in request and drops and drops.pop()
    lab.flags = ["--map", f"{a.address}={lab.host}:{local}"]
    report = lab.attempt()
    assert report["exit"] == 0 and report["duplicates_file"]
    assert b"RESTORE" in (lab.dir / report["duplicates_file"]).read_bytes()


@case("keys-expire-by-themselves")
def keys_expire(lab):
    a, _, _ = lab.cluster()
    a.many([("SET", TAG[100] + raw(i), "v", "PX", 300 * i) for i in range(1, 200)])
    lab.half(count=30)
    report = lab.attempt("--batch", 1, "--batch-interval", "10ms")
    assert report["exit"] == 0 and report["keys_after"] < report["keys_before"]


@case("without-persistence")
def without_persistence(lab):
    lab.cluster()
    lab.half()
    report = lab.diagnose()
    assert report["findings"][0]["verification"][1]["verdict"] == "violated"
    assert "no append-only file" in str(report["assumptions"]) and "survive" not in lab.output


@case("info-denied")
def info_denied(lab):
    a, b, _ = lab.cluster()
    lab.half()
    lab.log_in("ops", "+@all -info")
    report = lab.expect_no_change()["diagnosis"]
    assert report["findings"][0]["keys"] == {a.address: 15, b.address: 5}
    assert "ACL rules" in report["next_step"]


@case("split-brain", core=True)
def split_brain(lab):
    """Each node restarts with a wrong bus port for the other."""
    a, replica = lab.cluster("cluster-node-timeout 3000", masters=1, replicas=(0,))
    wait_for_sync(a, replica)
    for node in a, replica:
        node.kill()
    for node, peer in (a, replica), (replica, a):
        path = lab.dir / node.dir / "nodes.conf"
        path.write_text(path.read_text().replace(f"@{peer.bus}", f"@{find_port()}"))
        node.start()
    replica("CLUSTER", "FAILOVER", "TAKEOVER")
    lab.until_all_list(lambda text: "fail" in text)
    for node in a, replica:
        until(lambda: node.link.many([("SET", node.id, "v")]) == [b"OK"])
    assert lab.expect_refusal("no-split-brain")["impact"].startswith("split brain")
