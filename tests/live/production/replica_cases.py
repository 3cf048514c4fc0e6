"""Replicas that lack data, keys that vanish during a repair, and split brain."""

import re
import signal

from servers import find_port

from .diagnosis_cases import list_kinds
from .lab import NEVER, case
from .node_cases import wait_for_sync
from .nodes import TAG, Proxy, raw, until
from .slot_cases import make_client, repeating, start_atomic_migration

MANUAL = "cluster-replica-no-failover yes", "cluster-allow-replica-migration no"
# Short waits for a replica that will not recover.
IMPATIENT = "--max-wait", "2s"


def disconnect(replica):
    replica("CONFIG", "SET", "masterauth", "wrong")
    replica("CLIENT", "KILL", "TYPE", "master")


def no_plan(report):
    return " ".join(finding["no_plan"] for finding in report["diagnosis"]["findings"])


def kill_before_sync(lab, master, replica):
    """The replica changes to `master`, and keeps the keys and the offset of its former shard."""
    master("CONFIG", "SET", "repl-diskless-sync", "yes")
    master("CONFIG", "SET", "repl-diskless-sync-delay", 60)
    replica("CLUSTER", "REPLICATE", master.id)
    lab.fail(master)


@case("takeover-with-foreign-replica", core=True)
def foreign_replica(lab):
    a, b, _, own, moved = lab.cluster(*MANUAL, replicas=(0, 1))
    lab.fill(100, 200)
    lab.fill(8000, 2000)
    wait_for_sync(a, own)
    wait_for_sync(b, moved)
    kill_before_sync(lab, a, moved)
    discards = lab.diagnose()["findings"][0]["discards"]
    assert f"205 keys of {own.address}" in discards and "2,000 keys" in discards
    lab.repair("--allow-data-loss")
    assert own.is_master()


@case("only-a-foreign-replica")
def only_foreign_replica(lab):
    a, b, _, moved = lab.cluster(*MANUAL, replicas=(1,))
    wait_for_sync(b, moved)
    kill_before_sync(lab, a, moved)
    assert "empty the shard" in no_plan(lab.expect_no_change("--allow-data-loss"))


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
    lab.fail(a)
    assert "latest data" in no_plan(lab.expect_no_change("--allow-data-loss"))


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
    (finding,) = lab.diagnose()["findings"]
    assert "205 keys" in finding["data_at_risk"] and "First save" in finding["next_step"]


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
    lab.expect_no_change(*IMPATIENT)
    assert "has 20 keys that its master" in lab.output


def restart_empty(node):
    node.kill()
    node.start("--dbfilename", "empty.rdb")


@case("candidate-restarts-at-the-prompt", restart_empty, "drift")
@case("candidate-flushed-at-the-prompt", lambda node: node("FLUSHALL"), "keys-lost")
def candidate_changes_at_prompt(lab, change, outcome):
    a, _, _, replica = lab.cluster(*MANUAL, "replica-read-only no", replicas=(0,))
    wait_for_sync(a, replica)
    lab.fail(a)
    lab.flags = ["--allow-data-loss"]
    report = lab.attempt_after(lambda: change(replica))
    assert (report["outcome"], report["commands"]) == (outcome, 0)


@case("later-replica-returns-at-the-prompt")
def later_replica_returns(lab):
    """The plan that was confirmed would erase the only copy of 100 keys."""
    a, _, _, stale, current = lab.cluster(*MANUAL, replicas=(0, 0))
    wait_for_sync(a, stale)
    disconnect(stale)
    lab.fill(100, 100)
    wait_for_sync(a, current)
    current("SAVE")
    lab.fail(current)
    lab.fail(a)
    assert f"{current.address} is down and may have later data" in str(lab.diagnose())
    lab.flags = ["--allow-data-loss"]
    assert lab.attempt_after(lambda: (current.start(), current.text()))["commands"] == 0
    lab.fail(a)  # the restarted replica must flag it too
    lab.repair()
    assert current.is_master()


@case("promoted-replica-loses-keys")
def promoted_replica_loses_keys(lab):
    """DEBUG stands for any cause that is not a client's deletion."""
    debug = ["enable-debug-command yes"] * (lab.version >= (7, 0))
    a, _, _, replica = lab.cluster(*MANUAL, *debug, replicas=(0,))
    wait_for_sync(a, replica)
    replica("SAVE")
    lab.fill(100, 50)
    wait_for_sync(a, replica)
    lab.fail(a)
    local = find_port()

    def reload(request):
        if b"FAILOVER" in request:
            replica("DEBUG", "RELOAD", "NOSAVE")

    Proxy(lab, local, replica.port).drop = reload
    lab.flags = ["--map", f"{replica.address}={lab.host}:{local}"]
    report = lab.attempt("--allow-data-loss")
    assert report["outcome"] == "keys-lost" and "50 keys" in report["reason"]


