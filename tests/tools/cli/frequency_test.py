"""Tests the estimate of how often a fault does damage.

Each test must hold for any seed. It asserts either what is true of every run, or a share with a
chance of a false alarm below 1e-6.
"""

import json
import math
import re

import pytest

from harness import SEED, find_told, flatten, is_unchecked, list_failures, mask_json, split_report

RESHARD = "tests/data/frequency/reshard.yaml"
# Without the migrating state, A accepts writes of keys that have moved.
NO_STEP_2 = """title: t
cluster: {masters: 3, replicas: 1}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}
"""
ONE_SLOT = "title: t\ncluster: {masters: 3, replicas: 1}\noperator: {migrate: 7, from: A, to: B}\n"
# Each step takes 1 ms, with its round trip. An operator can abort only during its three steps.
# Between the first two commands, that leaves the slot without an owner, with a chance of 1 in 3.
THIRD = """title: A slot is deleted and added again
dialect: redis-8
cluster: {A: {epoch: 1, slots: [5-20]}}
operator:
  fair: true
  steps:
    - {step: 1, to: A, send: CLUSTER DELSLOTS 5}
    - {step: 2, to: A, send: CLUSTER ADDSLOTS 5}
    - {step: 3, to: A, send: CLUSTER SAVECONFIG}
faults: [{abort: operator}]
timed-runs: {latency: 100us, command: 100us, config-write: 699us, config-fsync: 1us,
             after-last-step: 1ms}  # A save begins 1 us after its command, so a step takes 1 ms.
"""


def estimate(slotlab, *args, status=1, seed=SEED):
    return slotlab.json("check", *args, "--delays", 0, "--seed", seed, status=status)["timed_runs"]


def count(timed_runs, *names):
    """Returns the number of runs that have failed, or have an outcome or a part of an extent."""
    counts = {"failed": timed_runs["failed"], **timed_runs["outcomes"], **timed_runs["extent"]}
    return sum(counts[name]["runs"] for name in names)


def sum_binomial(counts, n, p):
    """Returns the probability that the number of successes in n trials is one of `counts`."""
    if p in (0, 1):
        return float(n * p in counts)
    logs = (math.log(math.comb(n, k)) + k * math.log(p) + (n - k) * math.log1p(-p) for k in counts)
    return sum(map(math.exp, logs))


def assert_share(hits, n, accepted, true):
    """Asserts that hits / n is in the range `accepted`, and that a false alarm is below 5e-7.

    `true` is the range of a correct program's probability: exact, or a measured 95 % interval.
    """
    counts = range(math.ceil(accepted[0] * n), math.floor(accepted[1] * n) + 1)
    assert max(1 - sum_binomial(counts, n, p) for p in true) < 5e-7, "the sample is too small"
    assert hits in counts


@pytest.mark.long
def test_the_interval_covers_a_known_probability(slotlab, write_file, pytestconfig):
    path, runs, samples = write_file(THIRD), 120, pytestconfig.getoption("scenarios") or 100
    seeds = range(SEED, SEED + runs * samples, runs)
    results = [estimate(slotlab, path, "--runs", runs, seed=seed) for seed in seeds]
    assert {result["window_us"] for result in results} == {3001}
    damage = [result["failed"] for result in results]
    for each in damage:  # SOURCE: Clopper and Pearson (1934). Each bound leaves a tail of 2.5 %.
        tails = {"low": range(each["runs"], runs + 1), "high": range(each["runs"] + 1)}
        for bound, counts in tails.items():
            assert sum_binomial(counts, runs, each[bound]) == pytest.approx(0.025, abs=0.001)
    covered = sum(each["low"] <= 1 / 3 <= each["high"] for each in damage)
    assert_share(covered, samples, accepted=(0.81, 1), true=(0.95, 1))
    failed = sum(each["runs"] for each in damage)
    assert_share(failed, runs * samples, accepted=(0.31, 0.357), true=(1 / 3, 1 / 3))


