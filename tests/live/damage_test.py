"""Whether one binary does more damage than another, in `compare`, `check` and `fuzz`.

Two releases stand for a patch. Valkey replicates the state of an open slot, and Redis does not. So
on Redis, the keys that have moved become unreadable if a replica replaces the destination.
SOURCE: valkey-io/valkey#445.
"""

import json
import os
import subprocess
import xml.etree.ElementTree as ElementTree

import pytest
from harness import HANG_SECONDS, install_server, patch_server

FAILOVER = ("--only", "damage/manual/failover/destination-abandoned/after-3/third-first")


@pytest.fixture
def redis():
    return str(install_server("redis-8.8.0"))


@pytest.fixture
def valkey():
    return str(install_server("valkey-9.1.0"))


def run_in_shell(slotlab, command):
    path = os.pathsep.join([os.path.dirname(slotlab.path), os.environ["PATH"]])
    options = {"env": os.environ | {"PATH": path}, "timeout": HANG_SECONDS}
    return subprocess.run(["bash", "-c", command], capture_output=True, text=True, **options)


def test_worse_build_fails_with_a_story_that_repeats(slotlab, redis, valkey, tmp_path):
    args = ("compare", redis, "--against", valkey, *FAILOVER, "--junit", tmp_path / "a.xml")
    report = slotlab.json(*args, status=1)
    (finding,) = report["damage"]["worse"]
    assert (report["answer"], finding["name"]) == ("WORSE", "unserved-keys:manual/failover")
    assert "3300" in report["headline"] and finding["cause"]
    assert (finding["new_runs"], finding["old_runs"]) == (finding["runs"], 0)
    failed = ElementTree.parse(tmp_path / "a.xml").findall(".//testcase[failure]")
    assert [finding["name"] in each.get("name") for each in failed] == [True]

    on_redis = run_in_shell(slotlab, finding["reproduce"]).stdout
    on_valkey = run_in_shell(slotlab, finding["reproduce"].replace(redis, valkey)).stdout
    assert "outage" in on_redis.splitlines()[0].lower(), on_redis
    assert on_valkey.startswith("NO FAILURE FOUND"), on_valkey

    text = slotlab.expect(0, "apart from the damage that you", *args, "--accept", finding["name"])
    assert text.startswith("NOT WORSE") and "Unused" not in text


def test_better_build_passes(slotlab, redis, valkey):
    text = slotlab.output("compare", valkey, "--against", redis, *FAILOVER)
    assert text.startswith("BETTER: the old build has an outage")


def test_accepted_difference_does_not_accept_its_damage(slotlab, write_file, tmp_path):
    """The new binary saves an importing slot as a migrating one, which matters after a restart."""
    new = patch_server("redis-server", "[%d-<-%.40s]", "[%d->-%.40s]", tmp_path)
    path = write_file("runs: {opened: '<open>; inspect B'}", "own.runs")
    args = ("compare", new, "--against", "redis-server", "--run", path, "--only", "own")
    report = slotlab.json(*args, status=1)
    names = ",".join(each["name"] for each in report["findings"])
    report = slotlab.json(*args, "--accept", names, status=1)
    assert report["answer"] == "WORSE" and all(each["accepted"] for each in report["findings"])
    assert report["damage"]["worse"][0]["run"].endswith("/restart")


def test_difference_in_a_transcript_is_continued(slotlab, tmp_path):
    new = patch_server("redis-server", "not the owner of hash", "not the OWNER of hash", tmp_path)
    only = ("--only", "transcript/setslot-migrating-guards")
    report = slotlab.json("compare", new, "--against", "redis-server", *only, status=1)
    assert report["answer"] == "DIFFERENT" and report["damage"]["runs"]


def test_refused_command_is_not_followed_by_damage(slotlab, write_file, tmp_path):
    """The run gives the slot away although MIGRATE has failed, which no operator would do."""
    new = patch_server("redis-server", "RESTORE-ASKING", "RESTORE-ASKINX", tmp_path)
    steps = '<open>; A> MIGRATE B "" 0 5000 KEYS {b}1; B> CLUSTER SETSLOT 3300 NODE B; advance 2s'
    path = write_file(f"runs: {{moved: '{steps}'}}", "own.runs")
    args = ("compare", new, "--against", "redis-server", "--run", path, "--only", "own")
    assert slotlab.json(*args, status=1)["damage"]["worse"] == []


