"""A report claims only what the jobs of its check have completed.

--scenarios sets the size of the generated samples, and SLOTLAB_SEED their seed.
"""

import collections
import itertools
import json
import random
import xml.etree.ElementTree

import pytest

from harness import ROOT, SEED, split_report

COLLISION = "tests/data/claims/collision-with-a-bystander.yaml"
TWO_LOSSES = "tests/data/claims/excused-and-unexcused-loss.yaml"
NO_TIMED_RUNS = "--no-frequency"


def check(slotlab, *args):
    result = slotlab.run("check", *args, "--json")
    assert result.returncode in (0, 1, 3), result.stderr
    return json.loads(result.stdout)


def label_steps(steps):
    return [{"step": f"s{number}", **step} for number, step in enumerate(steps)]


def read_coverage(slotlab, *args):
    """Returns the line `Not proof` of an all-clear, and the line `Method` that --verbose adds."""
    parts = split_report(slotlab.output("check", *args, "--verbose"))
    return parts["Not proof"], parts["Method"]


@pytest.mark.long
def test_a_partition_can_heal_between_two_suspicions(slotlab):
    question = "--dialect valkey-9 --masters 7 --partition A --between start,1 --delays 1"
    assert check(slotlab, *question.split(), NO_TIMED_RUNS)["answer"] == "FAIL"


@pytest.mark.long
def test_a_proof_needs_the_nodes_that_the_reduction_drops(slotlab):
    report = check(slotlab, COLLISION, NO_TIMED_RUNS)
    assert (report["answer"], report["pruned_nodes"]) == ("FAIL", [])
    brief, method = read_coverage(slotlab, COLLISION, NO_TIMED_RUNS, "--delays", 0)
    assert "on 5 masters (reduced to 4" in brief and "on 4 of the 5 nodes" in method


@pytest.mark.parametrize("window", ((), ("--between", "b2,b3")))
def test_an_excused_loss_does_not_hide_another(slotlab, window):
    args = (TWO_LOSSES, "--restart", "A", *window, "--delays", 0, NO_TIMED_RUNS)
    report = check(slotlab, *args)
    assert report["answer"] == "FAIL"
    assert report["jobs"][0]["severity"] == "permanent"  # It needs no added client.


def test_a_level_names_its_schedule_its_clients_and_what_it_omits(slotlab):
    question = "--masters 3 --dialect valkey-9 --pause A --between 1,2 --delays 1"
    brief, method = read_coverage(slotlab, *question.split(), NO_TIMED_RUNS)
    assert "with up to one late message or timer, on 3 masters" in brief
    assert method == (
        "All runs with up to 1 delay of messages or timers, on all 6 nodes, without clients. "
        "Runs with more delays, another order of simultaneous events or a heartbeat that is out of "
        "date when it arrives were not tried. Runs with one client command were only sampled.")


def test_a_level_that_does_not_fit_makes_the_claim_smaller(slotlab):
    args = ("--crash", "C", "--masters", 3, "--max-states", "20k", NO_TIMED_RUNS)
    assert check(slotlab, *args)["bounded"]["completed_delays"] == 0
    brief, method = read_coverage(slotlab, *args)
    assert "no message or timer is late" in brief and "with a delay did not fit" in method
    assert check(slotlab, *args, "--delays", 1)["status"] == "inconclusive"


def test_the_timed_runs_come_first_and_each_job_is_listed(slotlab):
    args = ("--crash", "C", "--between", "1,2", "--delays", 0, "--runs", 3)
    jobs = check(slotlab, *args)["jobs"]
    assert [job["engine"] for job in jobs[:2]] == ["timed runs", "level"]
    assert all(job["complete"] for job in jobs if job["required"])
    table = slotlab.output("check", *args, "--verbose").split("\nJobs")[1]
    assert table.count("complete, ") == len(jobs)


def test_a_search_that_is_stopped_leaves_the_timed_runs(slotlab):
    report = check(slotlab, "--partition", "C", "--delays", 3, "--runs", 2, "--max-states", 1000)
    assert (report["status"], report["timed_runs"]["runs"]) == ("inconclusive", 2)


@pytest.mark.long
@pytest.mark.parametrize("name", ("retry-until-ready", "forget-a-suspected-master"))
def test_damage_that_timers_end_is_neither_a_failure_nor_a_proof(slotlab, name):
    """SOURCE: Redis 8.8.0 takes the events of the run that fails without clocks, and recovers."""
    report = check(slotlab, f"tests/data/claims/{name}.yaml", NO_TIMED_RUNS)
    assert (report["answer"], report["endings"]) == ("NO FAILURE FOUND", [])


