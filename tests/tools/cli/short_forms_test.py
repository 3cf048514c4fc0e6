"""Tests `check` and `crash-points` without a file, and the short forms."""

import re

import pytest

from harness import ROOT, find_told, find_violation, is_unchecked, list_reasons

pytestmark = pytest.mark.check_options("--no-frequency")

BETWEEN = ("--crash", "B", "--between", "4,5")
TRANSIENT = {"property": "slot-has-owner", "severity": "transient"}
MOVED = "procedure-done leads to slots-moved"
CLOSED = "procedure-done leads to no-open-slots"
SHORT = """title: t
dialect: redis-8
cluster: {masters: 3, replicas: 1}
operator: {migrate: 7, to: B}
max-delays: 0
"""


# SOURCE: the documentation of CLUSTER SETSLOT; Valkey 8 replicates the command (valkey#445).
@pytest.mark.long
def test_crash_between_steps_4_and_5(slotlab):
    report = slotlab.json("check", *BETWEEN, status=1)
    assert (report["answer"], report["outcome"]) == ("FAIL", "outage")
    assert (report["extent"]["slots_without_owner"], report["extent"]["keys_unreadable"]) == (1, 3)
    assert find_violation(report)["min_delays"] == 1


@pytest.mark.long
def test_failure_without_a_fault_is_preferred(slotlab):
    report = slotlab.json("check", "--order", "1,2,4,5,6", status=1)
    assert report["trace"] and not any("crashes" in event for event in report["trace"])


@pytest.mark.parametrize("options", ((), ("--search", "full")))
@pytest.mark.long
def test_small_scenario_with_a_transient_violation_is_proved(slotlab, write_file, options):
    path = ROOT / "tests/data/field/own-id.yaml"
    report = slotlab.json("check", path, *options, status=1)
    assert find_violation(report)["name"] == "no-lost-writes"  # with the default client
    # With the right names but steps 4 and 5 swapped, the slot has no owner only for a while.
    named = path.read_text().replace("IMPORTING B", "IMPORTING A")
    *head, fourth, fifth = named.replace("MIGRATING A", "MIGRATING B").splitlines()
    # With two streams, the unreduced search would not fit.
    network = ["network: {streams: 1}"] if options else []
    swapped = write_file("\n".join([*head, fifth, fourth, *network]))
    report = slotlab.json("check", swapped, *options)
    assert (report["answer"], report["tolerated"]) == ("PASS", [TRANSIENT])


def check_end(slotlab, name, status, *options):
    path = f"tests/data/ends/{name}.yaml"
    return slotlab.json("check", path, "--delays", 1, *options, status=status)


@pytest.mark.parametrize(
    "name, violated, state",
    (
        ("second-move-fails", MOVED, "B still owns slot 7"),
        ("earlier-cancel", MOVED, "A still owns slot 7"),
        ("earlier-assignment", MOVED, "A still owns slot 7"),
        ("later-operator-fails", MOVED, "slot 7"),
        ("unrelated-tool", MOVED, "slot 7"),
        ("partial-recovery", CLOSED, "open on B"),
        ("recovery-of-one-slot", CLOSED, "open on B"),
        ("indirect-recovery", CLOSED, "open on B"),
        ("epoch-is-tested", "slot-has-owner", "slot 7"),
    ),
)
@pytest.mark.long
def test_end_of_the_run_fails(slotlab, name, violated, state):
    # With a client, the procedures that leave a slot open also lose a write.
    options = ("--property", CLOSED) if violated == CLOSED else ()
    report = check_end(slotlab, name, 1, *options)
    verdicts = {each["name"]: each["verdict"] for each in report["properties"]}
    assert verdicts[violated] == "violated" and state[1:] in find_told(report)["text"]


@pytest.mark.parametrize(
    "name, reason, stop",
    (
        ("waits-forever", "never ends", {"step": "4", "reply": ""}),
        ("operator-writes", "key that step 1 writes could be lost unnoticed", None),
        ("ignored-error", "(CLUSTER REPLICATE A) fails in every run", None),
        ("error-before-conditional", "(CLUSTER REPLICATE A) fails in every run", None),
        ("conditional-move", "moves the slot in no run", None),
        ("meet-misses", "joins the nodes in no run", None),
    ),
)
def test_end_of_the_run_is_inconclusive(slotlab, name, reason, stop):
    report = check_end(slotlab, name, 3)
    assert is_unchecked(report, reason) and report["procedure_stop"] == stop


