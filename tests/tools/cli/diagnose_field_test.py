"""`diagnose` on the kinds of text that people paste in bug reports.

The files in data/dumps/field were recorded from broken clusters or rebuilt from public threads.
Their expected diagnoses come from the way in which each cluster was broken and restored.
"""

import html
import json
import re
import textwrap

import pytest

from harness import ROOT
from views import HALF, LINES, A, B, C, R, X, diagnose, edit_line, format_view, format_views

FIELD = ROOT / "tests/data/dumps/field"
DEAD_A = edit_line(A, "master", "master,fail")


def abbreviate(text):
    return re.sub(r"192\.0\.2|:6379|(?<=\b[0-9a-f]{4})[0-9a-f]{36}", "", " ".join(text.split()))


# The exit status, the kinds of findings, and phrases of the report.
ANSWERS = {
    "all-addresses-changed": (1, "changed-addresses", "is down", "198.51.100.12 (was .12)"),
    "check-half-moved": (1, "slot-state", "Slot 3300: half migrated from .11 to .12"),
    "dead-replica": (0, "failed-replica", "Replica .15", ".12 has no other", "Restart it"),
    "importing-one-text": (1, "slot-state", "Slots 100, 250", "above all of .11 (the owner)"),
    "info-only": (1, "lost-quorum", "is down", "10,923 slots (67 %)", "CLUSTER NODES"),
    "json-log": (1, "failed-master", "Master .13", "has no replica"),
    "line-breaks-removed": (0, "", "all slots are served"),
    "master-forgotten": (1, "failed-master", "Master .11", "no election can succeed"),
    "node-never-joined": (1, "unjoined-node", ".14 is in no cluster", "Do not assign slots"),
    "one-of-two-masters-dead": (1, "lost-quorum failed-master", "is down", "1 of 2", "Restart"),
    "pod-with-new-id": (1, "unjoined-node", ".11 is in no cluster", "has a new id"),
    "replica-not-promoted": (1, "failed-master", "validity-factor", ".14 has the data"),
    "replica-with-slots": (1, "wrong-role", "Replica .15 claims 1,821 slots (0-1820)", "READONLY"),
    "server-log": (1, "log-message log-message", "'?' as its master's address", "CLUSTER NODES"),
    "server-without-epochs": (3, "", "not a Redis or Valkey cluster"),
    "shards-dead-master": (1, "failed-master", "(0-5460)", "24073 (offset 0) was not promoted"),
    "shell-characters-in-address": (3, "", "the address is ignored"),
    "split-brain": (1, "split-brain", "Both are up and accept", "First stop the writes to .11 "),
    "stuck-handshake": (0, "handshake", "handshake with .17", "bus port", "CLUSTER FORGET"),
    "tls-shard-id-mismatch": (3, "shard-id", "Replica .14 has another shard id"),
}
COMMANDS = {
    "all-addresses-changed": [
        f"On 198.51.100.11: CLUSTER MEET 198.51.100.{i} 6379" for i in range(12, 17)
    ],
    "master-forgotten": ["On .14: CLUSTER FAILOVER TAKEOVER"],
    "one-of-two-masters-dead": ["On .14: CLUSTER FAILOVER TAKEOVER"],
    "pod-with-new-id": [
        "On .11: CLUSTER MEET .14 6379",
        "On .11: CLUSTER REPLICATE 73bf",
        *(f"On .{i}: CLUSTER FORGET 7686" for i in range(12, 17)),
    ],
    "replica-not-promoted": ["On .14: CLUSTER FAILOVER FORCE"],
    "replica-with-slots": ["On .15: CLUSTER DELSLOTSRANGE 0 1820"],
    "shards-dead-master": ["On 127.0.0.1:24073: CLUSTER FAILOVER FORCE"],
}


@pytest.mark.parametrize("path", sorted(FIELD.glob("*.txt")), ids=lambda path: path.stem)
def test_field_reports(slotlab, path):
    status, kinds, *phrases = ANSWERS[path.stem]
    result = slotlab.run("diagnose", path)
    assert result.returncode == status
    assert not re.search(r"\$\(|<host", result.stdout)
    for phrase in phrases:
        assert phrase in abbreviate(result.stdout)
    report = diagnose(slotlab, path.read_text())
    assert report["kinds"] == kinds
    assert [abbreviate(line) for line in report["commands"]] == COMMANDS.get(path.stem, [])


