"""Follows each advice of slotlab-resume and each recipe of its guide, on ordinary servers.

The commands are taken from the output and from the guide as they are printed. Afterwards, every
value that a node or a file had must still be on a node or in a file, and the repair must succeed.
"""

import contextlib
import os
import re
import shutil
import subprocess

import pytest

import servers
from harness import HANG_SECONDS, wait_until
from resume_cluster import GUIDE, KEYS, SLOT, Relay, get_field, name_gone, name_move, setslot, start

APPEND_ONLY = "--appendonly yes --appendfsync always"
NO_FAILOVER = " --cluster-replica-no-failover yes"  # Valkey also replaces a master without slots.


def read_recipe(cluster, marker, node):
    """Returns the lines of the guide's code block that has the marker, for this server and node."""
    blocks = re.findall(r"(?ms)^```\w*\n(.*?)^```$", GUIDE.read_text(encoding="utf-8"))
    (block,) = [block for block in blocks if marker in block]
    block = re.sub(r"-h \S+ -p 6379", f"-p {node.port}", re.sub(r" +#.*", "", block))
    block = block.replace("10.0.0.5 6379", f"127.0.0.1 {node.port}").replace("|\n", "|")
    product = cluster.options.dialect.split("-")[0]
    return re.sub(r"redis(?=-cli|-server)", product, block).splitlines()


def promote_as_the_guide_says(cluster, replica):
    (command,) = read_recipe(cluster, "TAKEOVER", replica)
    assert cluster.run_shell([command]) == "OK\n"


def read_arguments(cluster):
    """Returns the options that the last run has printed on a line of their own."""
    return re.search(r"(?m)^    (--.*)", cluster.output)[1].split()


def find_row(cluster, node):
    """Returns the keys, the offset and the last column in the table of a shard."""
    return re.search(rf"\n    {node.address} +([\d,]+) +([\d,]+) +(\w+)\n", cluster.output).groups()


def wait_for_gossip(cluster, master):
    """Waits until another node knows the master's present offset."""
    fields = f"'{master.id}'[^]]*'replication-offset', '(\\d+)'"
    offset, viewer = int(get_field(master, "master_repl_offset")), cluster.nodes[2]
    wait_until(lambda: int(re.search(fields, str(viewer("CLUSTER", "SHARDS")))[1]) >= offset)


# ---- A master is down


def crash_new_destination(start, replicas=1):
    """Only the memory of its replicas has the moved keys, which DBSIZE does not count on Redis."""
    cluster = start(settings=NO_FAILOVER)
    d = cluster.add_node()
    heirs = [cluster.add_node(d) for _ in range(replicas)]
    cluster.interrupt(destination=d)
    cluster.kill(d)
    return cluster, d, heirs


def crash_with_restarted_replica(start):
    """Only the file of the destination has the moved keys. Its replica has other, older ones."""
    cluster = start(replicas=2, settings=APPEND_ONLY)
    _, b, _, _, b1 = cluster.nodes
    cluster.wait_for_replicas()
    assert b("SET", "c", 1) == "OK" and b("WAIT", 1, 0) == "1"
    wait_until(lambda: get_field(b1, "aof_rewrite_in_progress") == "0")
    cluster.kill(b1)
    cluster.interrupt()
    cluster.kill(b)
    return cluster, b, cluster.restart(b1)


@pytest.mark.parametrize("replicas", [1, 2])
def test_a_current_replica_is_promoted(start, replicas):
    cluster, d, heirs = crash_new_destination(start, replicas)
    with cluster.keep_values():
        text = cluster.resume("--apply", status=2)
        assert find_row(cluster, heirs[0]) == (
            str(20 * len(cluster.databases)), f"{int(get_field(heirs[0], 'master_repl_offset')):,}",
            "yes")
        heir = cluster.find_node(re.search(r"(\S+) is current", text)[1])
        assert f"again with --gone {d.address}" in text
        cluster.follow()
        cluster.resume("--apply", *name_move(heir), *name_gone(d))
    cluster.assert_moved(heir)


def test_the_master_is_started_if_its_copy_lacks_nothing(start):
    cluster, b, b1 = crash_with_restarted_replica(start)
    with cluster.keep_values():
        text = cluster.resume("--apply", status=2)
        assert find_row(cluster, b1)[::2] == ("1", "no") and "TAKEOVER" not in text
        cluster.follow()
        assert cluster.list_copied_keys(b) > cluster.list_copied_keys(b1) == {b'"c"'}
        b = cluster.start_master(b)
        assert "BGSAVE" not in cluster.resume("--apply")
    cluster.assert_moved(b)


