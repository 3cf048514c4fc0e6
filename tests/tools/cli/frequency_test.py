"""Tests the estimate of how often a fault does damage.

Each test must hold for any seed. It asserts either what is true of every run, or a share with a
chance of a false alarm below 1e-6.
"""

import json
import math
import re
import subprocess

import pytest

from harness import ROOT, SEED, Slotlab, mask_json

RESHARD = "tests/data/frequency/reshard.yaml"
# Each step takes 800 us until it executes, and 200 us more until its reply has arrived. The window
# is three steps and 1 ms long, and an abort between the first two commands leaves the slot without
# an owner. The probability of that is 1 ms / 4 ms.
QUARTER = """title: A slot is deleted and added again
dialect: redis-8
cluster: {A: {epoch: 1, slots: [5-20]}}
operator:
  fair: true
  steps:
    - {step: 1, to: A, send: CLUSTER DELSLOTS 5}
    - {step: 2, to: A, send: CLUSTER ADDSLOTS 5}
    - {step: 3, to: A, send: CLUSTER SAVECONFIG}
faults: [{abort: operator}]
timed-runs: {latency: 100us, command: 100us, config-write: 700us, after-last-step: 1ms}
"""


@pytest.fixture(name="slotlab", scope="module")
def slotlab_with_timed_runs(slotlab):
    return Slotlab(slotlab.path, makes_timed_runs=True)


def estimate(slotlab, *args, status=1, seed=SEED):
    return slotlab.json("check", *args, "--delays", 0, "--seed", seed, status=status)["timed_runs"]


def count(timed_runs, *kinds):
    return sum(timed_runs["damage"].get(kind, {"runs": 0})["runs"] for kind in kinds)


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


def test_the_interval_covers_a_known_probability(slotlab, write_file, pytestconfig):
    path, runs, samples = write_file(QUARTER), 120, pytestconfig.getoption("scenarios") or 100
    seeds = range(SEED, SEED + runs * samples, runs)
    results = [estimate(slotlab, path, "--runs", runs, seed=seed) for seed in seeds]
    assert {result["window_us"] for result in results} == {4000}
    damage = [result["damage"]["permanent"] for result in results]
    for each in damage:  # SOURCE: Clopper and Pearson (1934). Each bound leaves a tail of 2.5 %.
        tails = {"low": range(each["runs"], runs + 1), "high": range(each["runs"] + 1)}
        for bound, counts in tails.items():
            assert sum_binomial(counts, runs, each[bound]) == pytest.approx(0.025, abs=0.001)
    covered = sum(each["low"] <= 0.25 <= each["high"] for each in damage)
    assert_share(covered, samples, accepted=(0.81, 1), true=(0.95, 1))
    failed = sum(each["runs"] for each in damage)
    assert_share(failed, runs * samples, accepted=(0.23, 0.27), true=(0.25, 0.25))


def test_a_window_selects_the_instants(slotlab, write_file):
    args = (write_file(QUARTER), "--abort", "--runs", 20, "--between")
    inside = estimate(slotlab, *args, "1,2")
    # SOURCE: Clopper and Pearson (1934). For n of n, the lower bound is 0.025 ** (1 / n).
    assert inside["damage"]["LOST"] == {"runs": 20, "low": round(0.025**0.05, 4), "high": 1}
    assert inside["window_us"] == 800
    assert count(estimate(slotlab, *args, "2,3", status=0), "permanent") == 0


def test_a_rare_failure_gets_an_upper_bound(slotlab):
    """The failure needs the loss of messages that B has sent, and a timed run delivers those."""
    args = ("check", "--crash", "B", "--between", "4,5", "--runs")
    text = slotlab.expect(1, "none of them, less than 4 %; it needs unusual timing", *args, 100)
    assert text.startswith("FAIL  Slot 7 is left without an owner")
    slotlab.expect(1, "less than 53 %; it may need unusual timing", *args, 5)
    assert "Often:" not in slotlab.output(*args, 5, "--no-frequency", status=1)


def test_the_window_names_the_fault(slotlab, write_file):
    args = ("check", write_file(QUARTER), "--runs", 5, "--abort", "--between", "1,2")
    slotlab.expect(1, "abort of operator at a random instant within 0.8 ms; it does", *args)


def test_the_time_of_damage_needs_a_single_fault(slotlab):
    args = ("check", "manual/wrong-order", "--runs", 10)  # It has an abort and a crash.
    assert "permanent damage during" not in slotlab.expect(0, "each fault", *args)


