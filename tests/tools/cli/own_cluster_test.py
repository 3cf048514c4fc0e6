"""Tests --nodes. The files in tests/data/nodes are replies of real servers to CLUSTER NODES."""

import random
import re

import pytest

from harness import ROOT, SEED, assert_rejected, split_report

pytestmark = pytest.mark.check_options("--no-frequency", "--delays", "0")

DUMPS = ROOT / "tests/data/nodes"
SIX_SHARDS = (DUMPS / "six-shards.txt").read_text()
REAL = ["six-shards", "redis-6.2.6", "redis-8.8.0-ipv6", "valkey-9.1.0-hostnames"]


def generate_dump(masters, replicas, ranges):
    generator = random.Random(SEED)
    ids = [f"{generator.getrandbits(160):040x}" for _ in range(masters * (1 + replicas))]
    epochs = generator.sample(range(1, 1000), masters)
    starts = [0, *sorted(generator.sample(range(10, 16384, 2), ranges - 1)), 16384]
    slots = [f"{first}-{end - 1}" for first, end in zip(starts, starts[1:])]
    lines = []
    for i, node in enumerate(ids):
        role = f"slave {ids[i % masters]}" if i >= masters else "master -"
        owned = " ".join(slots[i::masters]) if i < masters else ""
        lines.append(
            f"{node} 10.0.0.{i}:6379@16379 {'myself,' * (i == 1)}{role} 0 0 "
            f"{epochs[i % masters]} connected {owned}\n"
        )
    return "".join(generator.sample(lines, len(lines)))


def assert_keeps_cluster(slotlab, dump, tmp_path):
    """Compares each line of the dump with the saved scenario, and their answers."""
    path = tmp_path / "mine.yaml"
    report = slotlab.output("check", "--nodes", dump, "--crash", "B", "--out", path, status=1)
    saved = re.findall(r'(?m)^  (\w+): \{id: "(\w+)"(.*)\}  # (.*)$', path.read_text())
    nodes = {node_id: (name, keys, address) for name, node_id, keys, address in saved}
    lines = [line.split() for line in dump.read_text().splitlines()]
    assert len(nodes) == len(lines)
    lowest_slots = {}
    for node_id, address, _, master, _, _, epoch, _, *slots in lines:
        name, keys, comment = nodes[node_id]
        assert comment.translate({ord(c): "" for c in "[]"}).startswith(address.split("@")[0])
        assert address.partition(",")[2] in comment
        assert f"{name} is {comment}" in " ".join(report.split())
        if master != "-":
            assert keys == f", replica-of: {nodes[master][0]}" and name[:-1] == nodes[master][0]
            continue
        assert keys.startswith(f", epoch: {epoch}" + f", slots: [{', '.join(slots)}]" * bool(slots))
        lowest_slots[name] = int(slots[0].split("-")[0]) if slots else 16384
    by_name = sorted(lowest_slots, key=lambda name: (len(name), name))
    assert by_name == sorted(lowest_slots, key=lowest_slots.get)
    assert re.search(r"while slot \d moves from A to B", report)
    without_nodes = re.sub(r"(?m)^(Nodes|Saved) .*\n( .*\n)*", "", report)
    assert slotlab.output("check", path, status=1) == without_nodes


@pytest.mark.parametrize("name", REAL)
@pytest.mark.long
def test_dumps_of_real_servers(slotlab, tmp_path, name):
    assert_keeps_cluster(slotlab, DUMPS / f"{name}.txt", tmp_path)


@pytest.mark.long
@pytest.mark.no_sanitize
@pytest.mark.parametrize("size", [(50, 1, 50), (3, 2, 400), (25, 3, 2000)])
def test_large_and_scattered_clusters(slotlab, write_file, tmp_path, size):
    assert_keeps_cluster(slotlab, write_file(generate_dump(*size), "nodes.txt"), tmp_path)


def test_a_cell_of_crash_points_names_the_dump(slotlab):
    args = ("crash-points", "--nodes", "tests/data/nodes/six-shards.txt", "--process", "operator")
    text = " ".join(slotlab.output(*args).replace("\\", "").split())
    assert "B is 127.0.0.1:23001" in text and "on 6 masters and 6 replicas" in text
    assert "--nodes tests/data/nodes/six-shards.txt" in text and "--masters" not in text