def crash_promoted_destination(start, moved=KEYS[:20]):
    """Both nodes of the destination are down. On Redis, the later master has no mark."""
    cluster = start(replicas=2, settings=APPEND_ONLY)
    _, b, _, _, b1 = cluster.interrupt(moved)
    wait_until(lambda: get_field(b1, "aof_rewrite_in_progress") == "0")
    cluster.kill(b)
    cluster.wait_for_promotion(b1)
    cluster.kill(b1)
    return cluster, b, b1


def test_a_promoted_master_keeps_the_moved_keys_at_its_start(start, live_options):
    cluster, b, b1 = crash_promoted_destination(start)
    if live_options.dialect.startswith("redis-7.0"):  # It shows two shards, and deletes nothing.
        b1 = cluster.restart(b1)
    else:
        text = cluster.resume("--apply", status=2)
        assert text.count("1. Copy") == 1 and f"({b1.address}, {b.address})" in text
        cluster.follow()
        b1 = cluster.start_master(b1)
    cluster.resume("--apply", *name_move(b1), *name_gone(b))
    cluster.assert_moved(b1)


def test_a_new_destination_keeps_the_moved_keys_after_a_loss_of_power(start, live_options):
    """The source has given it the slot, and its nodes.conf shows neither that nor the import."""
    cluster = start(settings=APPEND_ONLY)
    a, *_, d = cluster.interrupt(KEYS, destination=cluster.add_node())
    cluster.kill(d)
    setslot(a, "NODE", d.id)
    path = d.directory / "nodes.conf"
    path.write_text(re.sub(r" \[\d+-<-\w+]", "", path.read_text()))
    cluster.resume("--apply", status=2)
    deletes_nothing = live_options.dialect.startswith("redis-7.0")
    d = cluster.restart(d) if deletes_nothing else cluster.start_master(d)
    cluster.resume("--apply")
    cluster.assert_moved(d)


def test_keys_are_put_back_from_a_copy(start):
    cluster, b, b1 = crash_promoted_destination(start, KEYS)
    cluster.resume("--apply", status=2)
    advice = cluster.output
    cluster.follow()
    b1 = cluster.start_master(b1)
    cluster.resume("--apply", *name_move(b1), *name_gone(b))
    assert b1("DEL", *KEYS[1:]) == str(len(KEYS) - 1) and b1("SET", KEYS[0], KEYS[1]) == "OK"
    with cluster.keep_values():
        load = re.search(r"\$ (.*&)", advice)[1].replace("COPY", f"copy-{b1.port}-0")
        cluster.run_shell([load, *read_recipe(cluster, "--scan", b1)])
    assert b1("MGET", *KEYS) == [KEYS[1].decode(), *(key.hex() for key in KEYS[1:])]


@pytest.mark.parametrize("state", ["new destination", "restarted replica"])
def test_the_former_table_loses_values(start, live_options, state):
    """The guide used to decide by DBSIZE, and made no copies."""
    if state == "new destination":
        cluster, master, (replica,) = crash_new_destination(start)
        assert (replica("DBSIZE") == "0") == live_options.dialect.startswith("redis-8")
    else:
        cluster, master, replica = crash_with_restarted_replica(start)
        assert replica("DBSIZE") == "1"
    with pytest.raises(AssertionError, match="values are gone"), cluster.keep_values():
        if state == "restarted replica":
            assert replica("CLUSTER", "FAILOVER", "TAKEOVER") == "OK"
            cluster.wait_for_promotion(replica)
        master = cluster.restart(master)
        wait_until(lambda: "slave" in (master("ROLE")[0], replica("ROLE")[0]))


@pytest.mark.parametrize("doubt", ["is behind", "had lost its link", "append-only file may have"])
def test_a_replica_that_may_be_behind_is_not_promoted(start, live_options, doubt):
    """The replica has synchronized since its start, but only the master's file has the keys."""
    cluster = start(replicas=2, settings=NO_FAILOVER + " " + APPEND_ONLY * ("append" in doubt))
    a, b, _, _, b1 = cluster.interrupt(KEYS[:1])
    assert b("WAIT", 1, 0) == "1"
    if doubt == "had lost its link":
        assert b("ACL", "SETUSER", "default", "-psync", "-sync") == "OK"
        assert b("CLIENT", "KILL", "TYPE", "replica") == "1"
        wait_until(lambda: int(get_field(b1, "master_link_down_since_seconds")) > 5)
    else:
        assert b1("CLIENT", "PAUSE", 10**6, "WRITE") == "OK"
    assert a("MIGRATE", "127.0.0.1", b.port, "", 0, 5000, "KEYS", *KEYS[1:20]) == "OK"
    if doubt == "is behind":
        wait_for_gossip(cluster, b)
    wait_until(lambda: b("SAVE") == "OK")  # It may still be saving for its replica.
    cluster.kill(b, waits=False)
    wait_until(lambda: get_field(b1, "master_link_status") == "down")
    assert b1("CLIENT", "UNPAUSE") == "OK"
    with cluster.keep_values():
        text = cluster.resume("--apply", status=2)
        assert find_row(cluster, b1)[2] == "yes" and "TAKEOVER" not in text
        assert doubt in text or "is behind" in text  # The master may have announced its offset.
        cluster.follow()
        assert cluster.list_copied_keys(b) > cluster.list_copied_keys(b1)
        b = cluster.start_master(b)
        cluster.resume("--apply")
    cluster.assert_moved(b)