def test_migration_that_fails_on_both_builds_clears_nothing(slotlab, tmp_path):
    server = patch_server("redis-server", "RESTORE-ASKING", "RESTORE-ASKINX", tmp_path)
    only = ("--only", "damage/manual/wait/then-finish/after-3/third-first")
    slotlab.expect(3, "has no verdict", "compare", server, "--against", server, *only)


def test_script_that_stops_early_clears_nothing(slotlab, redis, valkey, write_file):
    """Only Valkey has the command, so the build that stops there must not look better."""
    path = write_file(
        """
        title: t
        cluster: {A: {slots: [0-16383], keys: {7: 1}}, B: {}}
        script:
          - {to: A, send: CLUSTER GETSLOTMIGRATIONS}
          - {crash: A}
        """
    )
    args = ("compare", redis, "--against", valkey, "--run", path, "--only", "own/damage")
    assert slotlab.json(*args, status=3)["damage"]["better"] == []


def test_named_property_hides_no_damage(slotlab, redis, valkey, write_file):
    path = write_file(
        """
        title: t
        cluster: {masters: 3, replicas: 1, keys: {7: 1}}
        servers: {node-timeout-ms: 1000}
        script:
          - {migrate: 7, to: B, last-step: 3}
          - {to: B1, send: CLUSTER FAILOVER}
        check: {always: [slot-has-owner]}
        """
    )
    report = slotlab.json("check", path, "--server", redis, "--against", valkey, status=1)
    assert report["damage"]["worse"][0]["kind"] == "unserved-keys"


def test_check_compares_its_timed_and_random_runs(slotlab, redis, valkey):
    question = ("check", "--failover", "B", "--between", "3,4", "--runs", 2)
    report = slotlab.json(*question, "--server", redis, "--against", valkey, status=1)
    assert report["answer"] == "WORSE"
    assert {"random", "timed"} <= set(report["damage"]["runs"])


def test_named_binaries_do_not_replace_the_old_build(slotlab, redis, valkey, write_file):
    path = write_file("{title: t, cluster: {A: {slots: [0], binary: x}}, script: [{sleep: 1s}]}")
    servers = ("--server", redis, "--server", "x=redis-server", "--against", valkey)
    slotlab.expect_error("no node runs that", "check", path, *servers)


def test_fuzz_does_not_pass_without_the_requested_runs(slotlab, valkey):
    args = ("fuzz", "--server", valkey, "--against", valkey, "--runs", "1M", "--max-time", "3s")
    assert "time limit reached" in str(slotlab.json(*args, status=3)["unchecked"])


def test_fuzz_finds_no_new_damage_in_the_same_build(slotlab, valkey):
    report = slotlab.json("fuzz", "--server", valkey, "--against", valkey, "--runs", 20)
    assert (report["answer"], report["damage"]["further_runs"]) == ("NOT WORSE", 0)


def test_crash_with_only_some_seeds_is_worse(slotlab, redis, tmp_path, write_file):
    """Only the new binary has the DEBUG subcommand, which the run sends with half of the seeds.
    So the chance that none of 24 seeds shows the crash is below 1e-7."""
    old = patch_server(redis, "segfault\0", "segfaulx\0", tmp_path)
    script = "if redis.call('SPOP','b') == 'x' then redis.pcall('DEBUG','segfault') end"
    path = write_file(f"""runs:
  x: |
    A> DEBUG SET-DISABLE-DENY-SCRIPTS 1; A> DEL b; A> SADD b x y; A> EVAL "{script}" 1 b; A> DEL b
""", "own.runs")
    args = ("compare", redis, "--against", old, "--run", path, "--only", "own", "--json", "--seed")
    reports = (json.loads(slotlab.run(*args, seed).stdout) for seed in range(1, 25))
    report = next(each for each in reports if each["answer"] != "SAME")
    (finding,) = report["damage"]["worse"]
    assert (report["answer"], finding["kind"]) == ("WORSE", "no-server-crash")