@pytest.mark.parametrize("method", [(), ("--atomic",)])
def test_the_conditions_say_that_a_snapshot_takes_no_time(slotlab, method):
    result = estimate(slotlab, *method, "--crash", "C", "--runs", 1, status=0)
    assert ("snapshot" in result["conditions"]) == bool(method)


def test_a_failure_of_the_search_is_printed_before_the_timed_runs(slotlab):
    args = [slotlab.path, "check", "--crash", "B", "--between", "4,5", "--runs", "1M"]
    args += ["--threads", "1"]  # That is about an hour of work.
    with subprocess.Popen(args, cwd=ROOT, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline().startswith("FAIL")
        assert process.poll() is None
        process.kill()


def test_damage_in_a_timed_run_is_the_verdict(slotlab):
    args = ("check", "--crash", "B", "--between", "3,4", "--max-depth", 2, "--runs", 5)
    assert slotlab.output(*args, "--no-frequency", status=3).startswith("INCONCLUSIVE")
    text = slotlab.expect(1, "The search has missed this", *args)
    assert text.startswith("FAIL") and "INCONCLUSIVE" not in text
    report = slotlab.json(*args, status=1)
    assert (report["answer"], report["findings"][0]["severity"]) == ("FAIL", "permanent")


def test_the_most_frequent_damage_is_explained_if_the_search_reports_another(slotlab):
    """Redis does not replicate the importing state, so a promoted replica hides the moved keys."""
    # Of 1,000 runs, 161 lose keys and 7 have other damage: at 95 %, over 0.138 and under 0.015.
    # False alarm, by Chernoff's bound: exp(-300 * (0.138 ** 0.5 - 0.015 ** 0.5) ** 2) < 1e-7.
    args = ("check", "--restart", "B", "--keys", 100, "--runs", 300)
    text = " ".join(slotlab.output(*args, status=1).split())
    example = text.split("Example:")[1].split("Window:")[0]
    assert "is undone" in text.split("(permanent")[0]
    assert "B1 is promoted in place of B, but without the importing state" in example
    seed = example.split("--seed ")[1].split()[0]
    assert count(estimate(slotlab, *args[1:-1], 1, seed=seed), "KEYS") == 1


def test_unfinished_timed_runs_are_inconclusive(slotlab, write_file):
    args = ("check", write_file(QUARTER), "--abort", "--between", "2,3")
    assert slotlab.output(*args, "--runs", 5).startswith("PASS")
    # The search has a few states. The runs are minutes of work, however many cores there are.
    limits = ("--runs", "1M", "--threads", 1, "--max-time", "500ms")
    assert slotlab.output(*args, *limits, status=3).startswith("INCONCLUSIVE")


def test_a_fault_that_the_runs_lack_gets_no_frequency(slotlab):
    args = ("check", "scenarios/crashes/power-loss.yaml", "--runs", 2)
    slotlab.expect(0, "the frequency is unknown", *args)


def test_a_shard_that_waits_for_a_manual_failover_is_unavailable(slotlab):
    # The remaining master is no majority of two, so it cannot elect the replica.
    result = estimate(slotlab, "--masters", 2, "--crash", "B", "--between", "start,1", "--runs", 4)
    assert (count(result, "DOWN"), count(result, "permanent")) == (4, 0)


def test_documented_losses_are_counted_separately(slotlab):
    args = ("--replicas", 0, "--crash", "A", "--between", "start,1", "--runs", 4)
    result = estimate(slotlab, *args, status=0)
    assert (count(result, "loss"), count(result, "permanent")) == (4, 0)


def test_a_range_has_one_fault_in_the_windows_of_several_slots(slotlab):
    # A window is uniform from 1 to 2 ms. So `5 * one - several` has a mean of 1.5 and a variance of
    # at most 29 / 12 / 40. False alarm, by the sub-Gaussian bound: 2 * exp(-18) < 1e-7.
    args = ("--crash", "B", "--between", "3,4", "--runs", 40)
    one, several = estimate(slotlab, *args), estimate(slotlab, *args, "--slots", "0-99")
    assert (one["slots_in_a_row"], several["slots_in_a_row"]) == (1, 4)
    assert 3 * one["window_us"] < several["window_us"] < 5 * one["window_us"]
    assert count(several, "KEYS") == several["runs"] == 40


def test_keys_are_saved_with_the_scenario(slotlab, tmp_path):
    path = tmp_path / "mine.yaml"
    args = ("check", "--crash", "B", "--keys", 1000, "--delays", 0, "--runs", 2, "--out", path)
    slotlab.expect(1, "1,000 keys per slot (the search has 3), 10 per MIGRATE", *args)
    assert estimate(slotlab, path, "--runs", 1)["keys_per_slot"] == 1000
    slotlab.expect_error("--keys", "check", "--keys", 1001)


@pytest.mark.parametrize("value", ["0us", "2ms-1ms", "1ms-2ms-3ms", "5", "3601s"])
def test_invalid_conditions(slotlab, write_file, value):
    path = write_file(QUARTER.replace("700us", value))
    slotlab.expect_error(f"{path}:11:", "check", path)


def test_threads_do_not_change_the_result(slotlab):
    args = ("check", "--restart", "any", "--keys", 20, "--delays", 0, "--runs", 20, "--json")
    one, two = (mask_json(slotlab.output(*args, "--threads", n, status=1)) for n in (1, 2))
    assert one == two


def test_each_dialect_has_its_frequency(slotlab):
    args = ("check", "--crash", "B", "--between", "3,4", "--delays", 0, "--runs", 10)
    args += ("--dialect", "redis-8,valkey-9")
    text = slotlab.expect(1, "in 10 of 10 timed runs, 100 % (69 % to 100 %)", *args)
    assert "less than 31 %" in " ".join(text.split())


# SOURCE: real servers in real time; see docs/internals/conformance.md, "Frequencies".
# They lose keys in 42 to 68 % and in 0 to 6 % of the trials; the model in 108 and 0 of 200 runs.
@pytest.mark.parametrize(
    "dialect, accepted, true",
    [("redis-8", (0.29, 0.79), (0.468, 0.611)), ("valkey-9", (0, 0.09), (0, 0.019))],
)
def test_the_estimate_agrees_with_ordinary_servers(slotlab, dialect, accepted, true):
    args = (RESHARD, "--crash", "A", "--keys", 100, "--dialect", dialect, "--runs", 200)
    result = slotlab.run("check", *args, "--delays", 0, "--seed", SEED, "--json")
    timed_runs = json.loads(result.stdout)["timed_runs"]
    assert timed_runs["runs"] == 200
    assert_share(count(timed_runs, "KEYS"), 200, accepted, true)


def test_the_frequency_on_a_binary_is_its_own(slotlab):
    """Only Valkey replicates the open slot, so a model with the wrong rules loses no key."""
    args = ("--crash", "B", "--between", "3,4", "--runs", 5, "--dialect", "valkey-9")
    result = estimate(slotlab, *args, "--server", "redis-server")
    assert result["server"].startswith("redis") and count(result, "KEYS") == 5


def test_failure_that_needs_a_client_is_not_called_rare(slotlab, write_file):
    """Without the migrating state, A accepts a new key, and then deletes it with the slot."""
    path = write_file("""title: t
cluster: {masters: 3}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: stable, to: A, send: CLUSTER SETSLOT 7 STABLE}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
""")
    text = slotlab.expect(1, "needs a client", "check", path, "--delays", 0, "--runs", 5)
    assert "unusual timing" not in text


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
    assert slotlab.expect(1, "(documented)", *args).startswith("FAIL")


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


def test_failure_names_an_option_that_the_model_ignores(slotlab, write_file):
    path = write_file(QUARTER + "servers: {options: {hz: 100}}\n")
    slotlab.expect(1, "ignores the scenario's option hz", "check", path, "--runs", 2)


SHORT_TIMEOUT = """title: t
cluster: {masters: 3, replicas: 1}
servers: {node-timeout-ms: 1500}
operators:
  move: {migrate: 7, from: A, to: B}
"""


# The source blocks in MIGRATE and is replaced, or a restarted master executes step 4 before it has
# heard that it is replaced. SOURCE: 200 runs of the same questions with --server, on Redis 8.8.0.
# The model has this damage in 576 and in 366 of 2,000 runs.
@pytest.mark.parametrize(
    "question, kind, on_server, true",
    [
        ("--partition B --keys 50", "KEYS", 50 / 200, (0.268, 0.309)),
        ("--restart B --between 3,4", "WRITES", 31 / 200, (0.166, 0.201)),
    ],
)
def test_races_at_the_end_of_a_fault(slotlab, write_file, question, kind, on_server, true):
    result = estimate(slotlab, write_file(SHORT_TIMEOUT), *question.split(), "--runs", 1100)
    # Three standard deviations of the difference between two samples of the server's size.
    tolerance = 3 * math.sqrt(2 * on_server * (1 - on_server) / 200)
    assert_share(count(result, kind), 1100, (on_server - tolerance, on_server + tolerance), true)


def test_a_short_procedure_meets_any_step_of_a_long_one(slotlab, write_file):
    """A failover of the destination hides keys only if some have moved."""
    path = write_file(SHORT_TIMEOUT + "  f: {steps: [{step: f, to: B1, send: CLUSTER FAILOVER}]}\n")
    hidden = count(estimate(slotlab, path, "--keys", 100, "--runs", 60), "KEYS")
    assert_share(hidden, 60, accepted=(0.05, 0.95), true=(0.51, 0.66))  # 117 of 200 runs


def test_runs_that_stop_early_are_counted(slotlab):
    args = ("--crash", "B", "--between", "start,1", "--delays", 0, "--runs", 3)
    slotlab.expect(0, "the procedure does not finish: 3 of them", "check", *args)


@pytest.mark.parametrize("server", [(), ("--server", "redis-server")], ids=["model", "on_a_binary"])
def test_a_seed_names_one_run(slotlab, tmp_path, server):
    """A sample is the sum of the runs of its seeds, and `show` displays each of them."""
    path, seeds = tmp_path / "question.yaml", range(SEED, SEED + 6)
    args = ("--crash", "A", "--keys", 20, "--dialect", "redis-7.0", "--out", path, *server)
    sample = estimate(slotlab, *args, "--runs", len(seeds))
    runs = [estimate(slotlab, *args, "--runs", 1, seed=seed) for seed in seeds]
    assert sample["window_us"] == sum(run["window_us"] for run in runs) // len(runs)
    for kind in sample["damage"]:
        assert count(sample, kind) == sum(count(run, kind) for run in runs)
    for seed, run in zip(seeds, runs):
        status = count(run, "permanent", "DOWN")
        slotlab.expect(status, "crash A", "show", path, "--seed", seed, *server)


# The search has no key to lose. The timed runs have five, which the procedure leaves behind.
LEAVES_KEYS = """title: t
cluster: {A: {slots: [7, anchor]}, B: {slots: [anchor]}}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
timed-runs: {keys: 5}
check: {always: [no-key-loss]}
"""


def test_show_displays_the_timed_run_that_decides_the_answer(slotlab, write_file, tmp_path):
    path, trace = write_file(LEAVES_KEYS), tmp_path / "run.trace"
    assert slotlab.output("check", path, "--no-frequency").startswith("PASS")
    report = slotlab.output("check", path, "--trace", trace, status=1)
    suggested = report.split("To see it: slotlab ")[1].splitlines()[0].split()
    shown = slotlab.output(*suggested, status=1)
    assert shown.splitlines()[0] == report.splitlines()[0]
    assert "operator -> B: CLUSTER SETSLOT 7 NODE B" in shown
    expecting = write_file(LEAVES_KEYS + "expect: {no-key-loss: violated}\n", "expecting.yaml")
    for args in ([path], [trace], [path, "--property", "no-key-loss"], [expecting]):
        assert slotlab.output("show", *args, status=1) == shown
    slotlab.expect(1, "the run with --seed 1", "check", path, path)
    orders = ("crash-points", path, "--permute-steps", "--keep", "1<4")
    assert slotlab.output(*orders, status=1).startswith("FAIL")


def test_show_has_the_fault_at_the_instant_that_the_report_names(slotlab, tmp_path):
    path = tmp_path / "question.yaml"
    args = ("--crash", "A", "--keys", 100, "--max-depth", 1, "--runs", 40, "--seed", SEED)
    # Over half of the runs do damage, so none does for fewer than 1 seed in 10^12.
    report = " ".join(slotlab.output("check", *args, "--out", path, status=1).split())
    seed, time, unit = re.search(r"--seed (\d+) \(permanent crash of A, (\d+)(.)", report).groups()
    events = slotlab.json("show", path, "--seed", seed, status=1)["events"]
    assert {"at_us": int(time) * (1 if unit == "u" else 1000), "text": "crash A"} in events