@pytest.mark.parametrize("file", ["snapshot", "append-only file"])
def test_the_last_writes_are_only_in_the_file_of_the_master(start, file):
    """No node has learned of these writes, so the replica may seem current."""
    cluster = start(replicas=2, settings=NO_FAILOVER)
    a, b, _, _, b1 = cluster.interrupt(KEYS[:1])
    if file != "snapshot":
        assert b("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always") == "OK"
    wait_until(lambda: not re.search("_(in_progress|scheduled):1", b("INFO", "persistence")))
    assert b("WAIT", 1, 0) == "1" and b1("CLIENT", "PAUSE", 10**6, "WRITE") == "OK"
    assert a("MIGRATE", "127.0.0.1", b.port, "", 0, 5000, "KEYS", *KEYS[1:20]) == "OK"
    assert file != "snapshot" or b("SAVE") == "OK"
    cluster.kill(b, waits=False)
    wait_until(lambda: get_field(b1, "master_link_status") == "down")
    assert b1("CLIENT", "UNPAUSE") == "OK"
    cluster.resume("--apply", status=2)
    cluster.follow()
    assert b1("ROLE")[0] == "slave"
    cluster.settings += " --appendonly yes" * (file != "snapshot")
    b = cluster.start_master(b)
    cluster.resume("--apply")
    cluster.assert_moved(b)


@pytest.mark.parametrize("source_fails", [False, True])
def test_a_replica_of_another_shard_is_not_promoted(start, source_fails):
    cluster = start(replicas=1, settings=NO_FAILOVER)
    a, _, _, a1, d = cluster.interrupt(destination=cluster.add_node())
    assert d("CONFIG", "SET", "repl-diskless-sync-delay", 1000) == "OK"
    assert a1("CLUSTER", "REPLICATE", d.id) == "OK"
    for node in [d] + [a] * source_fails:
        cluster.kill(node, waits=False)
    assert "TAKEOVER" not in cluster.resume("--apply", status=2)


def test_a_replica_that_serves_no_stale_data_is_saved(start):
    cluster, d, (heir,) = crash_new_destination(start)
    assert heir("CONFIG", "SET", "replica-serve-stale-data", "no") == "OK"
    cluster.resume("--apply", status=2)
    cluster.follow()
    assert len(cluster.read_data_file(cluster.directory / f"copy-{heir.port}-1/dump.rdb")) >= 20
    cluster.resume("--apply", *name_move(heir), *name_gone(d))
    cluster.assert_moved(heir)


@pytest.mark.parametrize("has_keys", [False, True])
def test_a_failed_master_without_slots_or_marks(start, has_keys):
    cluster = start(settings=APPEND_ONLY)
    a, d = cluster.nodes[0], cluster.add_node()
    if has_keys:
        cluster.interrupt(destination=d)
    setslot(a, "STABLE")  # as after a failover
    cluster.kill(d)
    with cluster.keep_values():
        assert f"known to have replaced {d.address}" in cluster.resume("--apply", status=2)
        cluster.follow(forgets=not has_keys)
        if has_keys:
            d = cluster.start_master(d)
        cluster.resume("--apply", *name_move(d) * has_keys)
    if has_keys:
        cluster.assert_moved(d)


def test_only_the_file_of_a_stopped_replica_has_the_keys(start):
    cluster = start(replicas=2)
    _, b, _, _, b1 = cluster.interrupt()
    assert b("WAIT", 1, 0) == "1" and b1("SAVE") == "OK"
    cluster.kill(b1)
    cluster.kill(b)
    with cluster.keep_values():
        assert "No node of the shard" in cluster.resume("--apply", status=2)
        cluster.follow()
        assert cluster.list_copied_keys(b1) > cluster.list_copied_keys(b)
        promote_as_the_guide_says(cluster, b1 := cluster.restart(b1))
        cluster.resume("--apply", *name_move(b1), *name_gone(b))
    cluster.assert_moved(b1)