def test_a_window_selects_the_instants(slotlab, write_file):
    args = (write_file(THIRD), "--abort", "--runs", 20, "--between")
    inside = estimate(slotlab, *args, "1,2")
    # SOURCE: Clopper and Pearson (1934). For n of n, the lower bound is 0.025 ** (1 / n).
    assert inside["failed"] == {"runs": 20, "low": round(0.025**0.05, 4), "high": 1}
    assert inside["window_us"] == 1000
    assert count(estimate(slotlab, *args, "2,3", status=0), "failed") == 0


@pytest.mark.long
def test_faults_fall_evenly_over_steps_of_equal_length(slotlab, write_file):
    steps = ", ".join(f"{{step: {n}, to: A, send: SET b {n}}}" for n in range(1, 6))
    path = write_file(
        f"title: t\ncluster: {{masters: 1}}\noperator: {{steps: [{steps}]}}\n"
        "timed-runs: {latency: 100us, traffic: 0}\n"
    )
    # The status is 3 because the judge does not follow an operator's writes.
    report = slotlab.json("check", path, "--abort", "--runs", 2000, "--delays", 0, status=3)
    stops = [each["runs"] for each in report["endings"] if "stops at step" in each["text"]]
    assert len(stops) == 5
    # The instants at which a command executes count for the next step, which is 3 % of the runs.
    for runs in stops:
        assert_share(runs, 2000, accepted=(0.12, 0.28), true=(0.17, 0.23))


@pytest.mark.long
def test_a_crash_can_fall_between_the_reply_to_step_4_and_its_broadcast(slotlab):
    # SOURCE: a real server lost the slot in 1 of 40 trials that killed it on that reply, and in 0
    # of 140 with a random pause. The model does in 74 of 5,000 runs.
    result = estimate(slotlab, "--crash", "B", "--between", "4,5", "--runs", 1500, "--traffic", 0)
    unowned = count(result, "slots_without_owner")
    assert_share(unowned, 1500, accepted=(0.0005, 0.05), true=(0.011, 0.019))


@pytest.mark.long
@pytest.mark.parametrize(
    "method, accepted, true",
    [
        ("--dialect redis-8 --atomic", (0, 0.01), (0.0006, 0.0021)),
        ("--dialect valkey-9 --atomic", (0, 0.01), (0, 0.0009)),
        ("--dialect valkey-9", (0.011, 0.07), (0.033, 0.041)),
    ],
)
def test_the_readme_advises_the_method_that_fails_least(slotlab, method, accepted, true):
    """A crash of the destination is the worst of the compared faults for each of these methods."""
    # With one delay the search finds a failure, so the exit status does not depend on the seed.
    args = ("--crash", "B", "--keys", 100, "--delays", 1, "--runs", 2000, "--seed", SEED)
    result = slotlab.json("check", *method.split(), *args, status=1)["timed_runs"]
    assert_share(count(result, "outage", "data loss"), 2000, accepted, true)


@pytest.mark.parametrize("dialect", ["redis-8", "valkey-9"])
def test_a_snapshot_takes_time_for_each_key(slotlab, dialect):
    args = ("--atomic", "--dialect", dialect, "--crash", "none", "--runs", 1, "--keys", 50_000)
    result = estimate(slotlab, *args, status=0)
    assert "a key of a snapshot 2us" in result["conditions"]
    fixed_us = 130_000 if dialect == "valkey-9" else 0  # Its timer, and the poll that follows.
    assert 100_000 < result["extent"]["duration_us"]["median"] < 150_000 + fixed_us


def test_damage_in_a_timed_run_is_the_verdict(slotlab):
    args = ("check", "--crash", "B", "--between", "3,4", "--max-depth", 2, "--runs", 5)
    assert slotlab.json(*args[:-2], "--no-frequency", status=3)["answer"] == "INCONCLUSIVE"
    report = slotlab.json(*args, status=1)
    assert (report["answer"], report["findings"][0]["severity"]) == ("FAIL", "permanent")
    assert report["findings"][0]["seed"] is not None