@case("replica-stops-applying-writes")
def replica_stops_applying(lab):
    _, b, _, replica = lab.cluster(replicas=(1,))
    wait_for_sync(b, replica)
    replica("CLIENT", "PAUSE", 600000, "WRITE")
    lab.fill(8000, 200)
    assert lab.diagnose()["exit"] == 3 and "has applied none" in lab.output
    replica("CLIENT", "UNPAUSE")
    wait_for_sync(b, replica)
    assert lab.diagnose()["exit"] == 0


@case("atomic-migration-to-an-old-replica", redis=(8, 4), valkey=(9, 0))
def atomic_migration_to_old_replica(lab):
    """It is cancelled although it makes progress. A proxy changes the replica's version."""
    a, _ = start_atomic_migration(lab, 200000, replicas=(1,))
    replica, local = lab.nodes[3], find_port()
    proxy = Proxy(lab, local, replica.port)
    proxy.rewrite = lambda reply: re.sub(rb"(?<=_version:)\d\.\d", b"7.2", reply)
    lab.flags = ["--map", f"{replica.address}={lab.host}:{local}"]
    assert lab.repair()["commands"] > 0 and a.owners()[100] == a.id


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
    assert "5 keys of a migration" in no_plan(lab.expect_no_change("--allow-data-loss"))


@case("target-replica-disconnected", core=True)
def target_replica_disconnected(lab):
    _, b, _, replica = lab.cluster(replicas=(1,))
    lab.half(moved=0)
    disconnect(replica)
    assert "is not connected" in no_plan(lab.expect_no_change("--allow-data-loss", *IMPATIENT))
    replica("CONFIG", "SET", "masterauth", "")
    lab.repair()
    assert replica.count_keys() == b.count_keys()


@case("target-replica-down")
def target_replica_down(lab):
    replica = lab.cluster(replicas=(1,))[3]
    lab.half(moved=0)
    lab.fail(replica)
    assert "is down" in no_plan(lab.expect_no_change())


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
    assert "lacks keys" in no_plan(lab.expect_no_change())


@case("replica-lacks-keys", False, core=True)
@case("replica-lacks-keys-under-writes", True)
def replica_lacks_keys(lab, writes):
    a, _, _, replica = lab.cluster("replica-read-only no", replicas=(0,))
    keys, send = lab.fill(100, 200), make_client(lab)
    wait_for_sync(a, replica)
    with repeating(lambda: writes and send("INCR", keys[0]), 0.002):
        assert lab.diagnose()["exit"] == 0
        replica("FLUSHALL")
        assert list_kinds(lab.diagnose()) == ["stale-replica"]


@case("replica-with-slots")
def replica_with_slots(lab):
    """A former master keeps its config epoch, so it ignores the claim of an owner with a lower."""
    _, b, _, replica = lab.cluster(replicas=(1,))
    wait_for_sync(b, replica)
    replica("CLUSTER", "FAILOVER")
    wait_for_sync(replica, b)
    until(lambda: not lab.find_topology_problem())
    b.many([("CLUSTER", "DELSLOTS", *range(100)), ("CLUSTER", "ADDSLOTS", *range(100))])
    assert "DELSLOTS" in lab.diagnose()["findings"][0]["commands"][0]
    lab.repair()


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
    child = lab.start_on_cluster("repair", "--yes", "--batch", 1, "--pause", "50ms")
    until(lambda: b.count_keys() > 15)
    b.many(commands)
    assert lab.finish(child)["outcome"] == outcome and "REPAIRED" not in lab.output


@case("eviction-during-repair", False)
@case("eviction-of-orphaned-keys", True, "--allow-data-loss")
def eviction(lab, stranded, *options):
    """The receiver gets its limit after the plan was made, so no plan has announced the loss."""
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
    report = lab.attempt("--batch", 5, *options)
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

    child = lab.start_on_cluster("repair", "--yes", "--batch", 2, "--pause", "20ms")
    until(lambda: lab.nodes[1].count_keys() > 15)
    with repeating(delete, 0.02):
        report = lab.finish(child)
    assert report["exit"] == 0 and report["keys_after"] < report["keys_before"]
    until(lambda: not lab.find_damage())


@case("keys-expire-by-themselves")
def keys_expire(lab):
    a, _, _ = lab.cluster()
    a.many([("SET", TAG[100] + raw(i), "v", "PX", 300 * i) for i in range(1, 200)])
    lab.half(count=30)
    report = lab.attempt("--batch", 1, "--pause", "10ms")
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
    assert "Permit the refused commands" in report["next_step"]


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
    (finding,) = lab.expect_no_change("--allow-data-loss", *IMPATIENT)["diagnosis"]["findings"]
    assert finding["kind"] == "split-brain"
    # Redis 6 loads its master's epoch as a replica's own, so the takeover does not bump it.
    epochs = {node("CLUSTER", "INFO").split(b"my_epoch:")[1].split()[0] for node in (a, replica)}
    losers = finding["next_step"].removeprefix("First stop the writes to ").split(" and save")[0]
    expected = {a.address, replica.address} if len(epochs) == 1 else {a.address}
    assert set(losers.split(", ")) == expected
