"""`diagnose` on the data of replicas, on partitions, and on fields that it cannot read."""

import re

import pytest

from harness import ROOT
from views import HALF, LINES, A, B, C, R, X, diagnose, edit_line, format_view, format_views

DEAD_A = edit_line(A, "master", "master,fail")
SPLIT_BRAIN = ROOT / "tests/data/dumps/field/split-brain.txt"


def info(host, keys=None, **fields):
    text = f"10.0.0.{host}:6379> info\n" + "".join(f"{k}:{v}\n" for k, v in fields.items())
    return text if keys is None else text + "# Keyspace\n" + f"db0:keys={keys}\n" * (keys > 0)


def replica(host, history, offset, keys, down=9, **fields):
    link = {"master_link_status": "down", "master_link_down_since_seconds": down}
    return info(host, keys, slave_repl_offset=offset, master_replid=history, **link, **fields)


@pytest.mark.parametrize(
    "replies, chosen",
    [
        (replica(4, "a", 900, 205) + replica(5, "a", 7000, 200), 5),
        (replica(4, "a", 900, 205) + replica(5, "b", 7000, 2005), None),
        (replica(4, "a", 900, 205) + replica(5, "b", 7000, 0), 4),
        (replica(4, "a", 900, 205) + replica(5, "b", 7000, 9) + info(2, master_replid="b"), 4),
        (replica(4, "a", 900, 205) + replica(5, "b", 7000, 300, master_replid2="a"), 5),
        (replica(4, "a", 900, 205) + replica(5, "a", 914, 185), None),
        (replica(4, "a", 900, 205) + replica(5, "b", 1, 205, down=-1), None),
        (replica(4, "a", 1, 0, down=-1) + replica(5, "b", 1, 0, down=-1), None),
        (info(4, slave_repl_offset=9) + info(5, slave_repl_offset=70), None),
    ],
)
def test_offsets_compare_only_within_one_history(slotlab, replies, chosen):
    views = format_views((B, C, R, X), {**DEAD_A, X: LINES[R].replace(".4:", ".5:")})
    report = diagnose(slotlab, views + replies)
    expected = [f"On 10.0.0.{chosen}:6379: CLUSTER FAILOVER FORCE"] if chosen else []
    assert report["commands"] == expected and (chosen or report["findings"][0]["no_plan"])


@pytest.mark.parametrize(
    "flags, replies, reason",
    [
        ("slave", info(1, redis_version="8.8.0") + info(4, redis_version="8.6.2"), "rejects"),
        ("slave", info(1, valkey_version="9.1.0") + info(4, redis_version="7.2.4"), "rejects"),
        ("slave", info(4, master_link_status="down"), "is not connected"),
        ("slave,fail", "", "is down"),
    ],
)
def test_keys_move_only_to_working_replicas(slotlab, flags, replies, reason):
    lines = edit_line(R, f"slave {A}", f"{flags} {B}")
    views = format_views(lines=lines, open_slots=HALF)
    finding = diagnose(slotlab, views + replies)["findings"][0]
    assert reason in finding["no_plan"] and "10.0.0.4:6379" in finding["next_step"]


def stream(host, offset, keys):
    name = "master_repl_offset" if host == 1 else "slave_repl_offset"
    return info(host, keys, master_replid="a", **{name: offset})


@pytest.mark.parametrize(
    "replies, status, kinds",
    [
        (stream(1, 900, 5) + stream(4, 900, 4), "failed", "stale-replica"),
        (stream(1, 900, 5) + stream(4, 800, 4), "passed", ""),
        (info(1, 5) + info(4, 0), "inconclusive", "stale-replica"),
        (
            info(4, master_host="10.9.9.9", master_port=6379, master_link_status="down"),
            "failed",
            "stale-replica",
        ),
        (
            info(4, master_host="10.0.0.1", master_port=6379, master_link_status="down"),
            "passed",
            "failed-replica",
        ),
    ],
)
def test_stale_replica(slotlab, replies, status, kinds):
    report = diagnose(slotlab, format_views() + replies)
    assert (report["status"], report["kinds"]) == (status, kinds)


@pytest.mark.parametrize("offset, status", [(900, "passed"), (914, "passed"), (7000, "failed")])
def test_replica_is_ahead_of_a_restarted_master(slotlab, offset, status):
    master = info(1, 5, master_replid="b", master_replid2="a", second_repl_offset=901)
    report = diagnose(slotlab, format_views() + master + replica(4, "a", offset, 5))
    assert report["status"] == status


@pytest.mark.parametrize("failed, status", [(0, "inconclusive"), (1, "passed")])
def test_only_failed_setslots_explain_rejected_commands(slotlab, failed, status):
    calls = {"cmdstat_cluster|setslot": f"calls=3,usec=9,rejected_calls=0,failed_calls={failed}"}
    replies = info(4, unexpected_error_replies=1, **calls)
    assert diagnose(slotlab, format_views() + replies)["status"] == status