def test_order_of_the_report(slotlab):
    text = slotlab.run("diagnose", FIELD / "replica-not-promoted.txt").stdout
    labels = ["PROBLEM: the cluster is down", "Cause:", "At risk:", "Plan:", "Not checked:"]
    assert re.match(".*".join(labels), text, re.S)


def map_lines(function):
    return lambda text: "\n".join(map(function, text.splitlines()))


def wrap(width):
    return map_lines(lambda line: textwrap.fill(line, width, break_on_hyphens=False))


CONTAINERS = {
    "log-prefix": map_lines("2024-05-01T10:00:00Z INFO [pod/redis-0] {}".format),
    "quotation": map_lines("> {}".format),
    "colours": map_lines("\x1b[32;1m{}\x1b[0m".format),
    "json-per-line": map_lines(lambda line: json.dumps({"log": line + "\n", "stream": "stdout"})),
    "json": lambda text: json.dumps({"ts": 1, "out": text, "pid": 7}).replace("<", "\\u003c"),
    "nested-json": lambda text: json.dumps({"log": json.dumps({"out": text})}),
    "python": lambda text: repr(text.encode()),
    "syslog": lambda text: "May 1 host check: " + text.replace("\n", "#012"),
    "html": html.escape,
    "double-spaced": lambda text: text.replace("\n", "\r\n\r\n"),
}
NODE_LINE_CONTAINERS = {
    "markdown": lambda text: re.sub(r"[][]", r"\\\g<0>", text),
    "table": map_lines(lambda line: f"|{line.replace(' ', '|')}|" if "connected" in line else line),
    "carriage-returns": lambda text: text.replace("\n", "\r"),
    "joined": lambda text: text.replace("\n", " "),
    "interleaved": map_lines("{}\nanother log record".format),
    **{f"wrapped-{width}": wrap(width) for width in (72, 80, 100)},
}


def summarize(report):
    return [(each["kind"], each["nodes"], each["slots"]) for each in report["findings"]]


@pytest.mark.parametrize("name", ("importing-one-text", "check-half-moved", "shards-dead-master"))
def test_output_inside_other_text(slotlab, name):
    text = (FIELD / f"{name}.txt").read_text()
    expected = summarize(diagnose(slotlab, text))
    for label, embed in (CONTAINERS | (NODE_LINE_CONTAINERS if "myself" in text else {})).items():
        assert summarize(diagnose(slotlab, embed(text))) == expected, label


def test_utf_16(slotlab, tmp_path):
    (tmp_path / "views.txt").write_text(format_views(), encoding="utf-16", newline="\r\n")
    assert slotlab.run("diagnose", tmp_path / "views.txt").returncode == 0


def test_number_after_a_view_is_not_a_slot(slotlab):
    assert diagnose(slotlab, format_views() + "12\n")["kinds"] == ""


def test_views_without_prompts(slotlab):
    text = (FIELD / "pod-with-new-id.txt").read_text()
    assert summarize(diagnose(slotlab, re.sub(r"\$ .*", "", text))) == [
        ("unjoined-node", ["192.0.2.11:6379"], [])
    ]


def test_excerpt_does_not_imply_unassigned_slots(slotlab):
    two = format_view(A, {id: LINES[id] for id in (A, B)})
    assert diagnose(slotlab, two)["unserved_slots"] == 5461
    for text in (
        two + "...\n",
        two + f"{C} 10.0.0.3:6379@16379 master - 0\n",
        two.replace("myself,", ""),
        "$ redis-cli cluster nodes | head -2\n" + two,
    ):
        report = diagnose(slotlab, text)
        assert (report["status"], report["kinds"]) == ("inconclusive", "")