@pytest.mark.long
def test_the_most_frequent_damage_is_explained_if_the_search_reports_another(slotlab):
    """Of 200 runs, 147 have an outage, and none loses data."""
    args = ("check", "--crash", "A", "--keys", 100)
    assert slotlab.json(*args, "--no-frequency", status=1)["outcome"] == "data loss"
    report = slotlab.json(*args, "--runs", 40, "--seed", SEED, status=1)
    assert report["outcome"] == "outage" and "data loss" in list_failures(report)


def test_unfinished_timed_runs_are_inconclusive(slotlab, write_file):
    args = ("check", write_file(THIRD), "--abort", "--between", "2,3")
    assert slotlab.json(*args, "--runs", 5)["answer"] == "PASS"
    # The search has a few states. The runs are minutes of work, however many cores there are.
    limits = ("--runs", "1M", "--threads", 1, "--max-time", "500ms")
    assert slotlab.json(*args, *limits, status=3)["answer"] == "INCONCLUSIVE"


def test_a_fault_that_the_runs_lack_gets_no_frequency(slotlab):
    args = ("check", "scenarios/crashes/power-loss.yaml", "--runs", 2)
    result = slotlab.json(*args)["timed_runs"]
    assert (result["runs"], result["runs_without_fault"]) == (0, 2) and result["unchecked"]


def test_a_shard_that_waits_for_a_manual_failover_has_an_outage(slotlab):
    # The remaining master is no majority of two, so it cannot elect the replica.
    result = estimate(slotlab, "--masters", 2, "--crash", "B", "--between", "start,1", "--runs", 4)
    assert (count(result, "outage"), count(result, "failed")) == (4, 4)


def test_documented_losses_are_counted_separately(slotlab):
    args = ("--replicas", 0, "--crash", "A", "--between", "start,1", "--runs", 4)
    result = estimate(slotlab, *args, status=0)
    assert (count(result, "data loss"), count(result, "failed")) == (4, 0)


@pytest.mark.long
def test_a_range_has_one_fault_in_the_windows_of_several_slots(slotlab):
    # A window has a mean of 1.83 ms and a deviation of 0.3 ms, so the mean of 40 one of 0.05 ms.
    # The bounds are ten such deviations away.
    args = ("--crash", "B", "--between", "3,4", "--runs", 40)
    one, several = estimate(slotlab, *args), estimate(slotlab, *args, "--slots", "0-9")
    assert (one["slots_in_a_row"], several["slots_in_a_row"]) == (1, 10)
    assert 7 * one["window_us"] < several["window_us"] < 14 * one["window_us"]
    assert count(several, "keys_unreadable") == several["runs"] == 40


def test_keys_are_saved_with_the_scenario(slotlab, tmp_path):
    path = tmp_path / "mine.yaml"
    args = ("check", "--crash", "B", "--keys", 1000, "--delays", 0, "--runs", 2, "--out", path)
    result = slotlab.json(*args, status=1)["timed_runs"]
    assert result["keys_per_slot"] == 1000 and " 10 per MIGRATE" in result["conditions"]
    assert estimate(slotlab, path, "--runs", 1)["keys_per_slot"] == 1000
    slotlab.expect_error("5,001,000 keys in all", "check", "--keys", 5001, "--slots", "0-999")


@pytest.mark.parametrize("value", ["0us", "2ms-1ms", "1ms-2ms-3ms", "5", "3601s"])
def test_invalid_conditions(slotlab, write_file, value):
    path = write_file(THIRD.replace("699us", value))
    slotlab.expect_error(f"{path}:11:", "check", path)


@pytest.mark.long
def test_threads_do_not_change_the_result(slotlab):
    args = ("check", "--restart", "any", "--keys", 20, "--delays", 0, "--runs", 20, "--json")
    one, two = (mask_json(slotlab.output(*args, "--threads", n, status=1)) for n in (1, 2))
    assert one == two