@pytest.mark.parametrize("line", ["...", "db0 keys=1205", "db0:keys=1,205,expires=0"])
def test_damaged_keyspace_is_not_empty(slotlab, line):
    views = format_views((B, C, R, X), {**DEAD_A, X: LINES[R].replace(".4:", ".5:")})
    report = diagnose(slotlab, views + replica(4, "a", 900, 5) + replica(5, "b", 7000, 0) + line)
    assert report["commands"] == [] and line in str(report)


def test_replica_of_the_target_may_evict(slotlab):
    views = format_views(lines=edit_line(R, f"slave {A}", f"slave {B}"), open_slots=HALF)
    replies = info(1, used_memory=9000) + info(2, used_memory=1000, maxmemory=0)
    replies += info(4, used_memory=1000, maxmemory=8000, maxmemory_policy="allkeys-lru")
    assert "10.0.0.4:6379 evicts at maxmemory" in str(diagnose(slotlab, views + replies))


def partition(epoch=4, flags="fail"):
    """A is alone, and R has replaced it."""
    majority = {
        **LINES,
        A: f"10.0.0.1:6379@16379 master,{flags} - 0 0 1 disconnected",
        R: f"10.0.0.4:6379@16379 master - 0 0 {epoch} connected 0-5460",
    }
    minority = re.sub(r" (master|slave) ", r" \1,fail? ", format_view(A))
    return minority, format_views((B, C, R), majority)


def test_minority_master_refuses_writes(slotlab):
    report = diagnose(slotlab, "".join(partition()))
    assert "split-brain" not in report["kinds"] and not report["commands"]
    assert "Only 10.0.0.4:6379 accepts writes" in report["findings"][0]["problem"]
    for finding in report["findings"] + report["warnings"]:
        assert finding["next_step"].startswith("First stop the writes to 10.0.0.1:6379 ")


def test_side_with_the_lower_epoch_loses(slotlab):
    text = SPLIT_BRAIN.read_text()
    for epoch, losers in (3, "192.0.2.12:6379"), (2, "192.0.2.11:6379, 192.0.2.12:6379"):
        (finding,) = diagnose(slotlab, text.replace("0 0 1 c", f"0 0 {epoch} c"))["findings"]
        assert finding["next_step"].startswith(f"First stop the writes to {losers} and")


def test_split_brain_before_the_node_timeout(slotlab):
    text = SPLIT_BRAIN.read_text().replace(",fail", "").replace("disc", "c")
    assert diagnose(slotlab, text)["kinds"] == "split-brain"


def test_one_side_does_not_rule_out_a_split_brain(slotlab):
    for side in partition():
        report = diagnose(slotlab, side)
        assert "before you heal it" in (report["findings"] + report["warnings"])[0]["next_step"]


def test_side_that_may_face_a_majority_is_inconclusive(slotlab):
    lines = SPLIT_BRAIN.read_text().splitlines(True)
    for side in lines[:3], lines[3:]:
        report = diagnose(slotlab, "".join(side))
        assert report["status"] == "inconclusive" and "split brain" in report["unknown"][0]


def test_dead_master_s_next_step_names_repair(slotlab):
    (finding,) = diagnose(slotlab, format_views((B, C, R), DEAD_A))["findings"]
    assert "slotlab repair --allow-data-loss" in finding["next_step"]


@pytest.mark.parametrize("separator", ("", ",", "|", ";"))
def test_line_breaks_removed(slotlab, tmp_path, separator):
    def join(**options):
        views = (format_view(id, **options).strip() for id in (A, B, C))
        return "".join(view.replace("\n", separator) + "\n" for view in views)

    assert diagnose(slotlab, join())["status"] == "passed"
    lines = {id: LINES[id] for id in (R, A, B, C)}
    assert diagnose(slotlab, join(lines=lines, open_slots={B: HALF[B]}))["kinds"] == "slot-state"


@pytest.mark.parametrize(
    "old, new, quoted",
    [
        ("0-5460", "SLOTS", "'SLOTS'"),
        ("0-5460", "0..5460", "'0..5460'"),
        ("0-5460", '"0-5460"', "0-5460"),
        ("0-5460\n", "0-5460/", "0-5460/"),
        (B, "node-two", "'node-two'"),
        ("16383\n", "16383\ndb0:keys=many\n", "'db0:keys=many'"),
        ("16383\n", "16383\nused_memory:9,999,999\n", "'used_memory:9,999,999'"),
        ("16383\n", "16383\nrole:sla\n", "'role:sla'"),
        ("16383\n", "16383\ncluster_size:three\n", "'cluster_size:three'"),
        ("0-5460", "0-5460 ]38-", "']38-'"),
        ("0-5460", '0-5460" [38-', "an open slot"),
        ("16383\n", "16383\nno route to host\n", "'no route to host'"),
    ],
)
def test_unreadable_field_is_quoted(slotlab, old, new, quoted):
    report = diagnose(slotlab, format_views().replace(old, new))
    assert (report["status"], report["kinds"]) == ("inconclusive", "")
    assert quoted in " ".join(report["unknown"])


