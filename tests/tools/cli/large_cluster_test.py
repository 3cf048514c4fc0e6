"""Tests dumps of more nodes than a search or a simulation holds, and --slots with --to."""

import json
import subprocess

import pytest

from harness import flatten, make_dump, name_address

pytestmark = pytest.mark.check_options("--no-frequency", "--delays", "0")


@pytest.mark.parametrize("shards", [3, 128, 512])
def test_route_has_a_reply_of_each_node(slotlab, write_file, shards):
    dump = write_file(make_dump(shards), "nodes.txt")
    owner = name_address(12182 * shards // 16384)  # CLUSTER KEYSLOT foo
    assert slotlab.output("route", "foo", "--nodes", dump).split()[-1] == owner
    replies = slotlab.output("route", "foo", "--nodes", dump, "--json")
    assert all(name_address(i, replica) in replies for i in range(shards) for replica in (0, 1))


@pytest.mark.no_sanitize
def test_a_large_dump_keeps_the_nodes_that_options_name(slotlab, write_file):
    dump = write_file(make_dump(512), "nodes.txt")
    args = ("--nodes", dump, "--slots", 9600, "--to", name_address(400))
    report = flatten(slotlab.output("check", *args, "--crash", name_address(400, 1)))
    assert "30 of 512 shards" in report
    assert all(name_address(shard) in report for shard in (300, 400, 511))


@pytest.mark.no_sanitize
@pytest.mark.parametrize("flags", [None, "slave,nofailover"])
def test_a_large_dump_keeps_a_shard_that_cannot_fail_over(slotlab, write_file, tmp_path, flags):
    lines = make_dump(150).splitlines(keepends=True)
    lines[201] = lines[201].replace("slave", flags) if flags else ""  # the replica of shard 100
    saved = tmp_path / "mine.yaml"
    args = ("--nodes", write_file("".join(lines), "nodes.txt"), "--crash", "none", "--out", saved)
    report = flatten(slotlab.output("check", *args))
    scenario = saved.read_text()
    master = next(line for line in scenario.splitlines() if line.endswith(name_address(100)))
    assert f"slots: [{lines[200].split()[-1]}]" in master  # only its own
    last = next(line for line in scenario.splitlines() if line.endswith(name_address(149)))
    heir = last.split(":")[0].strip()
    assert f"leaves out 120 uninvolved shards, and {heir} has their slots" in report
    assert "# The simulation leaves out 120 uninvolved shards" in scenario


@pytest.mark.long
@pytest.mark.no_sanitize
def test_120_nodes_get_a_notice_and_20_timed_runs(timed, write_file):
    args = ("--nodes", write_file(make_dump(60), "nodes.txt"), "--crash", "B", "--delays", 0)
    result = timed.run("check", *args, "--json")
    assert "timed runs of 120 nodes" in flatten(result.stderr)
    assert json.loads(result.stdout)["timed_runs"]["runs"] >= 20


@pytest.mark.no_sanitize
def test_a_search_of_too_many_nodes_is_no_all_clear(slotlab, write_file):
    args = ("--nodes", write_file(make_dump(60), "nodes.txt"), "--crash", "none", "--no-reduction")
    assert "a search holds about 100" in flatten(slotlab.output("check", *args, status=3))


def test_limits_are_named(slotlab, write_file):
    slotlab.expect_error("at most 2000", "check", "--nodes", write_file(make_dump(1001), "a.txt"))
    slotlab.expect_error("involves 242 nodes", "check", "operations/remove-a-shard", "--nodes",
                         write_file(make_dump(121), "b.txt"))


def test_a_cut_that_would_lose_the_majority_is_refused(slotlab, write_file):
    dump = write_file(make_dump(200), "nodes.txt")
    crashed = "+".join(name_address(shard) for shard in range(2, 200, 3))
    slotlab.expect_error("majority", "check", "--nodes", dump, "--crash", crashed)


def test_a_list_of_ranges_moves_to_the_named_master(timed, tmp_path):
    saved = tmp_path / "mine.yaml"
    common = ("--runs", 2, "--delays", 0)
    args = ("--slots", "6000-6001,10-12,11", "--to", "C", "--crash", "none", "--out", saved)
    report = timed.json("check", *args, *common)
    moves = [{"from": "A", "to": "C", "slots": "10-12"},
             {"from": "B", "to": "C", "slots": "6000-6001"}]
    assert report["afterwards"]["moves"] == moves
    assert timed.json("check", saved, *common)["afterwards"]["moves"] == moves


def test_a_script_fails_at_the_move_that_it_cannot_make(slotlab, write_file):
    args = ("operations/add-a-shard", "--nodes", write_file(make_dump(3), "nodes.txt"))
    last = slotlab.json("check", *args, "--slots", "10-11")["plan"][-1]
    result = subprocess.run(["sh", "-ec", last], capture_output=True, text=True, check=False)
    assert result.returncode == 1 and "Move the slots to D yourself" in result.stderr


@pytest.mark.parametrize("args, message", [
    (("--to", "A"), "already owns"),
    (("--to", "B1"), "is a replica of B"),
    (("--to", "Z"), "unknown node"),
    (("--slots", "1,,2"), "neither a slot nor a range"),
    (("operations/add-a-shard", "--to", "B"), "its own destination"),
])
def test_impossible_moves_are_refused(slotlab, args, message):
    slotlab.expect_error(message, "check", *args)