@pytest.mark.parametrize(
    "old, new, line, message",
    [
        ("@23101 master", "@23101 master,fail", 3, "has failed"),
        ("@23110 slave", "@23110 slave,fail?", 4, "does not reply"),
        ("@23110 slave", "@23110 slave,noaddr", 4, "has no address"),
        ("5431 2 connected", "5431 2 disconnected", 4, "is disconnected"),
        ("0-2730", f"0-2730 [7->-{SIX_SHARDS[:40]}]", 2, "is migrating slot 7"),
        ("2731-5460", "2730-5460", 3, "slot 2730"),
        ("2731-5460", "2732-5460", 12, "without an owner of slot 2731"),
        ("4423 2 connected", "4423 1 connected", 3, "same config epoch"),
        ("slave f0cf", "slave 00cf", 4, "does not list"),
        ("4423 2 connected", "4423 x connected", 3, "a config epoch"),
        ("2731-5460", "2731-\x1b[31m", 3, "slot"),
    ],
)
def test_an_unhealthy_or_garbled_line_is_refused(slotlab, write_file, old, new, line, message):
    assert SIX_SHARDS.count(old) == 1
    result = slotlab.run("check", "--nodes", write_file(SIX_SHARDS.replace(old, new), "nodes.txt"))
    assert_rejected(result, f"nodes.txt:{line}:", message)
    assert "\x1b" not in result.stderr


def test_a_truncated_dump_is_refused(slotlab, write_file, tmp_path):
    for size in range(0, len(SIX_SHARDS) - 1, 41):
        path = write_file(SIX_SHARDS[:size], "nodes.txt")
        assert_rejected(slotlab.run("check", "--nodes", path, "--out", tmp_path / "mine.yaml"))
    assert not (tmp_path / "mine.yaml").exists()


def test_a_dump_has_the_whole_cluster(slotlab):
    dump = DUMPS / "six-shards.txt"
    for other in ("--masters", 4), ("--replicas", 2), ("demo/right-order",):
        assert_rejected(slotlab.run("check", "--nodes", dump, *other))
    slotlab.expect_error("use 'slotlab check --nodes FILE'", "check", dump)


FIVE_SHARDS = "tests/data/nodes/five-shards.txt"  # of Redis 8.8.0, with its prompt
THREE_SHARDS = "tests/data/nodes/three-shards.txt"


def test_an_address_names_a_node(slotlab):
    def check(*args):
        return slotlab.run("check", "--nodes", THREE_SHARDS, *args).stdout

    assert check("--crash", "127.0.0.1:7002+127.0.0.1:7006@17006") == check("--crash", "B+B1") != ""
    assert check("--partition", "127.0.0.1:7001") == check("--partition", "A") != ""
    slotlab.expect_error("add the port", "check", "--nodes", THREE_SHARDS, "--crash", "127.0.0.1")


def test_the_answer_warns_of_a_managed_service(slotlab):
    args = ("--nodes", DUMPS / "managed-service.txt")
    assert "ElastiCache" in split_report(slotlab.run("check", *args).stdout)["Answer"]
    assert "ElastiCache" in slotlab.run("crash-points", *args, "--process", "operator").stdout


def test_slots_move_to_an_empty_master(slotlab, write_file):
    dump = (ROOT / THREE_SHARDS).read_text() + "d" * 40
    path = write_file(dump + " 127.0.0.1:7007@17007 master - 0 0 0 connected\n", "nodes.txt")
    slotlab.expect(0, "from A to D", "check", "--nodes", path, "--slots", "0-9", "--crash", "none")


@pytest.mark.parametrize("args, message", [
    (("operations/add-a-shard", "--shard", "A"), "adds a new shard"),
    (("operations/remove-a-shard", "--slots", "0-9"), "all slots of the shard move"),
    (("operations/remove-a-shard", "--shard", "Z"), "--shard"),
    (("operations/rolling-failover", "--slots", "0-9", "--atomic"), "omit --slots"),
    (("--shard", "A"), "needs an operation"),
])
def test_an_option_that_an_operation_would_ignore_is_refused(slotlab, args, message):
    slotlab.expect_error(message, "check", "--nodes", THREE_SHARDS, *args)