def test_most_masters_are_down(start):
    cluster = start(replicas=2)
    a, b, _, _, b1 = cluster.interrupt()
    assert b("MSET", *(f"{{c}}{n // 2}" for n in range(600))) == "OK"
    assert a("WAIT", 1, 0) == b("WAIT", 1, 0) == "1"
    cluster.kill(a, waits=False)
    cluster.kill(b, waits=False)
    with cluster.keep_values():
        assert cluster.resume("--apply", status=2).count("is current") == 2
        cluster.follow()
        cluster.resume("--apply", *name_move(b1), *name_gone(a), *name_gone(b))
    cluster.assert_moved(b1)


def test_a_frozen_master_is_not_ended(start):
    cluster = start()
    _, b, _ = cluster.interrupt()
    with cluster.keep_values():
        cluster.freeze(b)
        assert "Make it reachable again" in cluster.resume("--apply", status=2)
        cluster.thaw(b)
        cluster.resume("--apply")
    cluster.assert_moved(b)


def test_a_remaining_replica_follows_the_new_master(start, live_options):
    cluster, d, (heir, other) = crash_new_destination(start, replicas=2)
    assert heir("CLUSTER", "FAILOVER", "TAKEOVER") == "OK"
    with cluster.keep_values():
        if live_options.dialect.startswith("redis"):  # On Valkey, it follows by itself.
            assert f"{heir.address} has already replaced" in cluster.resume("--apply", status=2)
            cluster.follow()
        cluster.resume("--apply", *name_move(heir), *name_gone(d))
    assert other.local_view()[other.id][3] == heir.id
    cluster.assert_moved(heir)


@pytest.mark.parametrize("fault", ["kill", "freeze"])
def test_a_former_destination_rejoins_first(start, live_options, fault):
    cluster = start(replicas=2)
    a, b, _, _, b1 = cluster.interrupt()
    wait_until(lambda: cluster.read_values(b1) == cluster.read_values(b))
    getattr(cluster, fault)(b)
    cluster.wait_for_promotion(b1)
    assert "is down" in cluster.resume("--apply", *name_gone(a), status=2)
    if live_options.dialect.startswith("valkey"):
        for args in ([], ["--apply"], ["--apply", *name_move(b1)]):
            assert f"except for slot {SLOT}, you can start it" in cluster.resume(*args, status=2)
            assert read_arguments(cluster) == [*name_gone(b)]
    else:
        cluster.resume("--apply", *name_move(b1))
    cluster.restart(b) if fault == "kill" else cluster.thaw(b)
    wait_until(lambda: cluster.nodes[-1]("ROLE")[0] == "slave")
    cluster.resume("--apply")
    cluster.assert_moved(b1)


def test_a_successor_has_ended_the_import_of_an_empty_slot(start, live_options):
    cluster = start(replicas=2)
    a, b, _, _, b1 = cluster.nodes
    cluster.wait_for_replicas()
    setslot(b, "IMPORTING", a.id)
    setslot(a, "MIGRATING", b.id)
    cluster.kill(b)
    cluster.wait_for_promotion(b1)
    setslot(a, "NODE", b1.id)
    if live_options.dialect.startswith("valkey"):
        wait_until(lambda: all(SLOT in servers.parse_slots(node.local_view()[b1.id])
                               for node in cluster.nodes))
        assert "may have been a destination" in cluster.resume("--apply", status=2)
        assert read_arguments(cluster) == [*name_gone(b)]
    cluster.resume("--apply", *name_move(b1), *name_gone(b))
    assert SLOT in b1.claims()


@pytest.mark.parametrize("role", ["source", "bystander"])
def test_another_replaced_master_is_no_obstacle(start, role):
    cluster = start(replicas=3)
    a, b, c, a1, _, c1 = cluster.interrupt()
    setslot(c, "NODE", a.id, slot=0)  # as at the end of each slot of a reshard
    dead, heir = (a, a1) if role == "source" else (c, c1)
    cluster.kill(dead)
    cluster.wait_for_promotion(heir)
    cluster.resume("--apply", *name_move(b))
    cluster.resume()
    cluster.assert_moved(b)


# ---- Keys on the wrong master