def make_join(*commands, epochs=(), **more):
    """X takes the slot of A's key, sends the commands to itself, and meets B."""
    cluster = {"A": {"id": "1" * 40, "slots": ["0-99"], "keys": {7: 1}},
               "B": {"id": "9" * 40, "slots": ["100-16383"]},
               "X": {"id": "5" * 40, "joined": False}}
    for name, epoch in zip("AB", epochs):
        cluster[name]["epoch"] = epoch
    steps = [{"to": "X", "send": f"CLUSTER {each}"} for each in commands]
    steps.append({"to": "B", "send": "CLUSTER MEET X"})
    return json.dumps({"title": "t", "cluster": cluster, "operator": {"steps": label_steps(steps)},
                       "check": {"always": ["no-key-loss"]}} | more)


def test_the_epochs_of_a_cluster_that_a_node_joins_are_varied(slotlab, write_file):
    """X takes the epoch 1, and wins the collision that follows unless A has that epoch."""
    commands = ("ADDSLOTS 7", "BUMPEPOCH")
    assert check(slotlab, write_file(make_join(*commands)))["answer"] == "FAIL"
    assert check(slotlab, write_file(make_join(*commands, epochs=(1, 2))))["answer"] == "PASS"


@pytest.mark.parametrize("scenario, omission", (
    (make_join("RESET HARD", epochs=(1, 2)), "a fixed ID after CLUSTER RESET HARD"),
    (make_join("SET-CONFIG-EPOCH 5"), "of the possible orders"),
    (make_join(views={"B": {"last-vote-epoch": 1}}), "only 1 of the possible orders"),
    (make_join(**{"current-epoch": 9}), "of the possible orders"),
))
def test_an_order_that_is_not_varied_rules_out_a_proof(slotlab, write_file, scenario, omission):
    output = slotlab.expect(0, omission, "check", write_file(scenario), "--verbose")
    assert output.startswith("NO FAILURE FOUND")
    default = split_report(output.split("\nSetting")[0])
    assert "only some orders" in default["Not proof"] or omission in default["Assumes"]


@pytest.mark.long
def test_two_masters_can_share_the_greatest_epoch(slotlab):
    """B then takes the slot without a new epoch, but only if the open epoch of C is lower."""
    assert check(slotlab, "tests/data/claims/shared-greatest-epoch.yaml")["answer"] == "FAIL"


def test_a_heartbeat_can_be_overtaken_on_the_second_connection(slotlab, write_file):
    """Valkey 9.1.0 confirms the loss."""
    path = "tests/data/claims/two-connections.yaml"
    assert check(slotlab, path, NO_TIMED_RUNS)["answer"] == "FAIL"
    one_stream = write_file((ROOT / path).read_text() + "network: {streams: 1}\n")
    assert check(slotlab, one_stream, NO_TIMED_RUNS)["answer"] == "PASS"


def test_a_goal_can_read_an_open_epoch(slotlab):
    question = "--replicas 0 --masters 3 --crash none --goal".split()
    assert check(slotlab, *question, "C.epoch = 2 and A.epoch = 3")["answer"] == "FOUND"


def test_an_expected_violation_does_not_hide_a_failing_timed_run(slotlab, write_file):
    more = "loss], eventually-always: [owner-changed]"
    text = (ROOT / COLLISION).read_text().replace("loss]", more)
    path = write_file(text + "expect: {no-key-loss: holds, owner-changed: violated}\n")
    assert check(slotlab, path, "--delays", 1, NO_TIMED_RUNS)["status"] == "passed"
    # About 8 % of the runs lose the key, so a false alarm is below 1e-6.
    assert check(slotlab, path, "--delays", 1, "--runs", 400)["status"] == "failed"


def test_a_condition_can_read_an_open_epoch(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3}
operator:
  fair: true
  steps: [{step: 1, to: A, send: CLUSTER INFO, expect: "lacks cluster_my_epoch:3"}]
check: {eventually-always: [procedure-done]}
""")
    assert check(slotlab, path)["answer"] == "FAIL"


@pytest.mark.long
def test_an_added_client_can_fail_in_a_documented_way(slotlab, write_file):
    args = (write_file("""title: t
