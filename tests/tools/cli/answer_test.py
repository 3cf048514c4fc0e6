"""Tests `check` and `crash-points` without a file, the short forms, and the default report."""

import re

import pytest

from harness import ROOT

pytestmark = pytest.mark.check_options("--no-frequency")

BETWEEN = ("--crash", "B", "--between", "4,5")
MODIFIED = "redis-7.0-vote-persisted"
SHORT = """title: t
dialect: redis-8
cluster: {masters: 3, replicas: 1}
operator: {migrate: 7, to: B}
max-delays: 0
"""


def flatten(text):
    return " ".join(text.split())


def assert_readable(text, max_lines):
    lines = text.splitlines()
    assert len(lines) <= max_lines, text
    assert max(map(len, lines)) <= 80, text
    assert not re.search(r"no longer true|1638[0-2]|after \d+ events", text), text


# SOURCE: the documentation of CLUSTER SETSLOT; Valkey 8 replicates the command (valkey#445).
def test_crash_between_steps_4_and_5(slotlab):
    text = slotlab.output("check", *BETWEEN, status=1)
    assert_readable(text, 30)
    assert text.startswith("FAIL  Outage: slot 7 has no owner, its 3 keys are unreadable")
    slotlab.expect(1, "Needs 1 delay.", "check", *BETWEEN, "--verbose")


def test_failure_that_depends_on_the_epochs_states_them(slotlab, write_file):
    args = ("check", *BETWEEN, "--dialect", "valkey-9", "--verbose")
    slotlab.expect(1, "Start config epochs B 1, A 2", *args)
    path = write_file("""title: t
dialect: valkey-9
cluster:
  A: {epoch: 3, slots: [7, anchor], keys: {7: 1}}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 1, slots: [anchor]}
  B1: {replica-of: B}
operator: {migrate: 7, to: B}
""")
    text = flatten(slotlab.output("check", path, *BETWEEN, status=1))
    assert "B1 lists A instead of B as the owner" in text
    assert "B1 is promoted in place of B, but without slot 7, and deletes the key" in text


@pytest.mark.long
def test_pass_does_not_deny_a_documented_loss(slotlab):
    text = slotlab.expect(0, "no replica has", "check", "--replicas", 0, *BETWEEN)
    assert re.match("DOCUMENTED LOSS Data loss: no .* of B, their 3 keys are lost", flatten(text))
    slotlab.expect(0, "can leave the slot open", "check", "--abort", "--delays", 1)


@pytest.mark.long
def test_changed_procedure_is_compared_with_the_documented_one(slotlab):
    # The CLUSTER SETSLOT manual gives the loop as the reason for the order of steps 1 and 2.
    banner = flatten(slotlab.output("check", "--order", "2,1,3,4,5,6", status=1).split("\n\n")[0])
    assert "The documented order has this failure too. Because step 2" in banner
    assert "a client is redirected in a loop, even without a fault" in banner
    swapped = slotlab.output("check", "--order", "1,2,3,5,4,6", *BETWEEN, "--verbose", status=1)
    assert "has this failure too" not in flatten(swapped) and "Needs      0 delays" in swapped


def test_failure_without_a_fault_is_preferred(slotlab):
    assert "crashes" not in slotlab.output("check", "--order", "1,2,4,5,6", status=1)


@pytest.mark.parametrize("options", ((), ("--search", "full")))
def test_small_scenario_with_a_transient_violation_is_proved(slotlab, write_file, options):
    path = ROOT / "tests/data/field/own-id.yaml"
    slotlab.expect(1, "IMPORTING A in step 1", "check", path, *options)  # with the default client
    # With the right names but steps 4 and 5 swapped, the slot has no owner only for a while.
    named = path.read_text().replace("IMPORTING B", "IMPORTING A")
    *head, fourth, fifth = named.replace("MIGRATING A", "MIGRATING B").splitlines()
    swapped = write_file("\n".join([*head, fifth, fourth]))
    text = slotlab.output("check", swapped, *options, "--verbose")
    assert text.startswith("PASS") and "(transient)" in text