@pytest.mark.parametrize("closed", ["neither", "source", "destination"])
def test_a_third_master_has_keys_of_the_open_slot(start, closed):
    cluster = start()
    a, b, c = cluster.interrupt()
    cluster.plant_keys(c, "{b}needed", "{b}unneeded")
    if closed != "neither":
        setslot(a if closed == "source" else b, "STABLE")
    with cluster.keep_values():
        text = cluster.resume("--apply", status=2 if closed == "neither" else 1)
        assert f"keys of it on {c.address}" in text
        cluster.follow("{b}needed", "{b}unneeded")
        cluster.resume("--apply")
    cluster.assert_moved(b)
    for _ in cluster.select_each(b):
        assert b("MGET", "{b}needed", "{b}unneeded") == ["stray", None]


@pytest.mark.parametrize("count", [0, 5000])
def test_keys_outside_the_slots_of_a_healthy_cluster(start, count):
    cluster = start()
    a, _, c = cluster.nodes
    cluster.load()
    cluster.plant_keys(c, "{b}needed", "{b}0")
    assert c("MSET", *(f"{{foo}}{number // 2}" for number in range(2 * count + 2))) == "OK"
    with cluster.keep_values():
        for args in ([], ["--apply"]):
            text = cluster.resume(*args, status=2)
            assert f"{c.address} has {2 * len(cluster.databases)} keys outside its slots" in text
        cluster.follow("{b}needed", "{b}0")
        cluster.resume("--apply")
    assert a("MGET", "{b}needed", "{b}0") == ["stray", b"{b}0".hex()]


def test_a_move_without_a_mark_is_found_by_its_keys(start):
    cluster = start(replicas=2)
    _, _, _, a1, b1 = cluster.interrupt()
    cluster.fail_over(b1)
    cluster.fail_over(a1)
    for node in (a1, b1):
        setslot(node, "STABLE")  # Unlike Redis, Valkey has replicated the marks.
    with cluster.keep_values():
        text = cluster.resume("--apply", status=2)
        assert f"{b1.address} has {20 * len(cluster.databases)} keys outside its slots" in text
        cluster.resume(*read_arguments(cluster))
    cluster.assert_moved(b1)


def test_a_slot_without_an_owner_has_keys_on_two_masters(start):
    cluster = start()
    a, b, c = cluster.interrupt(KEYS)
    cluster.plant_keys(c, "{b}needed")
    setslot(b, "STABLE")
    setslot(a, "NODE", b.id)
    with cluster.keep_values():
        assert "mark it as the destination" in cluster.resume("--apply", *name_move(b), status=2)
        cluster.follow()
        # Valkey may have taken the slot by itself.
        assert "outside its slots" in cluster.resume("--apply", status=None)
        cluster.follow("{b}needed")
        cluster.resume("--apply")
    cluster.assert_moved(b)
    assert b("GET", "{b}needed") == "stray"


@pytest.mark.parametrize("is_new", [False, True])
def test_a_source_would_drop_other_keys_with_its_last_slot(start, is_new):
    cluster = start()
    cluster.drain_source()
    a, b, c = cluster.nodes
    setslot(a, "IMPORTING", c.id, slot=12182)
    assert a("ASKING") == a("SET", "foo", "stray") == "OK"
    setslot(a, "STABLE", slot=12182)
    cluster.keys.append("foo")
    cluster.interrupt(destination=(b := cluster.add_node() if is_new else b))
    with cluster.keep_values():
        assert f"{a.address} has 1 key outside its slots" in cluster.resume("--apply", status=1)
        cluster.follow("foo")
        cluster.resume("--apply")
    cluster.assert_moved(b)
    assert c("GET", "foo") == "stray"


def test_two_masters_exchange_their_last_slots(start):
    cluster = start()
    cluster.drain_source()
    a, b, c = cluster.nodes
    slots = b.claims() - {other := servers.key_slot("c")}
    assert c("MULTI") == "OK"
    assert c("CLUSTER", "DELSLOTS", *slots) == c("CLUSTER", "ADDSLOTS", *slots) == "QUEUED"
    assert c("EXEC") == ["OK", "OK"]
    wait_until(lambda: b.claims() == {other})
    cluster.settle()
    cluster.interrupt()
    assert b("SET", "c", 1) == "OK"
    cluster.keys.append("c")
    setslot(a, "IMPORTING", b.id, slot=other)
    setslot(b, "MIGRATING", a.id, slot=other)
    assert b("MIGRATE", "127.0.0.1", a.port, "c", 0, 5000) == "OK"
    with cluster.keep_values():
        assert "is the last one" in cluster.resume("--apply", status=1)
        assert cluster.follow() == ["OK"]
        cluster.resume("--apply")
    cluster.assert_moved(b)
    assert a("GET", "c") == "1"


# ---- Marks