cluster: {A: {slots: [7, anchor], keys: {7: 0}}, B: {slots: [anchor]}, C: {slots: [anchor]}}
servers: {persist-keys: false, failure-detection: false}
operator: {migrate: 7, from: A, to: B}
faults: [{crash: B, after-step: 4}]
"""), NO_TIMED_RUNS)
    assert check(slotlab, *args)["status"] == "passed"
    assert check(slotlab, *args, "--fail-on", "documented")["status"] == "failed"


@pytest.mark.parametrize("change", (
    ("", ""),
    ("owner: violated", "owner: holds"),
    ("servers: {", "servers: {options: {hz: 50}, "),
))
def test_all_outputs_have_the_same_verdict(slotlab, write_file, tmp_path, change):
    path = write_file((ROOT / "scenarios/manual/wrong-order.yaml").read_text().replace(*change))
    text, report = slotlab.run("check", path), check(slotlab, path)
    assert text.stdout.split("  ")[0] == report["answer"]
    assert text.returncode == {"passed": 0, "failed": 1, "inconclusive": 3}[report["status"]]
    junit = tmp_path / "junit.xml"
    suite = slotlab.run("check", path, "--dialect", report["dialect"], "--junit", junit)
    case = xml.etree.ElementTree.parse(junit).find(".//testcase")
    assert suite.returncode == text.returncode
    assert any(child.tag in ("failure", "error") for child in case) == (text.returncode != 0)


def list_migration_steps(rng, source, destination):
    steps = [(destination, f"CLUSTER SETSLOT 7 IMPORTING {source}"),
             (source, f"CLUSTER SETSLOT 7 MIGRATING {destination}"), None,
             (destination, f"CLUSTER SETSLOT 7 NODE {destination}"),
             (source, f"CLUSTER SETSLOT 7 NODE {destination}")]
    if rng.random() < 0.4:
        steps[3], steps[4] = steps[4], steps[3]
    return [{"to": step[0], "send": step[1]} if step
            else {"migrate-keys": 7, "from": source, "to": destination} for step in steps]


def generate_small_scenario(rng):
    """Returns a scenario that an exhaustive search can hold. It leaves at most 36 orders open."""
    masters = "ABCD"[: rng.choice((2, 2, 2, 2, 3, 3, 3, 3, 4))]
    cluster = {name: {"slots": [f"{100 * i}-{16383 if name == masters[-1] else 100 * i + 99}"]}
               for i, name in enumerate(masters)}
    cluster["A"]["keys"] = {7: 1}
    if len(masters) > 3 or rng.random() < 0.5:
        for name, epoch in zip(masters, rng.sample(range(1, 6), len(masters))):
            cluster[name]["epoch"] = epoch
        if len(masters) < 4 and rng.random() < 0.5:
            cluster[rng.choice(masters)]["epoch"] = cluster["A"]["epoch"]
    has_join = rng.random() < {2: 0.5, 3: 0.1, 4: 0.8}[len(masters)]
    if has_join:
        cluster["X"] = {"joined": False}
        commands = ["CLUSTER ADDSLOTS 7", "CLUSTER BUMPEPOCH"][: rng.choice((1, 2, 2, 2))]
        steps = [{"to": "X", "send": each} for each in commands]
        steps.append({"to": rng.choice(masters), "send": "CLUSTER MEET X"})
    else:
        steps = list_migration_steps(rng, "A", "B")
        if rng.random() < 0.5:
            bump = {"to": rng.choice(masters), "send": "CLUSTER BUMPEPOCH"}
            steps.insert(rng.randrange(len(steps) + 1), bump)
    if len(cluster) > 3 or rng.random() < 0.3:
        for name, digit in zip(cluster, rng.sample("123456789", len(cluster))):
            cluster[name]["id"] = digit * 39 + "f"
    node = rng.choice(masters)
    faults = [[], [], [{"crash": node}], [{"pause": node}], [{"partition": ["A", "B"]}]]
    return {"title": "t", "dialect": rng.choice(("redis-8", "valkey-9", "redis-7.0")),
            "servers": {"failure-detection": False}, "cluster": cluster,
            "operator": {"steps": label_steps(steps)},
            "faults": [] if has_join or len(cluster) > 3 else rng.choice(faults),
            "check": rng.choice(({"always": ["no-key-loss"]}, {"always": ["no-key-loss"]},
                                 {"always": ["slot-has-owner"]}, {"always": ["one-owner"]},
                                 {"always": ["no-key-loss", "slot-has-owner", "one-owner"]},
                                 {"eventually-always": ["slot-has-owner"]}))}


def list_orders(scenario):
    """Yields the scenario with each order of the config epochs and node IDs that it leaves open."""
    cluster = scenario["cluster"]
    open_epochs = [name for name, node in cluster.items() if not {"epoch", "joined"} & set(node)]
    open_ids = [name for name, node in cluster.items() if "id" not in node]
    for epochs, ids in itertools.product(*map(itertools.permutations, (open_epochs, open_ids))):
        stated = {name: dict(node) for name, node in cluster.items()}
        for rank, name in enumerate(epochs, 1):
            stated[name]["epoch"] = rank
        for rank, name in enumerate(ids, 1):
            stated[name]["id"] = str(rank) * 39 + "f"
        yield scenario | {"cluster": stated}


@pytest.mark.long
def test_generated_proofs_are_not_contradicted(slotlab, write_file, tmp_path, pytestconfig):
    count, answers, contradicted = pytestconfig.getoption("scenarios") or 20, [], []
    for index in itertools.count():
        if index >= count and min(answers.count("PASS"), answers.count("FAIL")) >= count // 4:
            break
        assert index < 10 * count  # Over a fifth have each answer, so a false alarm is below 1e-6.
        scenario = generate_small_scenario(random.Random(f"{SEED}/{index}"))
        path = write_file(json.dumps(scenario))
        answers.append(check(slotlab, path, NO_TIMED_RUNS)["answer"])
        if answers[-1] != "PASS":
            continue
        for number, stated in enumerate(list_orders(scenario)):
            write_file(json.dumps(stated), f"{index}/{number}.yaml")
        plain = check(slotlab, tmp_path / str(index), "--no-reduction", "--max-states", "3M")
        timed = check(slotlab, path, "--runs", 20, "--seed", SEED, "--delays", 0)["timed_runs"]
        # An undecided search is no agreement, and neither is a missing run.
        if ({case["check"]["answer"] for case in plain["cases"]} != {"PASS"}
                or not timed["runs"] or timed["failed"]["runs"]):
            contradicted.append(scenario)
    print(collections.Counter(answers))
    assert not contradicted, "\n".join(map(json.dumps, contradicted))


def generate_wider_question(rng):
    """Returns a scenario, and the options of two questions. The second includes the first."""
    has_replicas = rng.random() < 0.6
    steps = list_migration_steps(rng, "A", "B")
    if rng.random() < 0.5:  # The key then comes back to a node that may have lost it.
        steps += list_migration_steps(rng, "B", "A")
    for step in steps:
        if "migrate-keys" in step and rng.random() < 0.6:
            step["ignore-errors"] = "IOERR"
    steps = label_steps(steps)
    scenario = {"title": "t", "dialect": rng.choice(("redis-8", "valkey-9")),
                "servers": {"persist-keys": rng.random() < 0.4},
                "cluster": {"masters": 3, "replicas": int(has_replicas), "keys": {7: 1}},
                "operator": {"steps": steps}}
    places = ["start", *(step["step"] for step in steps), "end"]
    first = rng.randrange(len(places) - 1)
    fault, node = rng.choice(("--restart", "--restart", "--crash", "--pause")), rng.choice("AB")
    delays = ["--delays", 0 if has_replicas else rng.choice((0, 1))]
    narrow = [fault, node, "--between", f"{places[first]},{places[first + 1]}", *delays]
    if rng.random() < 0.5:
        other = rng.choice(["B" if node == "A" else "A", "C"] + ["A1", "B1"] * has_replicas)
        return scenario, narrow, [fault, f"{node},{other}", *narrow[2:]]
    window = f"{rng.choice(places[: first + 1])},{rng.choice(places[first + 1:])}"
    return scenario, narrow, [fault, node, "--between", window, *delays]


@pytest.mark.long
def test_generated_failures_survive_a_wider_question(slotlab, write_file, pytestconfig):
    count, counts = pytestconfig.getoption("scenarios") or 20, collections.Counter()
    for index in range(count):
        scenario, narrow, wide = generate_wider_question(random.Random(f"{SEED}/{index}"))
        path = write_file(json.dumps(scenario))
        jobs = check(slotlab, path, *narrow, NO_TIMED_RUNS)["jobs"]
        # The claim of a level is not about the clients or the refusal that a check adds.
        if not any(job["severity"] == "permanent" and job["required"] and "refused" not in
                   job["scenario"] for job in jobs):
            continue
        report = check(slotlab, path, *wide, NO_TIMED_RUNS)
        assert report["status"] == "failed", (json.dumps(scenario), narrow, wide)
        counts["compared"] += 1
        counts["excused"] += any(each["severity"] == "documented" for each in report["tolerated"])
    print(counts)
    if count >= 200:  # At least 30 % of the narrow questions fail, so a false alarm is below 1e-6.
        assert counts["compared"] >= count // 7
