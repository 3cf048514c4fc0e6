"""No timed run within the assumptions of a PASS fails, on the model or on a server binary.

--scenarios sets the size of the generated samples, and SLOTLAB_SEED their seed.
"""

import collections
import itertools
import json
import random

import pytest

from harness import ROOT, SEED, find_told, list_failures
from small_scenarios import generate_scenario, generate_timing, state_open_inputs

SEARCH = ("--max-states", "200k", "--threads", 1)
CASES = ROOT / "tests/data/claims"
# The keys of the schema that no search reads, or that rule out a proof.
UNSEARCHED_SECTIONS = {"script", "timed-runs", "expect"}
UNSEARCHED_KEYS = {"binary", "delay", "description", "hostname", "ip", "max-delay-ms", "max-delays",
                   "omitted-slots", "options", "password", "prefer-hostnames", "reset",
                   "restart-binary", "skip-checks"}


def check(slotlab, *args):
    result = slotlab.run("check", *args, *SEARCH, "--json")
    assert result.returncode in (0, 1, 3), (result.stderr, args[0].read_text())
    return json.loads(result.stdout)


@pytest.mark.parametrize("options", ((), ("--no-frequency",), ("--no-frequency", "--delays", 0)))
def test_damage_that_violates_no_invariant_is_a_failure(slotlab, options):
    report = check(slotlab, CASES / "undone-failover.yaml", *options)
    assert (report["answer"], report["verdict"]) == ("FAIL", "violated")
    # With a delay, the worse failure is that the takeover drops the write of an added client.
    has_delay = options == ("--no-frequency",)
    assert "the failover from A to A1 is undone" in str(report if has_delay else find_told(report))
    assert report["contradiction"] is None


@pytest.mark.long
def test_the_search_and_the_timed_runs_rate_a_dead_master_alike(slotlab):
    report = check(slotlab, CASES / "dead-master.yaml", "--runs", 10)
    assert (report["answer"], report["timed_runs"]["failed"]["runs"]) == ("DOCUMENTED LOSS", 0)
    assert report["timed_runs"]["outcomes"]["data loss"]["runs"] == 10


@pytest.mark.parametrize("name, answer", (("lost-reply-of-a-repair", "FAIL"),
                                          ("refused-repair", "DOCUMENTED LOSS")))
@pytest.mark.long
def test_only_a_repair_that_takes_a_slot_can_leave_out_others(slotlab, name, answer):
    assert check(slotlab, CASES / f"{name}.yaml", "--no-frequency")["answer"] == answer
    failed = check(slotlab, CASES / f"{name}.yaml", "--runs", 10)["timed_runs"]["failed"]["runs"]
    assert bool(failed) == (answer == "FAIL")


def test_the_search_has_the_rejoin_delay(slotlab):
    assert check(slotlab, CASES / "rejoin-delay.yaml", "--no-frequency")["answer"] == "FAIL"


def test_there_is_no_proof_if_the_order_of_keys_can_matter(slotlab):
    path = CASES / "key-order.yaml"
    assert check(slotlab, path, "--no-frequency")["answer"] == "NO FAILURE FOUND"
    assert check(slotlab, path, "--runs", 30)["answer"] == "FAIL"


def test_a_proof_with_one_connection_says_so_first(slotlab, write_file):
    path = CASES / "two-connections.yaml"
    assert check(slotlab, path)["answer"] == "FAIL"
    output = slotlab.output("check", write_file(path.read_text() + "network: {streams: 1}\n"))
    first_lines = " ".join(output.split("\n\n")[0].split())
    assert first_lines.startswith("PASS") and "streams: 1" in first_lines


def test_a_failing_timed_run_takes_back_a_proof(slotlab, write_file):
    """Each node stalls for longer than the node timeout, so the cluster refuses the MIGRATE."""
    path = write_file("""title: t
cluster: {masters: 2, keys: {7: 1}}
servers: {failure-detection: false}
operator: {migrate: 7, from: A, to: B, fair: true}
check: {always: [no-key-loss], eventually-always: [slots-served]}
timed-runs: {traffic: 0, socket-write: 100us-25s, config-write: 100us-20s}
""")
    assert check(slotlab, path, "--no-frequency")["answer"] == "PASS"
    report = check(slotlab, path, "--runs", 30)
    assert (report["answer"], report["contradiction"]["within_assumptions"]) == ("FAIL", False)
    assert "holds" not in [report["verdict"], *(each["verdict"] for each in report["properties"])]
    text = " ".join(slotlab.output("check", path, "--runs", 30, "--verbose", status=1).split())
    assert "search has missed this failure" in text and " holds " not in text


NEVER_HEALS = """title: The nodes suspect each other, which this search is told to ignore
cluster: {masters: 2, keys: {7: 1}}
servers: {failure-detection: false}
operator: {migrate: 7, from: A, to: B, fair: true}
faults: [{partition: [A, B], heals: never, after-step: 5}]
check: {eventually-always: [slots-served]}
"""