def test_a_slot_is_open_towards_two_masters(start):
    cluster = start()
    a, b, c = cluster.interrupt()
    cluster.plant_keys(c, "{b}needed")
    setslot(c, "IMPORTING", a.id)
    with cluster.keep_values():
        assert "open towards both" in cluster.resume("--apply", status=2)
        assert cluster.follow() == ["OK"]
        cluster.resume("--apply", status=2)
        cluster.follow("{b}needed")
        cluster.resume("--apply")
    cluster.assert_moved(b)


def test_the_destination_imports_from_a_third_master(start):
    cluster = start()
    _, b, c = cluster.interrupt()
    setslot(b, "IMPORTING", c.id)
    with cluster.keep_values():
        assert "two other shards" in cluster.resume("--apply", status=2)
        assert cluster.follow() == ["OK"]
        cluster.resume("--apply")
    cluster.assert_moved(b)


def test_an_unassigned_slot(start):
    cluster = start()
    a, b, c = cluster.nodes
    cluster.load()
    for node in (a, b, c):
        assert node("CLUSTER", "DELSLOTS", 0) == "OK"
    for node in (b, c):  # Gossip that had left A before may have assigned it again.
        node("CLUSTER", "DELSLOTS", 0)
    with cluster.keep_values():
        assert "No view has an owner" in cluster.resume("--apply", *name_move(b, 0), status=2)
        assert cluster.follow() == ["OK"]
        cluster.resume("--apply")
    assert 0 in b.claims()


# ---- Settings


@pytest.mark.parametrize("policy", ["noeviction", "allkeys-lru"])
def test_the_plan_shows_a_full_destination(start, policy):
    cluster = start(replicas=2)
    a, b, *_ = cluster.nodes
    cluster.keys += (large := [f"{{b}}large{number}" for number in range(200)])
    for key in large:
        assert a("SETRANGE", key, 30_000, key) == str(30_000 + len(key))
    cluster.interrupt()
    limit = int(get_field(b, "used_memory")) + 3 * 10**6
    assert b("CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", policy) == "OK"
    with cluster.keep_values():
        for args in ([], ["--apply"]):
            assert "too close to its maxmemory" in cluster.resume(*args, status=2)
        assert cluster.follow() == ["OK"]
        cluster.resume("--apply")
    cluster.assert_moved(b)


def test_a_key_with_a_few_large_elements_evicts_nothing(start):
    cluster = start(replicas=2, settings="--repl-backlog-size 256mb")
    a, b, *_ = cluster.nodes
    assert a("RPUSH", "b", *range(20_000), *(os.urandom(10**6) for _ in range(10))) == "20010"
    cluster.interrupt()
    limit = int(get_field(b, "used_memory")) + 22 * 10**6
    assert b("CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", "allkeys-lru") == "OK"
    assert "too close to its maxmemory" in cluster.resume("--apply", status=2)
    cluster.follow()
    cluster.resume("--apply")
    assert get_field(b, "evicted_keys") == "0"


def test_saving_a_large_copy_evicts_nothing(start):
    cluster = start()
    a, b, _ = cluster.nodes
    cluster.databases = [0]
    assert a("SET", "b", os.urandom(10**7)) == "OK"
    cluster.interrupt(["b"], "COPY")
    assert a("SET", "b", 1) == "OK"
    limit = int(get_field(b, "used_memory")) + 4 * 10**6
    assert b("CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", "allkeys-lru") == "OK"
    assert "to send its copy" in cluster.resume("--apply", status=1)
    cluster.follow()
    cluster.resume("--apply", status=3)
    assert get_field(b, "evicted_keys") == "0"


def test_the_destination_fills_up_after_the_plan(start):
    cluster = start()
    a, b, _ = cluster.interrupt()
    with cluster.keep_values(), Relay(a, b"MIGRATE\r\n") as relay:
        assert b("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru") == "OK"
        assert a("ACL", "SETUSER", "default", "-memory") == "OK"  # Each key then moves alone.
        program = cluster.start_program("--apply", address=relay.address)
        relay.wait_for_command()
        assert b("CONFIG", "SET", "maxmemory", int(get_field(b, "used_memory")) + 250_000) == "OK"
        relay.release()
        assert "too close to its maxmemory" in cluster.finish_program(program, 1)
        assert cluster.follow() == ["OK"]
        cluster.resume("--apply")
    cluster.assert_moved(b)


def test_a_promoted_source_has_too_few_replicas(start):
    cluster = start(replicas=1)
    a, b, _, a1 = cluster.interrupt()
    assert a1("CONFIG", "SET", "min-replicas-to-write", 1) == "OK"
    cluster.kill(a)
    cluster.wait_for_promotion(a1)
    with cluster.keep_values():
        assert "min-replicas-to-write is 1" in cluster.resume(status=2)
        cluster.resume("--apply", status=None)
        wait_until(lambda: b.info("cluster_state") == "ok")
        assert cluster.follow() == ["OK"]
        cluster.resume("--apply")
    cluster.assert_moved(b)