def test_redacted_input_gets_a_diagnosis_but_no_commands(slotlab):
    text = format_views((B, C, R), DEAD_A)
    for redacted in re.sub(r"(\w{6})\w{34}", r"\1...", text), text.replace("10.0.0.", "<ip>"):
        report = diagnose(slotlab, redacted)
        assert (report["kinds"], report["commands"]) == ("failed-master", [])
    report = diagnose(slotlab, re.sub(r"(\w{6})\w{34}", r"\1...", format_views(open_slots=HALF)))
    assert (report["kinds"], report["commands"]) == ("slot-state", [])


def test_state_before_the_incident_is_ignored(slotlab):
    before = format_views().replace(" 0 0 ", " 0 1000 ")
    after = format_views((B, C), DEAD_A).replace(" 0 0 ", " 2000 1500 ")
    saved = format_views([A]) + "vars currentEpoch 3 lastVoteEpoch 0\n"
    for text in before + after, after + before, saved + after:
        report = diagnose(slotlab, text)
        assert report["kinds"] == "failed-master" and "later state" in report["unknown"][0]


@pytest.mark.parametrize("offsets, chosen", [((), None), ((9, 70), 5), ((70, 9), 4)])
def test_failover_needs_the_highest_offset(slotlab, offsets, chosen):
    text = format_views((B, C, R, X), {**DEAD_A, X: LINES[R].replace(".4:", ".5:")})
    for host, offset in enumerate(offsets, 4):
        text += f"10.0.0.{host}:6379> info replication\nslave_repl_offset:{offset}\n"
        text += f"master_replid:{X}\n"
    expected = [f"On 10.0.0.{chosen}:6379: CLUSTER FAILOVER FORCE"] if chosen else []
    assert diagnose(slotlab, text)["commands"] == expected


def with_node(line, nodes=(A, B, C)):
    return format_views(nodes, {**LINES, X: line})


def with_versions(master, replica):
    return format_views() + "".join(
        f"10.0.0.{host}:6379> info server\n{version.replace('-', '_version:')}\n"
        for host, version in ((1, master), (4, replica))
    )


ISOLATED = re.sub(r" (master|slave) ", r" \1,fail? ", format_view(A))
CYCLE = {**LINES, A: f"10.0.0.1:6379@16379 slave {R} 0 0 1 connected"}
NO_ADDRESS = edit_line(A, "master", "master,noaddr")
NO_WRITES = "10.0.0.1:6379> info replication\nmin_slaves_good_slaves:0\n"
CHECK_WARNING = f"M: {A} 10.0.0.1:6379\nNode 10.0.0.1:6379 has slots in migrating state 7.\n"
SUMMARY = "10.0.0.1:6379 (aaaaaaaa...) -> 1 keys | {} slots | 0 slaves.\n"
CHECK = f"""\
Could not connect to Redis at 10.0.0.1:6379: Connection refused
>>> Performing Cluster Check (using node 10.0.0.2:6379)
M: {B} 10.0.0.2:6379
   slots:[5461-16383] (10923 slots) master
S: {R} 10.0.0.4:6379
   slots: (0 slots) slave
   replicates {A}
[ERR] Not all 16384 slots are covered by nodes.
"""