@pytest.mark.parametrize(
    "name, answer, step",
    (
        ("gives-up", "NO FAILURE FOUND", "4"),
        ("late-gossip-blocks-a-poll", "NO FAILURE FOUND", "m6"),
        ("rollback", "NO FAILURE FOUND", "m2"),
        ("tested-error", "NO FAILURE FOUND", None),
        ("meet-joins", "NO FAILURE FOUND", None),
        ("default-epoch", "NO FAILURE FOUND", None),
        ("observer", "NO FAILURE FOUND", None),
        ("source-is-promoted", "NO FAILURE FOUND", None),
        ("anchor-is-lost", "DOCUMENTED OUTAGE", None),
    ),
)
def test_end_of_the_run_is_accepted(slotlab, name, answer, step):
    report = check_end(slotlab, name, 0)
    assert (report["answer"], (report["procedure_stop"] or {}).get("step")) == (answer, step)


def test_default_properties_fail_only_on_permanent_damage(slotlab, write_file):
    crash = SHORT + "faults: [{crash: C, restart: never}]\n"
    report = slotlab.json("check", write_file(crash))
    assert (report["verdict"], report["as_expected"]) == ("bounded", None)
    assert report["tolerated"] == [TRANSIENT]
    named = write_file(crash + "check: {always: [slot-has-owner]}")
    assert find_violation(slotlab.json("check", named, status=1))["severity"] == "transient"
    slotlab.output("check", write_file(crash + "expect: {slot-has-owner: transient}"))


def test_mild_violation_is_no_pass_after_an_incomplete_search(slotlab):
    report = slotlab.json("check", "--crash", "C", "--delays", 1, "--max-states", 3000, status=3)
    assert report["answer"] == "INCONCLUSIVE"


def test_finished_procedure_must_not_leave_a_slot_open(slotlab):
    args = ("check", "--replicas", 0, "--pause", "C", "--delays", 0, "--order")
    assert find_violation(slotlab.json(*args, "1,2,3,4,6", status=1))["name"] == CLOSED
    slotlab.output(*args, "1,2,3,4,5")


@pytest.mark.parametrize(
    "options, fault",
    [
        (("--restart", "C1"), "crash of C1"),
        (("--pause", "C1"), "pause of C1"),
        (("--partition", "A1,C1"), "partition"),
        (("--abort",), "abort of operator"),
    ],
)
def test_fault_options(slotlab, options, fault):
    report = slotlab.json("check", *options, "--between", "5,6", "--delays", 0)
    assert any(fault in bound["name"] for bound in report["bounds"])


def test_between_keeps_a_repeated_fault(slotlab, tmp_path):
    path = tmp_path / "mine.yaml"
    faults = ("--pause", "C1", "--pause", "C1")
    slotlab.json("check", *faults, "--between", "5,6", "--delays", 0, "--out", path, status=0)
    assert path.read_text().count("pause: [C1]") == 2


@pytest.mark.long
def test_saved_scenario_gives_the_same_result(slotlab, tmp_path):
    path = tmp_path / "mine.yaml"
    first = slotlab.json("check", *BETWEEN, "--out", path, status=1)
    assert path.read_text().count("#") >= 8
    assert slotlab.json("check", path, status=1)["trace"] == first["trace"]


@pytest.mark.long
@pytest.mark.parametrize("delays, status", [(0, 0), (1, 1)])
def test_saved_scenario_keeps_the_delay_bound(slotlab, tmp_path, delays, status):
    path = tmp_path / "mine.yaml"
    slotlab.json("check", *BETWEEN, "--delays", delays, "--out", path, status=status)
    slotlab.json("check", path, status=status)


def test_options_vary_a_given_scenario(slotlab):
    slotlab.output("check", "demo/right-order")
    args = ("check", "demo/right-order", *BETWEEN)
    assert slotlab.json(*args)["bounded"]["completed_delays"] == 0  # as stated
    assert slotlab.json(*args, "--delays", 1, status=1)["extent"]["slots_without_owner"] == 1