def test_password_is_not_quoted(slotlab):
    assert "secret" not in str(diagnose(slotlab, format_views() + "redis-cli -a secret get x\n"))


def test_missing_address_has_no_invented_cause(slotlab):
    text = format_views(lines={**LINES, X: ":6379@16379 master,fail - 0 0 0 disconnected"})
    assert "another id" not in diagnose(slotlab, text)["warnings"][0]["problem"]


def test_other_servers(slotlab):
    kvrocks = re.sub(r"0 0 \d", "1700000000000 1700000000001 7", format_views())
    for text in kvrocks, format_views() + info(1, dragonfly_version="df-v1.20.0"):
        assert "not a Redis or Valkey cluster" in diagnose(slotlab, text)["impact"]


def test_log_without_a_known_message(slotlab, write_file):
    log = write_file("7:M 02 Mar 2026 10:00:01.411 * Ready to accept connections tcp\n")
    slotlab.expect_error("a log does not show the state", "diagnose", log)


def test_split_brain_from_one_view_of_each_side(slotlab):
    """Recorded from Valkey 9.1.0 after TAKEOVER on one side of a partition of six nodes."""
    text = (ROOT / "tests/data/split-brain-one-view-each.txt").read_text()
    report = diagnose(slotlab, text)
    assert report["kinds"].split() == ["split-brain"] * 3


def count(host, keys):
    return f"10.0.0.{host}:6379> cluster countkeysinslot 5\n(integer) {keys}\n"


def follows(host, port=6379, **fields):
    link = {"master_host": host, "master_port": port, "master_link_status": "up"}
    return info(4, role="slave", **link, **fields)


FULL = {"used_memory": 1500, "maxmemory": 1000, "maxmemory_policy": "noeviction"}


@pytest.mark.parametrize(
    "text, status",
    [
        (info(1, 5000) + info(4, 5000), 0),
        (info(1, 0, master_replid="b") + replica(4, "a", 900, 205), 1),
        (info(1, 0) + info(4, 5000), 3),
        (info(1, 5000) + info(4, 0).replace("10.0.0.4", "redis-3.test"), 3),
        (info(4, unexpected_error_replies=99), 3),
        (f"# [38->-{B}]\n", 3),
        ("*** Connection refused\n", 3),
        ("Error:\n", 3),
        (info(1, 5000) + info(4, 4900), 0),
        (info(1, 30) + info(4, 35), 0),
        (info(1, 5000) + info(4, 2550), 3),
        (info(1, 4000) + info(4, 5000), 3),
        (stream(1, 90000, 5000) + stream(4, 80000, 4500), 0),
        (stream(1, 90000, 5000) + stream(4, 50000, 2550), 3),
        (count(1, 500) + count(4, 498), 0),
        (count(1, 500) + count(4, 0), 3),
        (count(1, 500) + info(4, 0), 3),
        (count(4, 500) + info(1, 0), 3),
        (info(4, role="master"), 3),
        (info(4, role="master").replace("role", "    role"), 3),
        (info(4, role="master").replace("role", "- role"), 3),
        (info(4, role="slave", master_host="10.0.0.1", master_port=6379), 3),
        (follows("10.0.0.1") + info(1, connected_slaves=1), 0),
        (follows("10.0.0.1") + info(1, connected_slaves=0), 3),
        (follows("10.0.0.2"), 3),
        (follows("10.0.0.1", 6380), 3),
        (follows("10.9.9.9", master_replid="a") + info(1, master_replid="a"), 0),
        (follows("10.0.0.2", master_replid="a") + info(1, master_replid="a"), 3),
        (follows("10.0.0.1", master_replid="b") + info(1, master_replid="a"), 3),
        (info(1, **FULL), 3),
        (info(1, **FULL, mem_not_counted_for_evict=900), 0),
        (info(1, cluster_enabled=0), 3),
        (info(1, errorstat_MOVED="count=9", errorstat_CLUSTERDOWN="count=2"), 0),
        ("master_link_status:down\nmaster_link_status:up\n", 3),
        ("# Keyspace\ndb0:keys=5000\n# Keyspace\n", 3),
        ("cluster_known_nodes:4\ncluster_size:3\n", 0),
        ("cluster_known_nodes:3\n", 3),
        ("cluster_size:4\n", 3),
    ],
)
def test_evidence_against_a_healthy_cluster_counts(slotlab, text, status):
    assert slotlab.run("diagnose", "-", input=format_views() + text).returncode == status