@pytest.mark.parametrize(
    "text, status, kinds",
    [
        (with_node(":0@0 master,fail,noaddr - 0 0 0 disconnected"), "passed", "stale-entry"),
        (with_node(LINES[R].replace("slave", "slave,fail")), "passed", "stale-entry"),
        (with_node(f"10.0.0.5:6379@16379 slave {R} 0 0 1 connected"), "passed", "wrong-role"),
        (with_node("10.0.0.5:1 master - 0 0 0 connected", (A, B, C, X)), "passed", "wrong-role"),
        (format_views(LINES, CYCLE), "failed", "slot-state wrong-role wrong-role"),
        (format_views().replace("10.0.0.1", "10.9.9.9", 1), "passed", "changed-addresses"),
        (format_views().replace("10.0.0.4", "127.0.0.1"), "passed", "changed-addresses"),
        (format_views(lines=edit_line(B, " 2 ", " 1 ")), "inconclusive", "epoch-collision"),
        (ISOLATED.replace("connected", "disconnected"), "failed", "lost-quorum"),
        (ISOLATED, "failed", "lost-quorum incompatible-versions"),
        (with_versions("redis-7.0.15", "redis-6.2.6"), "passed", "incompatible-versions"),
        (with_versions("redis-7.4.7", "valkey-8.0.1"), "passed", "incompatible-versions"),
        (with_versions("redis-7.2.4", "valkey-8.0.1"), "passed", ""),
        (format_views(open_slots={A: f" `[7->-{B}]`"}), "inconclusive", ""),
        (format_views(LINES, open_slots={R: HALF[A]}), "passed", "wrong-role"),
        (format_views() + "cluster_state:ok\ncluster_known_nodes:5\n", "inconclusive", ""),
        (format_views() + NO_WRITES, "inconclusive", "cluster-state"),
        (format_views() + CHECK_WARNING, "failed", "log-message"),
        (format_views() + format_view(R, NO_ADDRESS), "failed", "changed-addresses"),
        (format_views() + "aof_last_write_status:err\n", "inconclusive", ""),
        (format_views() + "10.0.0.1:6379> info\nrole:slave\n", "inconclusive", ""),
        (ISOLATED.replace(" connected", " disconnected") + format_view(R), "failed", "partition"),
        ("Error: Too many Cluster redirections.", "failed", "log-message"),
        (CHECK, "failed", "failed-master slot-state"),
        (SUMMARY.format(16384), "inconclusive", ""),
        (SUMMARY.format(5461), "failed", "log-message"),
        ("[WARNING] Slot 100 has 2 owners:\n", "failed", "log-message"),
        ("[ERR] Calling MIGRATE: IOERR error or timeout reading\n", "failed", "log-message"),
        ("cluster_state:fail cluster_slots_assigned:0", "failed", "no-slots"),
        ("cluster_slots_assigned=0, cluster_known_nodes=1", "failed", "unjoined-node"),
        ("cluster_state:ok\ncluster_slots_ok:16384\n", "inconclusive", ""),
        ("1:S 01 May # Can't handle RDB format version 11\n", "failed", "log-message"),
        ("1:M 01 May # Cluster state changed: fail\n", "failed", "log-message"),
    ],
)
def test_kinds_of_findings(slotlab, text, status, kinds):
    report = diagnose(slotlab, text)
    assert (report["status"], report["kinds"]) == (status, kinds)


def test_running_node_without_an_address_is_met(slotlab):
    lost = edit_line(B, "10.0.0.2:6379@16379 master", ":0@0 master,noaddr")
    report = diagnose(slotlab, format_view(A, lost) + format_view(C))
    assert report["kinds"] == "changed-addresses"
    assert report["commands"] == ["On 10.0.0.1:6379: CLUSTER MEET 10.0.0.2 6379"]


def test_empty_master_at_a_failed_master_s_address(slotlab):
    """Its data files may have the keys, so it must not become a replica."""
    lines = {id: DEAD_A[id] for id in (A, B, C)}
    lines[X] = "10.0.0.1:6379@16379 master - 0 0 0 connected"
    report = diagnose(slotlab, format_view(B, lines))
    assert report["kinds"] == "failed-master" and "another id" in report["findings"][0]["problem"]


def test_lone_node_with_some_slots(slotlab):
    (finding,) = diagnose(slotlab, format_view(A, {A: LINES[A]}))["findings"]
    assert "knows no other node" in finding["problem"] and "MEET" in finding["next_step"]
    assert finding["data_at_risk"].startswith("unknown")


def test_scenario_has_an_unowned_slot(slotlab, tmp_path):
    gap = format_views(lines=edit_line(A, "0-5460", "0-5459"))
    slotlab.run("diagnose", "-", "--scenario", tmp_path / "gap.yaml", input=gap)
    output = slotlab.run("check", tmp_path / "gap.yaml", "--quiet").stdout
    assert re.search("slot-has-owner +VIOLATED", output)


def test_text_that_resembles_a_model_name_is_kept(slotlab):
    text = format_views(open_slots=HALF).replace("10.0.0.1", "B").replace("10.0.0.2", "A")
    (finding,) = diagnose(slotlab, text)["findings"]
    assert finding["problem"] == "half migrated from B:6379 to A:6379"
    assert finding["commands"][0].startswith("On B:6379: MIGRATE A 6379")