def test_error_of_the_procedure_is_in_the_first_lines(slotlab, write_file):
    text = slotlab.output("check", "tests/data/field/new-master-not-ready.yaml").split("\n\n")[0]
    assert "can stop at step 3" in text and "CLUSTERDOWN" in text and "slot 7 open" in flatten(text)
    step = "{step: 1, to: B, send: CLUSTER SETSLOT 7 MIGRATING A}"
    path = write_file(f"title: t\ncluster: {{masters: 2}}\noperator: {{steps: [{step}]}}\n")
    slotlab.expect(3, "stops at step 1 with \"ERR I'm not the owner", "check", path)


@pytest.mark.parametrize(
    "name, status, message",
    (
        ("waits-forever", 3, "can stay forever at step 4 without the reply that it waits for"),
        ("gives-up", 0, "can stop at step 4 without the reply that it waits for"),
        ("second-move-fails", 1, "B still owns slot 7"),
        ("earlier-cancel", 1, "A still owns slot 7"),
        ("earlier-assignment", 1, "A still owns slot 7"),
        ("partial-recovery", 1, "is still open on B"),
        ("late-gossip-blocks-a-poll", 3, "without the reply that it waits for"),
        ("later-operator-fails", 1, "still owns slot 7"),
        ("unrelated-tool", 1, "still owns slot 7"),
        ("recovery-of-one-slot", 1, "is still open"),
        ("epoch-is-tested", 1, "has no owner"),
        ("indirect-recovery", 1, "is still open on B"),
        ("operator-writes", 3, "key that step 1 writes could be lost unnoticed"),
        ("ignored-error", 3, "(CLUSTER REPLICATE A) fails in every run"),
        ("error-before-conditional", 3, "(CLUSTER REPLICATE A) fails in every run"),
        ("tested-error", 0, "NO FAILURE FOUND"),
        ("conditional-move", 3, "moves the slot in no run"),
        ("meet-misses", 3, "joins the nodes in no run"),
        ("meet-joins", 0, "NO FAILURE FOUND"),
        ("default-epoch", 0, "NO FAILURE FOUND"),
        ("observer", 0, "NO FAILURE FOUND"),
        ("rollback", 0, "can stop at step"),
        ("source-is-promoted", 0, "NO FAILURE FOUND"),
        ("anchor-is-lost", 0, "DOCUMENTED OUTAGE"),
    ),
)
def test_end_of_the_run_is_judged(slotlab, name, status, message):
    args = (f"tests/data/ends/{name}.yaml", "--delays", 1)
    if "still open" in message:  # With a client, these procedures also lose a write.
        args += ("--property", "procedure-done leads to no-open-slots")
    assert message in flatten(slotlab.output("check", *args, status=status).split("\n\n")[0])


@pytest.mark.long
def test_order_and_its_fix(slotlab):
    text = slotlab.output("check", "--order", "1,2,3,5,4,6", *BETWEEN, "--delays", 0, status=1)
    assert "step 5 (SETSLOT NODE on A) runs before step 4" in flatten(text)
    assert "Send step 4 before step 5. No such failure is then found with 0" in flatten(text)
    slotlab.output("check", *BETWEEN, "--delays", 0)
    # One delay defeats the documented order too, so the fix must not be called complete.
    text = slotlab.output("check", "demo/wrong-order")
    assert "but not every failure" in flatten(text)


def test_default_properties_fail_only_on_permanent_damage(slotlab, write_file):
    crash = SHORT + "faults: [{crash: C, restart: never}]\n"
    report = slotlab.json("check", write_file(crash))
    assert (report["verdict"], report["as_expected"]) == ("bounded", None)
    slotlab.expect(0, "(transient)", "check", write_file(crash), "--verbose")
    slotlab.expect(1, "transient", "check", write_file(crash + "check: {always: [slot-has-owner]}"))
    slotlab.output("check", write_file(crash + "expect: {slot-has-owner: transient}"))


def test_mild_violation_is_no_pass_after_an_incomplete_search(slotlab):
    text = slotlab.output("check", "--crash", "C", "--max-states", 3000, status=3)
    assert text.startswith("INCONCLUSIVE")