@pytest.mark.parametrize(
    "options, message",
    [
        (("--crash", "X"), "--crash: unknown node 'X'"),
        (("--between", "4,9"), "--between: unknown step '9'"),
        (("--between", "4"), "expected two steps"),
        (("--order", "1,1"), "given twice"),
        (("--slots", "0-16383"), "none can receive"),
        (("--slots", "x"), "--slots"),
        (("demo/wrong-order", "--slots", "1"), "slot 1 has no owner"),
        (("demo", "--crash", "B"), "as they are"),
        (("manual/wrong-order", "--order", "1,2,3,4,5"), "needs the old order"),
    ],
)
def test_invalid_variation(slotlab, options, message):
    slotlab.expect_error(message, "check", *options)


@pytest.mark.long
def test_range_is_checked_through_representatives(slotlab):
    report = slotlab.json("check", "--masters", 4, "--slots", "0-99", status=1)
    assert report["masters"] == [4]
    assert "2 of 100 moving slots" in report["assumptions"]["reduced-slots"]


@pytest.mark.parametrize(
    "operator",
    [
        "{migrate: 0-5460, to: B}",
        "{tool: reshard 7.0, slots: 5461, from: A, to: B}",
        "{tool: reshard 7.0, slots: 0-5460, from: A, to: B}",
        """{steps: [{step: 1, to: B, send: CLUSTER SETSLOT 0-5460 IMPORTING A},
            {step: 2, to: A, send: CLUSTER SETSLOT 0-5460 MIGRATING B},
            {step: 3, migrate-keys: 0-5460, from: A, to: B},
            {step: 4, to: B, send: CLUSTER SETSLOT 0-5460 NODE B}]}""",
    ],
)
def test_source_loses_its_last_slot_exactly_if_the_range_covers_it(slotlab, write_file, operator):
    text = "title: t\ncluster: {masters: 3}\nmax-delays: 0\ncheck: {sometimes: [demoted]}\n"
    path = write_file(text + f"operator: {operator}\n")
    assert "reduced-slots" in slotlab.json("check", path)["assumptions"]
    fewer = write_file(text + "operator: " + operator.replace("546", "54") + "\n")
    report = slotlab.json("check", fewer, status=3)
    assert is_unchecked(report, "demoted is inconclusive: not reached")


def test_range_includes_the_slots_with_keys(slotlab):
    path = ROOT / "tests/data/format/short-forms.yaml"
    report = slotlab.json("check", path, "--delays", 0)
    assert "3 of 100 moving slots" in report["assumptions"]["reduced-slots"]


def format_ranged_steps(keys, taken):
    steps = [
        "{step: 1, to: B, send: CLUSTER SETSLOT 0-99 IMPORTING A}",
        "{step: 2, to: A, send: CLUSTER SETSLOT 0-99 MIGRATING B}",
        f"{{step: 3, migrate-keys: {keys}, from: A, to: B}}",
        *(f"{{step: t{r}, to: B, send: CLUSTER SETSLOT {r} NODE B}}" for r in taken),
        "{step: 5, to: A, send: CLUSTER SETSLOT 0-99 NODE B}",
    ]
    return f"operator: {{steps: [{', '.join(steps)}]}}"


@pytest.mark.parametrize(
    "text, slots, damage",
    [
        (format_ranged_steps("0-99", ["0-49", "51-99"]), "slot 50 ", {"slots_without_owner": 1}),
        (format_ranged_steps("0-9", ["0-99"]), "slots 10, 99 ", {"keys_lost": 6}),
        (
            "operators:\n  one: {migrate: 0-99, to: B}\n"
            "  two: {wait-for: one, steps: [{step: x, to: B, send: CLUSTER DELSLOTS 50}]}",
            "slot 50 ",
            {"slots_without_owner": 1},
        ),
    ],
)
def test_representatives_cover_slots_that_are_treated_differently(
    slotlab, write_file, text, slots, damage
):
    path = write_file(f"title: t\ncluster: {{masters: 2}}\nmax-delays: 0\n{text}\n")
    report = slotlab.json("check", path, status=1)
    assert damage.items() <= report["extent"].items() and slots in report["headline"]