def test_each_dialect_has_its_frequency(slotlab):
    args = ("check", "--crash", "B", "--between", "3,4", "--delays", 0, "--runs", 10)
    args += ("--dialect", "redis-8,valkey-9")
    runs = {row["dialect"]: row["timed_runs"] for row in slotlab.json(*args, status=1)["dialects"]}
    assert count(runs["redis-8"], "outage") == runs["redis-8"]["runs"] == 10
    assert count(runs["valkey-9"], "outage") == 0 and runs["valkey-9"]["runs"] == 10


# SOURCE: real servers in real time; see the comment in RESHARD.
# They lose keys in 42 to 68 % and in 0 to 6 % of the trials; the model in 108 and 0 of 200 runs.
@pytest.mark.parametrize(
    "dialect, accepted, true",
    [("redis-8", (0.29, 0.79), (0.468, 0.611)), ("valkey-9", (0, 0.09), (0, 0.019))],
)
@pytest.mark.long
def test_the_estimate_agrees_with_ordinary_servers(slotlab, dialect, accepted, true):
    args = (RESHARD, "--crash", "A", "--keys", 100, "--dialect", dialect, "--runs", 200)
    result = slotlab.run("check", *args, "--delays", 0, "--seed", SEED, "--json")
    timed_runs = json.loads(result.stdout)["timed_runs"]
    assert timed_runs["runs"] == 200
    assert_share(count(timed_runs, "keys_unreadable"), 200, accepted, true)


def test_the_frequency_on_a_binary_is_its_own(slotlab):
    """Only Valkey replicates the open slot, so a model with the wrong rules loses no key."""
    args = ("--crash", "B", "--between", "3,4", "--runs", 5, "--dialect", "valkey-9")
    result = estimate(slotlab, *args, "--server", "redis-server")
    assert result["server"].startswith("redis") and count(result, "keys_unreadable") == 5


def test_documented_loss_in_a_timed_run_violates_a_named_property(slotlab, write_file):
    path = write_file("""title: t
dialect: valkey-9
cluster: {masters: 3, replicas: 1}
servers: {persist-keys: false}
operator: {migrate: 7, from: A, to: B}
faults: [{crash: B, after-step: 6}]
timed-runs: {restart: 1s-2s}
check: {always: [no-key-loss]}
""")
    args = ("check", path, "--max-depth", 2, "--runs", 3)
    report = slotlab.json(*args, status=1)
    assert (report["answer"], report["findings"][0]["severity"]) == ("FAIL", "documented")


def test_a_tool_uses_the_batch_of_the_timed_runs(slotlab, write_file):
    text = """title: t
cluster: {masters: 3, replicas: 1}
operator: {tool: reshard 7.0, slot: 7, from: A, to: B}
faults: [{crash: B, restart: never}]
timed-runs: {keys: 100, batch: BATCH, latency: 150us, config-write: 1500us}
"""
    small, large = (
        estimate(slotlab, write_file(text.replace("BATCH", batch)), "--runs", 5)["window_us"]
        for batch in ("2", "100")
    )
    assert small > 1.5 * large


SHORT_TIMEOUT = """title: t
cluster: {masters: 3, replicas: 1}
servers: {node-timeout-ms: 1500}
operators:
  move: {migrate: 7, from: A, to: B}
"""