def test_a_key_needs_a_longer_timeout(start):
    """A frozen destination stands for one that restores a large key."""
    cluster = start(settings="--rename-command CONFIG SECRET --cluster-node-timeout 20000")
    a, b, _ = cluster.interrupt()

    def resume_with_delay(*args, status):
        with Relay(a, b"MIGRATE\r\n") as relay:
            program = cluster.start_program("--apply", *args, address=relay.address)
            relay.wait_for_command()
            cluster.freeze(b)
            relay.release()
            with contextlib.suppress(subprocess.TimeoutExpired):
                program.wait(HANG_SECONDS if status else 2)
            cluster.thaw(b)
            return cluster.finish_program(program, status)

    with cluster.keep_values():
        assert "MIGRATE gets only 1000 ms" in cluster.resume()
        assert "IOERR" in resume_with_delay(status=1)
        assert '"" 0 4000 KEYS' in resume_with_delay(*read_arguments(cluster), status=0)
    cluster.assert_moved(b)


def test_a_timeout_that_could_cause_a_failover(start):
    cluster = start(replicas=1)
    _, b, *_ = cluster.interrupt()
    assert "more than half" in cluster.resume("--apply", "--timeout", 4000, status=2)
    cluster.follow()
    cluster.resume("--apply", "--timeout", 4000)
    cluster.assert_moved(b)


@pytest.mark.parametrize("side, command", [(0, "MIGRATE"), (1, "RESTORE-ASKING")])
def test_a_command_of_the_transfer_is_denied(start, side, command):
    cluster = start()
    nodes = cluster.interrupt()
    assert nodes[side]("ACL", "SETUSER", "default", f"-{command}") == "OK"
    for args in ([], ["--apply"]):
        assert f"{nodes[side].address} has renamed {command}, or" in cluster.resume(*args, status=2)
    assert nodes[side]("ACL", "SETUSER", "default", f"+{command}") == "OK"
    cluster.resume("--apply")
    cluster.assert_moved(nodes[1])


@pytest.mark.parametrize("side", [0, 1])
def test_a_master_cannot_save(start, side):
    cluster = start()
    nodes = cluster.interrupt()
    (path := nodes[side].directory / "dump.rdb").mkdir()
    assert nodes[side]("CONFIG", "SET", "save", "3600 1") == "OK" and nodes[side]("BGSAVE")
    wait_until(lambda: get_field(nodes[side], "rdb_last_bgsave_status") == "err")
    assert f"{nodes[side].address} refuses writes" in cluster.resume("--apply", status=2)
    path.rmdir()
    cluster.follow()
    wait_until(lambda: nodes[side]("PING") == "PONG")
    cluster.resume("--apply")
    cluster.assert_moved(nodes[1])


def test_a_source_with_a_renamed_migrate_is_replaced(start):
    cluster = start(settings="--rename-command MIGRATE MOVE-KEYS")
    a, b, _ = cluster.nodes
    cluster.load()
    setslot(b, "IMPORTING", a.id)
    setslot(a, "MIGRATING", b.id)
    for db in cluster.select_each(a):
        assert a("MOVE-KEYS", "127.0.0.1", b.port, "", db, 5000, "KEYS", *KEYS[:20]) == "OK"
    for args in ([], ["--apply"]):
        assert f"{a.address} has renamed MIGRATE" in cluster.resume(*args, status=2)
    cluster.settings = ""
    cluster.fail_over(cluster.add_node(a))
    cluster.resume("--apply")
    cluster.assert_moved(b)


@pytest.mark.parametrize("setting", ["proto-max-bulk-len", "client-query-buffer-limit"])
def test_a_key_is_too_large_for_the_destination(start, setting):
    cluster = start()
    a, b, _ = cluster.nodes
    assert a("SET", "b", os.urandom(3 * 10**6)) == b("CONFIG", "SET", setting, "1mb") == "OK"
    cluster.interrupt()
    assert "may be too large" in cluster.resume(status=2)
    assert cluster.follow() == ["OK"]
    cluster.resume("--apply")
    assert b("STRLEN", "b") == str(3 * 10**6)


