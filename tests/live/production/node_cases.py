"""Replicas, failed nodes, and nodes that refuse commands."""

import os
import signal

from servers import find_port

from .lab import NEVER, case
from .nodes import SLOTS, TAG, Connection, Node, raw, until


def wait_for_sync(master, replica):
    # Just after its start, a replica reports the role master, which has fewer fields.
    until(lambda: replica("ROLE")[4:] == [master("ROLE")[1]] != [0])


@case("with-replicas", core=True)
def with_replicas(lab):
    nodes = lab.cluster(replicas=(0, 1, 2))
    lab.entry = nodes[5].address
    lab.half()
    lab.repair()
    assert "3 masters and 3 replicas" in lab.output and "failover" in lab.output
    for master, replica in zip(nodes, nodes[3:]):
        until(lambda: sorted(master("KEYS", "*")) == sorted(replica("KEYS", "*")))


@case("source-failed-over", 0, True)
@case("target-failed-over", 1, True)
@case("bystander-failed-over", 2, True)
@case("source-switched-over", 0, False)
@case("target-switched-over", 1, False)
def failed_over(lab, index, crashes):
    nodes = lab.cluster(replicas=(index,))
    lab.half(100)
    lab.half(101)
    wait_for_sync(nodes[index], nodes[3])
    if crashes:
        lab.fail(nodes[index])
    else:
        nodes[3]("CLUSTER", "FAILOVER")
    until(lambda: all(node.owners()[index * 5462] == nodes[3].id for node in lab.live()))
    if crashes and index == 1 and lab.product == "valkey":
        # The former target undoes the failover if it finds that the source has released the slot.
        lab.expect_refusal("master-replaced")
        nodes[1].start()
        wait_for_sync(nodes[3], nodes[1])
    lab.repair()
    assert lab.diagnose()["exit"] == (len(lab.live()) < len(nodes))


@case("target-crashes-after-step-4", "b", "")
@case("target-crashes-before-its-claim-spreads", "", "")
@case("slot-given-to-the-crashed-target", "", "ac", core=True, valkey=NEVER)
def target_crashes(lab, before, after):
    """The README's example. These nodes get SETSLOT NODE before and after the crash."""
    a, b, c, replica = lab.cluster(replicas=(1,))
    nodes = {"a": a, "b": b, "c": c}
    lab.half(moved=20)
    wait_for_sync(b, replica)
    for name in before:
        nodes[name].setslot(100, "NODE", b)
        until(lambda: all(node.owners()[100] == b.id for node in lab.nodes))
    lab.fail(b)
    until(lambda: all(node.owners()[5462] == replica.id for node in lab.live()))
    for name in after:
        nodes[name].setslot(100, "NODE", b)
    if lab.product == "valkey":
        b.start()
        wait_for_sync(replica, b)
    lab.repair()
    assert a.owners()[100] == replica.id


@case("source-restarted", 0)
@case("target-restarted", 1)
@case("all-restarted", 0, 1, 2)
def restarted(lab, *indices):
    """The repair starts while the cluster is still down."""
    nodes = lab.cluster()
    lab.half()
    for node in (nodes[index] for index in indices):
        node("SAVE")
        node.kill()
        node.start()
    lab.repair()


@case("replica-not-promoted", core=True)
def replica_not_promoted(lab):
    a, _, _, replica = lab.cluster("cluster-replica-no-failover yes", replicas=(0,))
    wait_for_sync(a, replica)
    lab.fail(a)
    lab.expect_refusal("not-flagged")


@case("no-quorum")
def no_quorum(lab):
    a, b, replica = lab.cluster("cluster-node-timeout 5000", masters=2, replicas=(0,))
    wait_for_sync(a, replica)
    a.kill()
    lab.until_all_list(lambda text: "fail?" in text)
    lab.entry = b.address
    lab.expect_refusal("not-flagged")