# The source blocks in MIGRATE and is replaced, or a restarted master executes step 4 before it has
# heard that it is replaced. SOURCE: 200 runs of the same questions with --server, on Redis 8.8.0.
# The model has this damage in 585 and in 599 of 2,000 runs. A binary gets a command late instead of
# being busy with it, which would decide the second race, so there a save takes no time.
@pytest.mark.parametrize(
    "question, save, kind, on_server, true",
    [
        ("--partition B --keys 50", "1ms-2ms", "keys_unreadable", 50 / 200, (0.272, 0.314)),
        ("--restart B --between 3,4", "1us", "no-undone-failover", 49 / 200, (0.279, 0.320)),
    ],
)
@pytest.mark.long
def test_races_at_the_end_of_a_fault(slotlab, write_file, question, save, kind, on_server, true):
    path = write_file(SHORT_TIMEOUT + f"timed-runs: {{config-write: {save}}}\n")
    result = estimate(slotlab, path, *question.split(), "--traffic", 0, "--runs", 2000)
    # Three standard deviations of the difference between two samples of the server's size.
    tolerance = 3 * math.sqrt(2 * on_server * (1 - on_server) / 200)
    hits = result["violations"].get(kind) or count(result, kind)
    assert_share(hits, 2000, (on_server - tolerance, on_server + tolerance), true)


@pytest.mark.long
def test_a_short_procedure_meets_any_step_of_a_long_one(slotlab, write_file):
    """A failover of the destination hides keys only if some have moved."""
    path = write_file(SHORT_TIMEOUT + "  f: {steps: [{step: f, to: B1, send: CLUSTER FAILOVER}]}\n")
    hidden = count(estimate(slotlab, path, "--keys", 100, "--runs", 60), "keys_unreadable")
    assert_share(hidden, 60, accepted=(0.05, 0.95), true=(0.51, 0.66))  # 117 of 200 runs


def test_runs_that_stop_early_are_counted(slotlab):
    args = ("--crash", "B", "--between", "start,1", "--delays", 0, "--runs", 3)
    report = slotlab.json("check", *args)
    assert (report["answer"], report["outcome"]) == ("NO FAILURE FOUND", "unfinished")
    assert count(report["timed_runs"], "unfinished") == report["timed_runs"]["runs"] == 3


@pytest.mark.parametrize("server", [(), ("--server", "redis-server")], ids=["model", "on_a_binary"])
@pytest.mark.long
def test_a_seed_names_one_run(slotlab, tmp_path, server):
    """A sample is the sum of the runs of its seeds, and `show` displays each of them."""
    path, seeds = tmp_path / "question.yaml", range(SEED, SEED + 6)
    args = ("--crash", "A", "--keys", 20, "--dialect", "redis-7.0", "--out", path, *server)
    sample = estimate(slotlab, *args, "--runs", len(seeds))
    runs = [estimate(slotlab, *args, "--runs", 1, seed=seed) for seed in seeds]
    assert sample["window_us"] == sum(run["window_us"] for run in runs) // len(runs)
    for kind in sample["outcomes"]:
        assert count(sample, kind) == sum(count(run, kind) for run in runs)
    for seed, run in zip(seeds, runs):
        status = count(run, "failed")
        slotlab.expect(status, "crash A", "show", path, "--seed", seed, *server)


# The procedure moves the one key of the search. It leaves behind those of the traffic.
LEAVES_KEYS = """title: t
cluster: {A: {slots: [7, anchor], keys: {7: [gve]}}, B: {slots: [anchor]}}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, to: A, send: MIGRATE B gve 0 5000}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
timed-runs: {traffic: 1000}
check: {always: [no-lost-writes]}
"""


def test_show_displays_the_timed_run_that_decides_the_answer(slotlab, write_file, tmp_path):
    path, trace = write_file(LEAVES_KEYS), tmp_path / "run.trace"
    assert slotlab.json("check", path, "--no-frequency")["answer"] == "PASS"
    report = slotlab.output("check", path, "--trace", trace, "--verbose", status=1)
    suggested = ["show", path, "--seed", re.search(r"happens \(--seed (\d+)", report)[1]]
    shown = slotlab.output(*suggested, status=1)
    assert all("acknowledged write to slot 7 is lost" in flatten(text) for text in (shown, report))
    assert split_report(shown)["Story"] == split_report(report)["Story"]
    assert "operator -> B: CLUSTER SETSLOT 7 NODE B" in shown
    expecting = write_file(LEAVES_KEYS + "expect: {no-lost-writes: violated}\n", "expecting.yaml")
    for args in ([path], [trace], [path, "--property", "no-lost-writes"], [expecting]):
        assert slotlab.output("show", *args, status=1) == shown
    slotlab.expect(1, f"happens (--seed {suggested[-1]})", "check", path, path)
    orders = ("crash-points", path, "--permute-steps", "--keep", "1<2<3<4")
    assert slotlab.json(*orders, status=1)["answer"] == "FAIL"