@pytest.mark.parametrize("has_slot, has_replica", [(False, False), (True, False), (True, True)])
def test_an_older_destination_is_replaced(start, live_options, monkeypatch, has_slot, has_replica):
    cluster = start(settings=NO_FAILOVER)
    with monkeypatch.context() as patch:
        patch.setattr(live_options, "server", shutil.which("redis-server"))  # Debian's Redis 7.0
        patch.setattr(cluster, "databases", [0])
        a, d = cluster.nodes[0], cluster.add_node()
    cluster.databases = [0]
    cluster.load()
    if has_slot:
        setslot(d, "IMPORTING", a.id, slot=0)
        cluster.resume("--apply", *name_move(d, 0))
    setslot(d, "IMPORTING", a.id)
    setslot(a, "MIGRATING", d.id)
    assert d("ASKING") == d("SET", "b", 1) == "OK"
    if a("MIGRATE", "127.0.0.1", d.port, KEYS[0], 0, 5000) != "OK":
        heir = has_replica and cluster.add_node(d)
        for args in ([], ["--apply"]):
            text = cluster.resume(*args, status=2)
            assert "Give it a replica with" in text and ("and its master" in text) == has_replica
        cluster.follow()
        heir = heir or cluster.add_node(d)
        if has_slot:
            cluster.fail_over(heir)
        cluster.kill(d)
        if not has_slot:
            cluster.resume("--apply", status=2)
            cluster.follow()
        cluster.resume("--apply", *name_move(heir), *name_gone(d))
        load = f"{live_options.server} --port 7777 --bind 127.0.0.1 --dbfilename saved-0.rdb &"
        cluster.run_shell([load, *read_recipe(cluster, "--scan", d := heir)])
    else:
        cluster.resume("--apply")
    cluster.assert_moved(d)
    assert d("GET", "b") == "1"


def test_the_moved_keys_survive_a_restart_of_the_destination(start):
    cluster = start()
    _, b, _ = cluster.interrupt()
    assert cluster.resume("--apply").endswith(f" {b.address}> BGSAVE")
    b("BGSAVE")
    wait_until(lambda: get_field(b, "rdb_bgsave_in_progress") == "0")
    cluster.kill(b)
    b = cluster.restart(b)
    wait_until(lambda: b.info("cluster_state") == "ok")
    cluster.assert_moved(b)


def test_the_destination_has_too_few_databases(start, live_options):
    cluster = start()
    if len(cluster.databases) == 1:
        assert cluster.nodes[0]("SELECT", 1).startswith("-ERR SELECT is not allowed")
        return
    cluster.settings, cluster.databases = "--cluster-databases 1", [0]
    a, *_, d = cluster.interrupt(destination=cluster.add_node())
    assert a("SELECT", 1) == "OK"
    setslot(a, "STABLE")
    assert a("SET", "b", 1) == "OK"
    with cluster.keep_values():
        assert "Give it a replica with a greater value" in cluster.resume("--apply", status=1)
        cluster.settings = "--cluster-databases 2"
        cluster.fail_over(heir := cluster.add_node(d))
        cluster.kill(d)
        cluster.resume("--apply")
    cluster.assert_moved(heir)
    assert heir("SELECT", 1) == "OK" and heir("GET", "b") == "1"


# ---- Keys that both sides have


def test_the_only_good_copy_is_saved_and_restored(start):
    cluster = start(replicas=1)
    a, b, _, a1 = cluster.nodes
    cluster.keys.append(key := b"{b}\xff hash")
    for _ in cluster.select_each(a):
        assert a("HSET", key, "x", 1, "y", 2) == "2" and a("EXPIRE", key, 5000) == "1"
    cluster.interrupt([key, *KEYS[:20]])
    cluster.kill(a)
    cluster.wait_for_promotion(a1)
    setslot(a1, "STABLE")  # Unlike Redis, Valkey has replicated the mark.
    for _ in cluster.select_each(a1):
        assert a1("HSET", key, "z", 3) == "1"
    with cluster.keep_values():
        assert r'"{b}\xff hash"' in cluster.resume(*name_move(b))
        assert r'"{b}\xff hash"' in cluster.resume("--apply", *name_move(b), status=3)
        cluster.assert_moved(b)
        assert b("HGETALL", key) == ["z", "3"]
        (saved,) = cluster.directory.iterdir()
        saved.rename(saved.with_name("keys.redis"))
        *lines, session = read_recipe(cluster, "SHUTDOWN NOSAVE", b)
        read = r'''printf 'HGET "{b}\\xff hash" y\nSHUTDOWN NOSAVE\n' | '''
        assert cluster.run_shell([*lines, read + session]).split()[-1] == "2"
        cluster.run_shell(read_recipe(cluster, "--rdb", b))
    for _ in cluster.select_each(b):
        assert b("HMGET", key, "x", "y", "z") == ["1", "2", None]
        assert 0 < int(b("TTL", key)) <= 5000