def test_finished_procedure_must_not_leave_a_slot_open(slotlab):
    args = ("check", "--replicas", 0, "--pause", "C", "--delays", 0, "--order")
    slotlab.expect(1, "Add step 5", *args, "1,2,3,4,6")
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
    slotlab.expect(0, fault, "check", *options, "--between", "5,6", "--delays", 0, "--verbose")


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
    slotlab.expect(0, "runs with 0 delays", "check", "demo/right-order", *BETWEEN)  # as stated
    slotlab.expect(1, "has no owner", "check", "demo/right-order", *BETWEEN, "--delays", 1)
    args = ("manual/right-order-without-faults", "--masters", 4, "--delays", 0, "--no-reduction")
    report = slotlab.json("check", *args)
    assert "D" in report["assumptions"]["initial-order"]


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
    args = ("check", "--masters", 4, "--slots", "0-99")
    assert "4 masters" in slotlab.expect(1, "2 of 100 moving slots", *args, "--verbose")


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
    slotlab.expect(3, "demoted: not reached", "check", fewer)


def test_range_includes_the_slots_with_keys(slotlab):
    path = ROOT / "tests/data/format/short-forms.yaml"
    slotlab.expect(0, "3 of 100 moving slots", "check", path, "--delays", 0, "--verbose")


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
    "text, message",
    [
        (format_ranged_steps("0-99", ["0-49", "51-99"]), "slot 50 has no owner"),
        (format_ranged_steps("0-9", ["0-99"]), "slots 10, 99 lose all their keys"),
        (
            "operators:\n  one: {migrate: 0-99, to: B}\n"
            "  two: {wait-for: one, steps: [{step: x, to: B, send: CLUSTER DELSLOTS 50}]}",
            "slot 50 has no owner",
        ),
    ],
)
def test_representatives_cover_slots_that_are_treated_differently(
    slotlab, write_file, text, message
):
    path = write_file(f"title: t\ncluster: {{masters: 2}}\nmax-delays: 0\n{text}\n")
    slotlab.expect(1, message, "check", path)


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


# SOURCE: the comment at the top of each file.
@pytest.mark.parametrize(
    "name, cause",
    [
        ("left-out/without-step-5", "Add step 5 (SETSLOT NODE on A)"),
        ("left-out/without-step-4", "Add step 4 (SETSLOT NODE on B)"),
        ("left-out/without-step-1-destination-older", "Add step 1 (SETSLOT IMPORTING on B)"),
        ("hazards/h03-stale-migrating-state", "Add step"),
        ("hazards/h01-import-aborted", "B stops importing slot 7 on SETSLOT STABLE"),
        ("epochs/source-and-destination-equal", "masters have distinct config epochs"),
        ("demo/unannounced-claim", "B crashes permanently, before"),
        ("demo/undone-failover", "without a vote"),
        ("lessons/08-failover-does-not-help", "on FAILOVER TAKEOVER, but without slot 7"),
        ("atomic/stale-reads", "it has not heard that B has taken the slot"),
        ("findings/fix-under-traffic", "S stops migrating slot 12182 on SETSLOT STABLE"),
        ("findings/moves-both-ways", "neither can answer the other"),
        ("findings/partial-resync-misses-importing", "but without the importing state"),
        ("reports/source-fails-over-mid-move", "in place of S, but without the migrating state"),
        ("reports/lost-migrate-reply", "D receives the key {b}1 by MIGRATE"),
        ("findings/three-manual-failovers", "with the votes of an earlier election"),
        ("findings/new-masters-epoch-goes-back", "its own config epoch from 6 to 4"),
        ("findings/unsynced-replica-is-promoted", "A1 moves to C by replica migration"),
        ("atomic/third-node-and-an-import", "C takes slot 3300 on SETSLOT NODE"),
        ("reports/late-rumour-reverts-a-finished-move", "O reports that S owns it"),
        ("hazards/h16-restart-deletes-foreign-keys", "it has keys there and A is the owner"),
        ("tools/one-right-after-the-other", "takes slot 7 on SETSLOT NODE, and bumps its config"),
    ],
)
def test_cause(slotlab, name, cause):
    text = slotlab.output("check", name)
    assert cause in flatten(text), text
    assert_readable(text, 36)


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


def test_modified_server_is_explained(slotlab):
    text = flatten(slotlab.output("check", "rules/vote-persisted", "--dialect", MODIFIED))
    assert "modified Redis 7.0" in text and "A crashes, and forgets its vote" in text
    assert 'Modified without vote-persisted: "A vote is written to disk' in text