@pytest.mark.long
def test_show_has_the_fault_at_the_instant_that_the_report_names(slotlab, tmp_path):
    path = tmp_path / "question.yaml"
    args = ("--crash", "A", "--keys", 100, "--max-depth", 1, "--runs", 40, "--seed", SEED)
    # Over half of the runs do damage, so none does for fewer than 1 seed in 10^12.
    told = find_told(slotlab.json("check", *args, "--out", path, status=1))["example"]
    (time,) = [line["at_us"] for line in told["story"] if "A crashes" in line["text"]]
    events = slotlab.json("show", path, "--seed", told["seed"], status=1)["events"]
    assert {"at_us": time, "text": "crash A"} in events


# Whole operations.


def test_every_slot_and_key_moves(slotlab, write_file):
    """The procedure leaves out MIGRATE, so it loses each key that the runs have."""
    path = write_file(NO_STEP_2.replace("    - {step: 3, migrate-keys: 7, from: A, to: B}\n", ""))
    args = (path, "--slots", "100-399", "--keys", 7, "--traffic", 0, "--runs", 2)
    result = estimate(slotlab, *args, "--order", "1,4")
    assert (result["slots"], result["keys"], result["traffic"]) == (300, 2100, 0)
    assert result["extent"]["keys_lost"] == {"median": 2100, "worst": 2100, "runs": 2}


@pytest.mark.parametrize("dialect", ["redis-8", "valkey-9"])
@pytest.mark.long
def test_an_unrelated_fault_leaves_the_window_of_another_as_it_is(slotlab, write_file, dialect):
    """On Valkey, the loss needs a crash while B waits for its replica in step 4. On Redis, a crash
    that came after the reply to that step would leave the move done."""
    results = []
    for earlier in ("", "{crash: C1, restart: never, before-step: 1}, "):
        path = write_file(f"""title: t
cluster: {{masters: 3, replicas: 1}}
operator: {{migrate: 7, from: A, to: B}}
faults: [{earlier}{{crash: B, restart: never, between-steps: [3, 4]}}]
""")
        runs = estimate(slotlab, path, "--dialect", dialect, "--traffic", 0, "--runs", 150)
        results.append({name: each["runs"] for name, each in runs["outcomes"].items()})
    if dialect == "redis-8":
        assert [each["outage"] for each in results] == [150, 150]
    else:  # Real servers lose data in about half of such trials.
        assert min(each["data loss"] for each in results) > 10


def test_the_duration_is_that_of_all_steps(slotlab, write_file):
    text = THIRD.replace("DELSLOTS 5", "SETSLOT 5-20 STABLE").replace("ADDSLOTS 5", "MYID")
    result = estimate(slotlab, write_file(text), "--crash", "none", "--runs", 1, status=0)
    assert result["extent"]["duration_us"]["median"] == 16 * 1000 + 300 + 1001


@pytest.mark.long
def test_traffic_finds_the_writes_that_a_procedure_loses(slotlab, write_file):
    # SOURCE: tests/bench/real_reshards.json has damage in 15 of 30 trials, with faster steps.
    args = (write_file(NO_STEP_2), "--slots", "0-99", "--runs", 60)
    result = estimate(slotlab, *args)
    assert_share(count(result, "failed"), 60, accepted=(0.1, 1), true=(0.45, 0.6))  # 105 of 200
    assert result["extent"]["writes_lost"]["runs"] > 0
    assert count(estimate(slotlab, *args, "--traffic", 0), "failed") == 0