def test_a_long_fault_is_beyond_a_search_without_failure_detection(slotlab, write_file):
    report = check(slotlab, write_file(NEVER_HEALS))  # A proof gets timed runs by default.
    assert (report["answer"], report["contradiction"]["within_assumptions"]) == ("FAIL", False)


def test_a_failure_on_a_binary_takes_back_a_proof(slotlab, live_options, write_file):
    path = write_file(NEVER_HEALS)
    assert check(slotlab, path, "--no-frequency")["answer"] == "PASS"
    report = check(slotlab, path, "--server", live_options.server, "--no-frequency")
    assert (report["answer"], report["verdict"]) == ("FAIL", "violated")
    assert "holds" not in [each["verdict"] for each in report["properties"]]


def test_replicas_start_in_sync_on_a_binary(slotlab, live_options, write_file):
    """The node that has not joined makes the views differ, so gossip is held during the set-up."""
    path = write_file("""title: t
cluster: {A: {slots: [0-16383]}, A1: {replica-of: A}, X: {joined: false}}
operator: {steps: [{step: 1, to: A1, send: INFO replication, expect: "contains link_status:up"}]}
""")
    timed = check(slotlab, path, "--server", live_options.server, "--runs", 2)["timed_runs"]
    assert (timed["runs"], timed["stopped_runs"]) == (2, 0)


def test_failing_timed_runs_are_not_attributed_to_an_added_refusal(slotlab, write_file):
    """The stall makes MIGRATE fail, and so would a destination that is out of memory."""
    path = write_file("""title: t
cluster: {masters: 2, keys: {7: 1}}
operator: {migrate: 7, from: A, to: B, on-error: continue}
timed-runs: {key: 30s}
""")
    assert check(slotlab, path, "--no-frequency")["needs_refusal"]
    report = check(slotlab, path, "--runs", 10)
    assert report["timed_runs"]["failed"]["runs"] and not report["needs_refusal"]


def test_a_failure_of_one_property_does_not_hide_the_contradiction_of_another(slotlab, write_file):
    report = check(slotlab, write_file("""title: A slot is taken without its keys
cluster: {masters: 2, keys: {7: 0}}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
check: {always: [no-lost-writes, no-open-slots]}
timed-runs: {traffic: 20000}
"""), "--runs", 10)
    assert report["contradiction"] and report["extent"]["writes_lost"]
    assert "holds" not in [each["verdict"] for each in report["properties"]]


def test_a_worse_failure_in_the_same_run_does_not_hide_a_contradiction(slotlab, write_file):
    text = NEVER_HEALS.replace("check: {", "check: {always: [no-key-loss], ").replace(
        "operator: {migrate: 7, from: A, to: B, fair: true}", """operator:
  fair: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER NODES, until: owner 7 B, retries: unlimited}""")
    searched = check(slotlab, write_file(text), "--no-frequency")["properties"]
    assert [each["verdict"] for each in searched] == ["violated", "holds"]
    report = check(slotlab, write_file(text), "--runs", 3, "--traffic", 0)
    assert report["contradiction"] and "slots-served" in find_told(report)["violated"]
    assert "holds" not in [each["verdict"] for each in report["properties"]]


def test_a_proof_names_that_open_epochs_are_distinct(slotlab, write_file):
    text = "title: t\ncluster: {A: {slots: [0-99]%s}, B: {slots: [100-16383]%s}}\n"
    text += "operator: {migrate: 7, from: A, to: B}\n"
    output = slotlab.output("check", write_file(text % ("", "")), "--no-frequency")
    assert "no unstated config epoch equals" in " ".join(output.split("\n\n")[0].split())
    assert check(slotlab, write_file(text % (", epoch: 1", ", epoch: 1")))["answer"] == "FAIL"


@pytest.mark.long
def test_the_end_of_a_run_is_not_within_a_cycle_that_a_timeout_ends(slotlab):
    """B1 is promoted and demoted again until its election times out. Slot 7 is then served."""
    question = "--restart B --between 5,6 --masters 3 --delays 1 --no-frequency".split()
    question += ["--persistence", "aof"]
    report = slotlab.json("check", *question, status=1)
    assert set(list_failures(report)) == {"unfinished"}


def list_keys(value):
    """Yields the keys of all maps in a JSON value."""
    if isinstance(value, dict):
        yield from value
    for item in value.values() if isinstance(value, dict) else value:
        if isinstance(item, (dict, list)):
            yield from list_keys(item)


def list_schema_keys(schema):
    for keyword, value in schema.items() if isinstance(schema, dict) else enumerate(schema):
        if keyword == "properties":
            for key in value.keys() - UNSEARCHED_SECTIONS:
                yield key
                yield from list_schema_keys(value[key])
        elif isinstance(value, (dict, list)):
            yield from list_schema_keys(value)