@case("dead-master-without-replica")
def dead_master(lab):
    nodes = lab.cluster(masters=4, owner=lambda slot: 3 if slot < 200 else slot * 3 // SLOTS)
    lab.fill(50)
    lab.half()
    lab.fail(nodes[3])
    lab.expect_refusal("not-flagged")


@case("dead-target-without-slots")
def dead_target(lab):
    """The moved keys are on its disk, so the slot must stay open until it returns."""
    target = lab.cluster(masters=4, owner=lambda slot: slot * 3 // SLOTS)[3]
    lab.half(target=target)
    target("SAVE")
    lab.fail(target)
    lab.expect_no_change()
    target.start()
    lab.until_all_list(lambda text: "fail" not in text)
    lab.repair()


@case("dead-target-and-orphans")
def dead_target_and_orphans(lab):
    """Keys on an unrelated master do not make it the target's successor."""
    a, b, _, target, replica = lab.cluster(
        masters=4, replicas=(1,), owner=lambda slot: slot * 3 // SLOTS
    )
    # Since Redis 7.0, a restart gives it a former replication ID, as a promotion does.
    wait_for_sync(b, replica)
    b("SAVE")
    b.kill()
    b.start()
    until(lambda: not lab.find_topology_problem())
    keys = lab.half(target=target)
    b.setslot(100, "IMPORTING", a)
    lab.migrate(a, b, keys[-2:])
    b("CLUSTER", "BUMPEPOCH")
    lab.fail(target)
    lab.expect_no_change()


@case("many-slots-with-replicas")
def many_slots_with_replicas(lab):
    """The repair must not take its own commands for those of another tool."""
    lab.cluster(replicas=(1,))
    for slot in range(100, 130):
        lab.half(slot, count=2, moved=1)
    lab.repair()


@case("master-forgotten-during-repair")
def master_forgotten_during_repair(lab):
    *others, small = lab.cluster(masters=4, owner=lambda slot: slot * 3 // SLOTS if slot else 3)
    lab.fill(0)
    others[0].setslot(100, "MIGRATING", others[1])

    def forget():
        for node in others:
            node.link.many([("CLUSTER", "FORGET", small.id)])

    assert "forgotten" in lab.attempt_after(forget)["reason"]
    assert not any(node.owners()[0] for node in others)


@case("small-master-forgotten", 0)
@case("small-master-forgotten-within-a-range", 100)
def small_master_forgotten(lab, own):
    *others, small = lab.cluster(masters=4, owner=lambda s: 3 if s == own else s * 3 // SLOTS)
    lab.fill(own)
    small.kill()
    for node in others:
        node.link.many([("CLUSTER", "FORGET", small.id)])
    lab.expect_refusal("former-owner-known")


@case("forgotten-by-a-restarted-node", redis=(7, 2))
def forgotten_by_a_restarted_node(lab):
    """Gossip has spread the FORGET, and no node's statistics show it."""
    a, _, _, small = lab.cluster(masters=4, owner=lambda s: 3 if s == 100 else s * 3 // SLOTS)
    lab.fill(100)
    small.kill()
    a("CLUSTER", "FORGET", small.id)
    lab.until_all_list(lambda text: small.id not in text)
    a("CLUSTER", "SAVECONFIG")
    a.kill()
    a.start()
    lab.until_all_list(lambda text: "disconnected" not in text)
    lab.expect_refusal("former-owner-known")


@case("forgotten-master")
def forgotten_master(lab):
    """Its slots look unassigned to the others, but must not get a second owner."""
    a, forgotten, c = lab.cluster()
    for node in a, c:
        node.link.many([("CLUSTER", "FORGET", forgotten.id)])  # since 7.2, gossip may be faster
    lab.expect_refusal("former-owner-known")
    lab.entry = forgotten.address
    lab.expect_refusal("known-to-all")


def assert_slot_is_reported(lab):
    assert any(100 in finding["slots"] for finding in lab.diagnose()["findings"])


@case("replica-loading")
def replica_loading(lab):
    _, _, c, replica = lab.cluster(replicas=(2,))
    for i in range(200):
        lab.put(TAG[15000] + raw(i), "SET", os.urandom(300000))
    wait_for_sync(c, replica)
    lab.half()
    replica("SAVE")
    replica.kill()
    replica.start("--key-load-delay", "200000")
    assert b"\nloading:1" in replica("INFO")
    assert_slot_is_reported(lab)
    lab.attempt()
    replica.kill()
    replica.start()
    wait_for_sync(c, replica)
    lab.repair()


@case("bystander-hung")
def bystander_hung(lab):
    c = lab.cluster("cluster-node-timeout 120000")[2]
    lab.half()
    c.process.send_signal(signal.SIGSTOP)
    assert_slot_is_reported(lab)
    assert lab.attempt()["exit"] != 0
    c.process.send_signal(signal.SIGCONT)
    lab.repair()


@case("bystander-busy")
def bystander_busy(lab):
    c = lab.cluster("cluster-node-timeout 120000", "lua-time-limit 10")[2]
    lab.half()
    Connection(c).socket.sendall(b'EVAL "while true do end" 0\r\n')
    until(lambda: c.link.many([("PING",)]) != [b"PONG"])
    assert_slot_is_reported(lab)
    c("SCRIPT", "KILL")
    lab.repair()


@case("bystander-at-maxclients")
def bystander_at_maxclients(lab):
    c = lab.cluster()[2]
    lab.half()
    c("CONFIG", "SET", "maxclients", 1)
    assert_slot_is_reported(lab)
    c("CONFIG", "SET", "maxclients", 100)
    lab.repair()


@case("master-cannot-save")
def master_cannot_save(lab):
    _, b, _ = lab.cluster("save 3600 1")
    os.mkdir(b.dir + "/dump.rdb")
    b("BGSAVE")
    until(lambda: b"rdb_last_bgsave_status:err" in b("INFO"))
    assert lab.diagnose()["exit"] == 3 and "MISCONF" in lab.output
    lab.half(moved=0)
    assert lab.expect_no_change()["commands"] == 0
    b("CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
    lab.repair()


@case("master-paused")
def master_paused(lab):
    _, b, _ = lab.cluster()
    b("CLIENT", "PAUSE", 600000, "WRITE")
    assert lab.diagnose()["exit"] == 3 and "CLIENT PAUSE" in lab.output
    b("CLIENT", "UNPAUSE")
    lab.half()
    b("CLIENT", "PAUSE", 12000, "WRITE")
    assert lab.repair()["duplicates"] == 0 and "IOERR" not in lab.output


@case("noaddr")
def noaddr(lab):
    replica = lab.cluster(replicas=(2,))[3]
    replica.kill()
    Node(lab, port=replica.port)
    lab.until_all_list(lambda text: "noaddr" in text)
    lab.half()
    lab.repair()
    assert "still has a failed node" in " ".join(lab.output.split())
    lab.expect_refusal("not-flagged")


@case("stale-master-entry")
def stale_master_entry(lab):
    spare = lab.cluster(masters=4, owner=lambda slot: slot * 3 // SLOTS)[3]
    lab.fail(spare)
    lab.half()
    lab.expect_refusal("not-flagged")


@case("handshake")
def handshake(lab):
    lab.cluster()[0]("CLUSTER", "MEET", lab.host, find_port())
    lab.half()
    lab.repair()


@case("target-out-of-memory", "maxmemory", "OOM", core=True)
@case("target-lacks-replicas", "min-replicas-to-write", "NOREPLICAS")
def target_refuses_writes(lab, setting, error):
    """The first attempt fails at MIGRATE. The second knows the cause in advance."""
    _, b, _ = lab.cluster()
    lab.half(100)
    lab.half(101)
    assert lab.attempt_after(lambda: b("CONFIG", "SET", setting, 1))["exit"] == 1
    assert error in lab.output
    assert setting in lab.expect_refusal("accepts-writes")["unmet"][0]["fact"]
    b("CONFIG", "SET", setting, 0)
    lab.repair()


@case("target-can-evict", core=True)
def target_can_evict(lab):
    _, b, _ = lab.cluster("maxmemory-policy allkeys-lru")
    lab.half()
    b("CONFIG", "SET", "maxmemory", "1gb")
    lab.expect_refusal("no-eviction")
    b("CONFIG", "SET", "maxmemory-policy", "noeviction")
    lab.repair()


@case("migrate-times-out")
def migrate_times_out(lab):
    _, b, _ = lab.cluster()
    lab.half()
    lab.flags = ["--migrate-timeout", "500ms"]
    lab.attempt_after(lambda: b("CLIENT", "PAUSE", 4000, "WRITE"))
    lab.flags = []
    lab.repair()