@pytest.mark.long
@pytest.mark.parametrize(
    "question",
    [
        "--crash none",
        "--crash C",
        "--restart A1",
        "--crash A --dialect valkey-9 --atomic",
        "--crash A --dialect handover",
    ],
)
def test_the_errors_of_the_traffic_are_no_damage(slotlab, question):
    args = (*question.split(), "--slots", "0-29", "--runs", 10)
    result = estimate(slotlab, *args, status=0)
    assert count(result, "commands") == 10 and count(result, "failed", "outage", "data loss") == 0


def test_an_outage_of_new_keys_fails(slotlab):
    """The slot stays open towards the crashed B, so no new key can be written."""
    result = estimate(slotlab, "--crash", "B", "--between", "1,2", "--runs", 5)
    assert count(result, "outage") == count(result, "failed") == 5
    assert result["extent"]["unavailable_us"]["median"] == "forever"


def test_the_commands_of_an_outage_count_as_failed(slotlab, write_file):
    """A is down for 5 s, which is less than the node timeout."""
    path = write_file(ONE_SLOT + "timed-runs: {restart: 5s, traffic: 2000}\n")
    args = (path, "--restart", "A", "--between", "start,1", "--max-depth", 1, "--runs", 3)
    extent = estimate(slotlab, *args, status=3)["extent"]
    assert 9_400 < extent["failed_connection"]["median"] < 10_600  # The samples are 250 ms apart.
    # SOURCE: CLUSTER_WRITABLE_DELAY in src/cluster_legacy.c keeps a restarted master down for 2 s.
    assert 6.9e6 < extent["unavailable_us"]["median"] < 7.5e6
    assert extent["keys_lost"]["worst"] == extent["writes_lost"]["worst"] == 0


def test_a_file_with_its_own_properties_gets_traffic_on_request(slotlab):
    args = ("manual/wrong-order", "--runs", 1)
    assert estimate(slotlab, *args, status=0)["traffic"] == 0
    assert estimate(slotlab, *args, "--traffic", 50, status=0)["traffic"] == 50


@pytest.mark.long
def test_concurrent_reshards_leave_slots_without_an_owner(slotlab, write_file):
    # SOURCE: tests/bench/real_reshards.json, with 1,000 slots each: 30 of 30 trials.
    path = write_file("""title: t
cluster: {masters: 3}
operators:
  first: {migrate: 0-299, from: A, to: B}
  second: {migrate: 11000-11299, from: C, to: A}
""")
    result = estimate(slotlab, path, "--max-depth", 1, "--runs", 10, "--traffic", 0)
    assert result["slots"] == 600 and count(result, "slots_without_owner") > 0


@pytest.mark.long
def test_a_procedure_that_usually_stops_is_inconclusive(slotlab, write_file):
    # SOURCE: on Redis 8.8.0, a source that lost its last slot gave that error in 5 of 5 drains.
    text = """title: t
dialect: redis-8
cluster: {A: {slots: [0]}, B: {slots: [10]}, C: {slots: [11]}}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 0 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 0 MIGRATING B}
    - {step: 3, migrate-keys: 0, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 0 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 0 NODE B}
"""
    # The slot has arrived, so the stop matters only if a step with other work follows.
    timed = slotlab.json("check", write_file(text), "--runs", 5)["timed_runs"]
    assert timed["stopped_runs"] == count(timed, "done") == 5
    path = write_file(text + "    - {step: 6, to: C, send: CLUSTER BUMPEPOCH}\n")
    report = slotlab.json("check", path, "--runs", 5, status=3)
    assert report["answer"] == "INCONCLUSIVE"
    assert report["timed_runs"]["stopped_runs"] == report["timed_runs"]["runs"] == 5
    assert is_unchecked(report, "at step 5: ERR Please use SETSLOT only with")