def test_the_generator_uses_every_key_of_the_schema():
    schema = json.loads((ROOT / "docs/reference/scenario.schema.json").read_text())
    rng = random.Random(SEED)
    used = set(list_keys([generate_scenario(rng) for _ in range(20000)]))
    assert set(list_schema_keys(schema)) - used == UNSEARCHED_KEYS


def generate_proofs(slotlab, write_file, counts, adapt=lambda scenario: scenario):
    """Yields for each generated scenario the variants with which to test its proof, if it has one.
    They state its open inputs and its timing. The first has the ordinary timing."""
    for index in itertools.count():
        rng = random.Random(f"{SEED}/{index}")
        scenario = adapt(generate_scenario(rng))
        report = check(slotlab, write_file(json.dumps(scenario)), "--no-frequency")
        counts[report["answer"]] += 1
        timings = [{"traffic": 0}, *(generate_timing(rng) for _ in range(8))]
        yield [state_open_inputs(rng, scenario, report["assumptions"]) | {"timed-runs": timing}
               for timing in timings if report["answer"] == "PASS"]


def try_to_contradict(slotlab, write_file, scenario, counts, *options):
    """Returns whether a run within the assumptions of the proof fails."""
    report = check(slotlab, write_file(json.dumps(scenario)), "--seed", SEED, *options)
    timed, contradiction = report["timed_runs"], report.get("contradiction")
    counts["timed runs"] += timed["runs"]
    counts["timed runs beyond the assumptions"] += timed.get("runs_beyond_search", 0)
    counts["failing timed runs"] += timed.get("failed", {"runs": 0})["runs"]
    return report["answer"] == "FAIL" and (not contradiction or contradiction["within_assumptions"])


def count_runs_within_assumptions(counts):
    return counts["timed runs"] - counts["timed runs beyond the assumptions"]


def test_a_few_proofs_hold(slotlab, write_file):
    """The start of the next test's sample, up to the fewest timed runs which that test accepts."""
    counts = collections.Counter()
    for variants in itertools.islice(generate_proofs(slotlab, write_file, counts), 60):
        for each in variants:
            assert not try_to_contradict(slotlab, write_file, each, counts, "--runs", 20), each
        if count_runs_within_assumptions(counts) > 150:
            return
    pytest.fail(f"too few timed runs have tested a proof: {counts}")


@pytest.mark.long
def test_generated_proofs_hold_in_timed_runs(slotlab, write_file, pytestconfig):
    count, counts = pytestconfig.getoption("scenarios") or 60, collections.Counter()
    contradicted = []
    for variants in itertools.islice(generate_proofs(slotlab, write_file, counts), count):
        contradicted += [each for each in variants
                         if try_to_contradict(slotlab, write_file, each, counts, "--runs", 20)][:1]
    print(counts)
    assert not contradicted, "\n".join(map(json.dumps, contradicted))
    # About a third have each answer, so a false alarm is below 1e-6.
    assert min(counts["PASS"], counts["FAIL"]) >= (count // 5 if count >= 500 else 3)
    assert count_runs_within_assumptions(counts) > 50 * counts["PASS"]


@pytest.mark.long
def test_generated_proofs_hold_in_ordinary_runs(slotlab, write_file, pytestconfig):
    """Only the scenario's own 'failure-detection: false' excuses a run, if a node is suspected."""
    count, counts = pytestconfig.getoption("scenarios") or 60, collections.Counter()
    contradicted = []
    for variants in itertools.islice(generate_proofs(slotlab, write_file, counts), count):
        for each in variants[:1]:
            report = check(slotlab, write_file(json.dumps(each)), "--seed", SEED, "--runs", 30)
            departure = (report.get("contradiction") or {}).get("text", "")
            is_excused = not each["servers"]["failure-detection"] and "suspected" in departure
            if report["answer"] == "FAIL" and not is_excused:
                contradicted.append(each)
    print(counts)
    assert not contradicted, "\n".join(map(json.dumps, contradicted))
    assert counts["PASS"] >= (count // 5 if count >= 400 else 3)


def test_generated_proofs_hold_on_a_binary(slotlab, live_options, write_file, pytestconfig):
    def give_rules_of_binary(scenario):
        for node in scenario["cluster"].values():
            if isinstance(node, dict) and node.pop("dialect", None):
                del node["upgrade"]
        scenario.pop("rules", None)
        return scenario | {"dialect": live_options.dialect}

    count, counts = pytestconfig.getoption("scenarios") or 3, collections.Counter()
    options = ("--server", live_options.server, "--dialect", live_options.dialect, "--runs", 8)
    contradicted = []
    for variants in generate_proofs(slotlab, write_file, counts, give_rules_of_binary):
        runs = counts["timed runs"]
        contradicted += [each for each in variants[1:2]
                         if try_to_contradict(slotlab, write_file, each, counts, *options)]
        counts["on a binary"] += counts["timed runs"] > runs  # Some faults have no timed runs.
        if counts["on a binary"] == count:
            break
    print(counts)
    assert not contradicted, "\n".join(map(json.dumps, contradicted))