def test_harmless_conditions_are_not_named(slotlab, write_file):
    # Every counterexample has the first step and the equal epochs, but neither matters.
    path = write_file("""title: t
cluster: {A: {slots: [7, 8]}, B: {slots: [9]}, C: {epoch: 5, slots: [1]}, D: {epoch: 5, slots: [2]}}
operator:
  steps:
    - {step: harmless, to: C, send: CLUSTER SETSLOT 1 STABLE}
    - {step: drop, to: A, send: CLUSTER DELSLOTS 8}
""")
    cause = slotlab.json("check", path, status=1)["properties"][0]["cause"]
    assert cause == "In step 'drop', A drops slot 8 on DELSLOTS."
    assert "Fix" not in slotlab.output("check", path, status=1)


def test_redirections_and_collision_take_one_command(slotlab):
    text = slotlab.output("check", "redirections/moved-ask-tryagain")
    assert_readable(text, 30)
    run = flatten(text.split("\n\n")[1])
    assert re.search("MOVED 12182 A.*ASK 12182 B.*TRYAGAIN.*MOVED 12182 B", run)
    slotlab.expect(0, "A collides with B and takes epoch 3", "check", "epochs/collision")


@pytest.mark.long
@pytest.mark.no_sanitize
def test_grid_agrees_with_check(slotlab):
    text = slotlab.output("crash-points", "--process", "B", "--delays", 0, status=1)
    assert_readable(text, 25)
    assert re.match("FAIL .*at most 0 delays", text)
    assert "slotlab check --delays 0 --crash B --between " in text
    row = re.findall(r"(?m)^  (?:\d|after) +(\w+)", text)
    steps = ["start", *"123456", "end"]
    for cell, after, before in zip(row, steps[:-1], steps[1:], strict=True):
        args = ("check", "--crash", "B", "--between", f"{after},{before}", "--delays", 0, "--quiet")
        assert slotlab.run(*args).returncode == int(cell.isupper()), (cell, before)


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


def test_list_of_dialects_states_the_severity(slotlab):
    args = ("check", "--crash", "B", "--between", "4,5", "--dialect", "redis-8,redis-7.0")
    assert re.search(r"FAIL +redis-8 +outage: slot 7", slotlab.output(*args, status=1))


def test_list_of_dialects_starts_with_the_worst(slotlab, write_file):
    # Finding 17, which Redis 7.0.15 does not have.
    path = ROOT / "scenarios/findings/new-masters-epoch-goes-back.yaml"
    path = write_file(path.read_text().split("\nexpect:")[0])
    text = slotlab.output("check", path, "--dialect", "redis-7.0,redis-8", status=1)
    assert re.fullmatch(r"(?s)FAIL +redis-8 .*\n(PASS|NO FAILURE FOUND) +redis-7.0 .*", text)
    args = ("check", "manual/right-order", "--dialect")
    slotlab.output(*args, "redis-7.0,redis-8", "--max-states", 1, status=3)
    slotlab.expect_error("unknown dialect", *args, "redis-8,")
    slotlab.expect_error("name one dialect", *args, "redis-8,valkey-9", "--verbose")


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


def test_table_has_the_damaged_slot_inside_a_range(slotlab, write_file):
    text = (ROOT / "scenarios/atomic/cancelled-after-the-grant.yaml").read_text()
    text = text.replace("[3300,", "[3299-3301,").replace("3300 3300", "3299 3301")
    report = slotlab.output("check", write_file(text))
    assert "owner of slot 3300" in flatten(report)


def test_cause_follows_the_key_if_another_slot_is_migrating(slotlab, write_file):
    text = (ROOT / "scenarios/findings/reshard-with-old-replica.yaml").read_text()
    text = text.replace("[7,", "[6, 7,").replace("  B1:", "  C: {slots: [anchor]}\n  B1:")
    step = "    - {step: other, to: A, send: CLUSTER SETSLOT 6 MIGRATING C}\n"
    report = slotlab.output("check", write_file(text.replace("  steps:\n", "  steps:\n" + step)))
    assert "B1 receives the key k1{41432} by MIGRATE." in flatten(report)