def test_a_rebalance_moves_its_share_of_all_slots(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3}
operator: {tool: rebalance 7.0, weights: {A: 20, B: 20, C: 21}}
""")
    result = estimate(slotlab, path, "--runs", 1, status=0)
    assert result["slots"] == pytest.approx(16384 * 21 / 61 - 5461, abs=2)
    assert result["stopped_runs"] == 0
    slotlab.expect_error("counts all slots", "check", path, "--goal", "slots(C) >= 5600")


@pytest.mark.parametrize(
    "slots, message", [("5400-5500", "slot 5461 already belongs to B"), ("9-", "neither a slot")]
)
def test_steps_are_repeated_only_for_slots_that_can_move(slotlab, write_file, slots, message):
    slotlab.expect_error(message, "check", write_file(NO_STEP_2), "--slots", slots)


def test_a_paused_node_answers_late(slotlab, write_file):
    path = write_file(ONE_SLOT + "timed-runs: {pause: 1s}\n")
    args = (path, "--pause", "A", "--between", "start,1", "--runs", 2)
    extent = estimate(slotlab, *args)["extent"]  # The search finds a failure with a longer pause.
    assert extent["failed_connection"]["worst"] == extent["failed_timeout"]["worst"] == 0
    assert 0.99e6 < extent["unavailable_us"]["median"] < 1.01e6


def test_the_duration_of_a_tool_includes_its_plan(slotlab, write_file):
    text = "title: t\ncluster: {masters: 3}\ntimed-runs: {keys: 1000}\n"
    path = write_file(text + "operator: {tool: reshard 8.10, slots: 10, from: A, to: B}\n")
    result = estimate(slotlab, path, "--runs", 1, status=0)
    assert result["extent"]["duration_us"]["median"] > 2 * result["keys"] == 20_000


@pytest.mark.parametrize(
    "dialect, start",
    [
        ("redis-8", "to: B, send: CLUSTER MIGRATION IMPORT 7 7"),
        ("valkey-9", "to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B"),
    ],
)
def test_there_can_be_more_atomic_migrations_than_job_numbers(slotlab, write_file, dialect, start):
    path = write_file(f"""title: t
cluster: {{masters: 3, replicas: 1}}
operator:
  steps:
    - {{step: 1, {start}}}
    - {{step: 2, to: A, send: CLUSTER NODES, until: owner 7 B, retries: unlimited}}
""")
    args = (path, "--dialect", dialect, "--slots", "0-599", "--runs", 1)
    assert estimate(slotlab, *args, status=0)["stopped_runs"] == 0


def test_an_operator_can_move_what_an_earlier_one_has_moved(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3}
operators:
  first: {migrate: 0-9, from: A, to: B}
  second: {migrate: 0-9, from: B, to: C, wait-for: first}
""")
    assert estimate(slotlab, path, "--runs", 5, status=0)["stopped_runs"] == 0


@pytest.mark.long
def test_the_fault_of_a_long_run_precedes_its_end(slotlab, write_file):
    """The windows come from other runs, whose lengths differ from this one's by up to a tenth."""
    steps = "".join(f"    - {{step: s{i}, to: A, send: CLUSTER SAVECONFIG}}\n" for i in range(100))
    path = write_file(f"""title: t
cluster: {{A: {{slots: [0-16383], keys: {{7: 1000}}}}}}
faults: [{{crash: A, restart: never}}]
timed-runs: {{config-write: 1us-20ms, after-last-step: 1us, traffic: 0}}
operator:
  steps:
{steps}""")
    late = 3000 - estimate(slotlab, path, "--runs", 3000, status=0)["stopped_runs"]
    # Only a fault of the last steps can be late, if they are shorter than in the other run.
    assert_share(late, 3000, accepted=(0, 0.015), true=(0.002, 0.006))


def test_too_many_keys_are_refused_with_advice(slotlab):
    slotlab.expect(2, "at most 2,500 slots", "check", "--slots", "0-4999", "--keys", 2000)