@pytest.mark.long
def test_window_opens_for_every_slot(slotlab):
    # Only the steps of B's own slots are hurt by its crash.
    args = ("--slots", "5000-6000", "--order", "1,2,3,5,4,6", *BETWEEN, "--delays", 0)
    slotlab.output("check", *args, status=1)


def test_varied_scenario_is_validated(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 2}
operator:
  steps: [{step: 1, to: A, send: PING}, {step: 2, to: A, send: PING, if: 1 succeeded}]
""")
    for order in ("2", "2,1"):
        slotlab.expect_error("an earlier step", "check", path, "--order", order)


def test_added_master_takes_no_slot_in_use(slotlab, write_file):
    path = write_file(SHORT.replace("7, to", "10922, to").replace("to: B", "to: A"))
    slotlab.output("check", path, "--masters", 4, "--delays", 0)


@pytest.mark.parametrize(
    "options, cause",
    [
        # The manual's reason for the order of steps 4 and 5.
        ("--order 1,2,3,5,4,6 --crash B --between 5,4 --delays 0", "although B has not taken it"),
        # B1 has imported the slot, and has even applied SETSLOT NODE.
        ("--dialect valkey-9 --crash B --between 3,4", "B1 lists A instead of B as the owner"),
    ],
)
def test_importing_state_is_not_blamed(slotlab, options, cause):
    (finding,) = slotlab.json("check", *options.split(), status=1)["findings"]
    assert cause in finding["cause"] and "finding 11" not in finding["cause"]


@pytest.mark.parametrize(
    "dialect, command",
    [
        ("redis-8", "to: B, send: CLUSTER MIGRATION IMPORT 0 99"),
        ("valkey-9", "to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 0 99 NODE B"),
    ],
)
def test_atomic_migration_moves_the_slots(slotlab, tmp_path, dialect, command):
    path = tmp_path / "atomic.yaml"
    args = ("--atomic", "--dialect", dialect, "--replicas", 0, "--slots", "0-99", "--delays", 0)
    slotlab.output("check", *args, "--abort", "--out", path)
    assert command in path.read_text()
    slotlab.output("check", path, "--goal", "procedure-done and owner(0) = B and owner(99) = B")


def test_atomic_migration_needs_a_server_that_has_it(slotlab):
    slotlab.expect_error("no atomic migration", "check", "--atomic", "--dialect", "redis-7.2")
    slotlab.expect_error("edit the file", "check", "--atomic", "manual/right-order")


def test_plain_crash_is_not_called_a_power_loss(slotlab, write_file):
    """nodes.conf has only one open state per slot, so even a synced file loses IMPORTING."""
    text = """title: t
dialect: redis-8
cluster:
  A: {epoch: 3, slots: [7, anchor], keys: {7: 1}}
  B: {epoch: 2, slots: [anchor]}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 MIGRATING A}
    - {step: 3, to: B, send: CLUSTER DELSLOTS 7}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 5, migrate-keys: 7, from: A, to: B}
faults: [{crash: B, restart: anytime}]
servers: {failure-detection: false}
check: {always: [no-key-loss]}
"""
    (finding,) = slotlab.json("check", write_file(text), status=1)["findings"]
    assert "B crashes" in finding["cause"] and not re.search("synced|power", finding["cause"])


def test_cause_follows_the_key_if_another_slot_is_migrating(slotlab, write_file):
    text = (ROOT / "scenarios/findings/reshard-with-old-replica.yaml").read_text()
    text = text.replace("[7,", "[6, 7,").replace("  B1:", "  C: {slots: [anchor]}\n  B1:")
    step = "    - {step: other, to: A, send: CLUSTER SETSLOT 6 MIGRATING C}\n"
    report = slotlab.json("check", write_file(text.replace("  steps:\n", "  steps:\n" + step)))
    assert list_reasons(report)[0] == ("B1", "store-key/migrate")
    assert "k1{41432}" in find_violation(report)["chain"][0]["text"]
