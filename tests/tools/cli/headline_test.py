"""A report names the worst damage of its run, gives the cause in order, and fits one screen.

--scenarios sets the number of generated failures and questions.
"""

import fcntl
import json
import os
import pty
import random
import re
import struct
import subprocess
import termios

import pytest

from harness import SEED, Slotlab
from questions import generate_question

FIRST_EXAMPLE = ("--crash", "B", "--between", "4,5")
KEYS = [f"k{i}{{41432}}" for i in (1, 2, 3)]  # of slot 7


@pytest.fixture(scope="module")
def timed(slotlab):
    return Slotlab(slotlab.path, makes_timed_runs=True)


def flatten(text):
    return " ".join(text.split())


def count_rows(text, columns=80):
    return sum(max(1, -(-len(line) // columns)) for line in text.splitlines())


def follow_clients(events):
    """Returns the values that each key may have (None: absent), and whether a read is wrong."""
    valid, command, has_wrong_read = {key: {"v0"} for key in KEYS}, None, False
    for event in events:
        if sent := re.match(r"clients .*\b(GET|SET|DEL) (\S+)(?: (\w+))?", event["text"]):
            command = sent.groups()
            before = valid.setdefault(command[1], {None})
            if command[0] != "GET":
                valid[command[1]] = before | {command[2]}
        replies = [each for each in event.get("replies", []) if "to clients: " in each]
        if command and replies:
            (name, key, value), command = command, None
            reply = replies[-1].split(": ", 1)[1]
            if reply.startswith("-"):
                valid[key] = before
            elif name != "GET":
                valid[key] = {value}
            else:
                has_wrong_read |= (None if "nil" in reply else reply.strip('"')) not in before
    return valid, has_wrong_read


def read_end_state(slotlab, trace):
    """Returns the unowned slots, the state of each damaged key, and whether a read was wrong."""
    events = json.loads(slotlab.run("show", trace, "--json").stdout)["events"]
    valid, has_wrong_read = follow_clients(events)
    before = slotlab.output("step", trace, "--do", "A> CLUSTER NODES")
    nodes = re.findall(r"(?m)^(\w+) 127", before)
    queries = [f"{node}> CLUSTER NODES" for node in nodes] + [f"view {node}" for node in nodes]
    for node in nodes:
        queries += [each for key in valid for each in (f"{node}> ASKING", f"{node}> GET {key}")]
    script = "; ".join([f"goto {len(events)}", "settle", *queries])
    parts = slotlab.run("step", trace, "--do", script).stdout.split("\n> ")
    replies = dict(part.partition("\n")[::2] for part in parts)
    own = {n: re.search(".*myself.*|$", replies[f"{n}> CLUSTER NODES"])[0] for n in nodes}
    stored = {n: re.search("keys of 7: .*|$", replies[f"view {n}"])[0] for n in nodes if own[n]}

    def list_slots(lines):
        ranges = re.findall(r" (\d+)(?:-(\d+))?", "".join(re.findall("connected(.*)", lines)))
        return {s for first, last in ranges for s in range(int(first), int(last or first) + 1)}

    def is_served(node, key, may_redirect=True):
        reply = replies[f"{node}> GET {key}"].partition("\n")[0]
        if key in stored.get(node, ""):  # A cluster that is down for another slot shows no value.
            return "CLUSTERDOWN" in reply or reply.strip('"') in valid[key]
        if may_redirect and (target := re.search(r"\[7->-(\w+)", own[node])):
            accepts = "[7-<-" in own[target[1]] or 7 in list_slots(own[target[1]])
            return is_served(target[1], key, False) if accepts else None in valid[key]
        return None in valid[key]

    def is_leftover(node):
        """Redis 7.0 deletes the keys of a lost slot only on the master."""
        master = own.get(own[node].split()[3])
        return master and "[7-<" not in master and 7 not in list_slots(master)

    owners = [node for node in nodes if 7 in list_slots(own[node])]
    damaged = {}
    for key, values in valid.items():
        has_copy = any(key in keys and not is_leftover(node) for node, keys in stored.items())
        if any(is_served(node, key) for node in owners) or (not owners and None in values):
            continue
        if key in KEYS and not has_copy:
            damaged[key] = "lost"
        elif key in KEYS and not any(key in stored[node] for node in owners):
            damaged[key] = "unreadable"
        elif owners or not has_copy:
            damaged[key] = "write"
    return list_slots(before) - list_slots("\n".join(own.values())), damaged, has_wrong_read


def parse_headline(headline):
    """Returns whether it names a slot without an owner, and its numbers of keys and writes."""

    def count(*patterns):
        found = next(filter(None, (re.search(each, headline) for each in patterns)), None)
        return int(found[1] or 1) if found else 0

    keys = r"(\d) (?:of \w+ 3 )?(?:keys|more)"
    counts = {
        "lost": count(rf"loses (?:its )?{keys}", rf"{keys} (?:is|are) lost"),
        "unreadable": count(rf"{keys} (?:is|are) unreadable"),
        "write": count(r"(?:[Aa]n|(\d)) acknowledged writes? to"),
    }
    return bool(re.search("(has|have) no owner|o node takes over", headline)), counts


def generate_failing_question(seed):
    """A fault of the source or the destination, or other steps than the documented ones."""
    rng = random.Random(seed)
    args = ["--dialect", rng.choice(["redis-8", "redis-8", "redis-7.0", "valkey-9"]), "--delays", 1]
    args += ["--masters", rng.choice([2, 3, 3, 3, 4]), "--max-states", "30k"]
    steps = list("12345")
    if rng.random() < 0.5:
        moved = steps.pop(rng.randrange(5))
        steps[(i := rng.randrange(5)) : i] = moved * rng.randrange(2)
        args += ["--order", ",".join(steps)]
    elif "redis-7.0" not in args and rng.random() < 0.3:
        args, steps = [*args, "--atomic"], list("12")
    fault = rng.choice(["--crash", "--crash", "--restart", "--pause", "--partition", "--failover"])
    window = rng.choice(list(zip(["start", *steps], [*steps, "end"])))
    return [*args, fault, rng.choice("AB"), "--between", ",".join(window)]


def test_headline_of_generated_failures(slotlab, pytestconfig, tmp_path):
    wanted, trace = pytestconfig.getoption("scenarios") or 10, tmp_path / "run.trace"
    seen, wrong = 0, []
    for seed in range(SEED, SEED + 10 * wanted):
        args = generate_failing_question(seed)
        report = slotlab.run("check", *args, "--threads", 1, "--trace", trace)
        assert report.returncode in (0, 1, 3), report.stderr
        if report.returncode != 1:
            continue
        headline = re.match(r".*? \(permanent", flatten(report.stdout))[0]
        assert flatten(slotlab.output("show", trace, status=1)).startswith(headline)
        unowned, keys, has_wrong_read = read_end_state(slotlab, trace)
        counts = {kind: list(keys.values()).count(kind) for kind in ("lost", "unreadable", "write")}
        is_right = parse_headline(headline) == (bool(unowned), counts)
        is_right &= ("lot 7 has no owner" in headline) == (unowned == {7})
        is_right &= bool(keys) or has_wrong_read == (" returns " in headline)
        if not is_right:
            wrong.append((" ".join(map(str, args)), headline, len(unowned), keys))
        if (seen := seen + 1) == wanted:
            break
    assert seen == wanted and not wrong, "\n".join(map(str, wrong))


def test_reports_of_generated_questions_fit_one_screen(timed, pytestconfig, tmp_path):
    failures = []
    for seed in range(SEED, SEED + (pytestconfig.getoption("scenarios") or 4)):
        dialect, args = generate_question(seed, tmp_path, masters=(None, 3, 4, 12))
        text = timed.run("check", *args, "--dialect", dialect, "--delays", 1, "--runs", 20).stdout
        if text.startswith(("NO FAILURE FOUND", "PASS")):
            assert count_rows(text) <= 12, text
        else:
            failures.append(text)
    long = [text for text in failures if count_rows(text) > 30]
    assert len(long) <= max(2, len(failures) // 10), "\n".join(long)


def test_first_example(timed):
    text = timed.output("check", *FIRST_EXAMPLE, status=1)
    assert count_rows(text) <= 24
    _, causes, table, _ = text.split("\n\n")
    order = "1. .*B takes.* 2. B crashes.* 3. B1 is promoted.* 4. .*A gives"
    assert re.search(order, flatten(causes))
    assert re.findall(r"(?m)^  (\d)\. (\w+)", table) == [*zip("1234", ["B", "B", "B1", "A"])]
    headline = timed.json("check", *FIRST_EXAMPLE, "--runs", 1, status=1)["headline"]
    assert headline in text.lower().splitlines()[0]


@pytest.mark.parametrize(
    "question, phrases",
    [
        ("--crash B --between 3,4", ["its 3 keys are unreadable"]),
        ("--crash B --between 3,4 --keys 50", ["all its keys are unreadable"]),
        ("--crash B --between 2,3 --keys 50", ["some of its keys"]),
        ("--crash A", ["never agree on slot 7", "all clients of B get CLUSTERDOWN"]),
        ("--order 1,2,3,5 --crash none --slots 0-99", ["Of the slots searched, slots 0, 99"]),
        ("--failover A --atomic --dialect valkey-9", ["unaware that slot 7 moved to B"]),
        ("--masters 2 --crash A", ["slots of A", "only 1 of 2 masters"]),
        ("--crash A --between 4,5", ["loses its 3 keys", "two votes of C"]),
        ("--crash B --dialect redis-3.0 --between 6,end", ["before it has sent B1 its claim"]),
        ("--masters 4 --slots 0-99 --pause B --dialect valkey-8.0", ["takes slot 0", "of slot 0"]),
        ("--order 1,2,4,5,6", ["Slot 7 loses its 3 keys", "Fix Add step 3"]),
        ("tests/data/field/open-slot-hides-lost-keys.yaml --restart B", ["FAIL Slot 7 loses"]),
    ],
)
def test_report_has_the_point(slotlab, tmp_path, question, phrases):
    text = slotlab.output("check", *question.split(), "--trace", tmp_path / "t", status=1)
    assert all(phrase in flatten(text) for phrase in phrases), text
    shown = slotlab.output("show", tmp_path / "t", status=1)
    assert shown.split("\n\n")[:2] == text.split("\n\n")[:2]


def test_two_masters_of_a_shard_have_a_cause(slotlab, write_file):
    """A keeps slot 7 in the failover, so it loses its last slot to another shard."""
    path = write_file("""title: t
dialect: valkey-9
cluster: {masters: 3, replicas: 1}
servers: {allow-replica-migration: false}
operator: {steps: [{step: 1, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B}]}
check: {eventually-always: [one-master-per-shard]}
""")
    text = slotlab.output("check", path, "--failover", "A", status=1)
    assert re.search("A1 replaces A.* A gives up slot 7.* stays an empty master", flatten(text))
    assert "No cause" not in text


def test_shrinking_adds_no_delay(slotlab):
    """The loss does not need A1, but with 0 delays it gets both batches before the crash."""
    trace = slotlab.json("check", "--crash", "B", "--between", "3,4", status=1)["trace"]
    assert sum(event.startswith("A -> A1: replicated DEL") for event in trace) == 2


def test_safer_alternative_is_what_its_option_gives(timed):
    question = ("check", "--crash", "A", "--masters", 3, "--keys", 100, "--delays", 0)
    own = timed.json(*question, "--runs", 40, status=1)
    low = own["timed_runs"]["damage"]["permanent"]["low"]
    assert [each["runs"] for each in own["alternatives"]] == [20, 20]
    for each in own["alternatives"]:
        other = timed.json(*question, *each["option"].split(), "--runs", 20)["timed_runs"]["damage"]
        assert each["safer"] and other["permanent"]["high"] < low
    timed.expect(1, "Safer Use atomic migration (--atomic)", *question, "--runs", 40)
    timed.expect(1, "not clearly safer", "check", "--masters", 2, "--crash", "A", "--runs", 20)


def test_interrupted_reshard_has_a_warning_about_fix(timed):
    question = "check --failover B --dialect valkey-9 --runs 10 --delays 1".split()
    timed.expect(1, "Plan no failover meanwhile. If it stops, do not run --cluster fix", *question)


def test_finding_has_its_workaround(slotlab):
    slotlab.expect(0, "Safer Run one migration at a time", "check", "findings/moves-both-ways")


def test_list_of_dialects_has_the_other_method(timed):
    question = ("--crash", "B", "--atomic", "--dialect", "redis-8,valkey-9", "--runs", 10)
    text = flatten(timed.output("check", *question, status=1))
    assert text.count("With the six-step migration") == 2 and "with --dialect redis-8" in text


@pytest.mark.parametrize("columns", (64, 132))
def test_report_has_the_width_of_the_terminal(slotlab, columns):
    reader, terminal = pty.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 24, columns, 0, 0))
    command = [slotlab.path, "check", "--crash", "A", "--runs", "10"]
    subprocess.run(command, stdout=terminal, env=os.environ | {"NO_COLOR": "1"}, check=False)
    text = b""
    while b"assumptions" not in text:
        text += os.read(reader, 4096)
    os.close(terminal), os.close(reader)
    assert columns - 20 < max(map(len, text.splitlines())) <= columns


def test_summary_of_fuzz_leads_to_the_details(slotlab):
    text = slotlab.output("fuzz", "--count", 40, status=1)
    assert count_rows(text) <= 30
    command = re.search("Details +slotlab (.*)", text)[1].split()
    assert "\n  1. " in slotlab.output(*command, status=1)


def test_later_reshard_has_the_next_slots(timed, write_file):
    """redis-cli takes the lowest slots that the source still has, here 100-199."""
    path = write_file("""title: t
cluster: {masters: 3}
operators:
  x: {tool: reshard 8.0, from: A, to: B, slots: 100}
  y: {tool: reshard 8.0, from: A, to: C, slots: 100, wait-for: x}
""")
    runs = timed.json("check", path, "--keys", 5, "--runs", 1, "--delays", 0)["timed_runs"]
    assert (runs["slots"], runs["keys"], runs["worst_run"]["slots_moved"]) == (200, 1000, 200)
    timed.output("check", path, "--goal", "A.owner(199) = C and procedure-done", "--delays", 0)
    timed.output("check", path, "--goal", "demoted", "--delays", 0, status=3)


def test_rebalance_after_a_crash_drains_no_other_master(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3, replicas: 1}
operator: {tool: rebalance 7.0, weights: {A: 0}}
""")
    assert "B gives up" not in slotlab.output("check", path, "--crash", "A", status=1)


@pytest.mark.parametrize("question", [("--crash", "A"), ("--goal", "A.owner(99) = B")])
def test_trace_of_a_range_replays_on_the_page(slotlab, tmp_path, question):
    slotlab.run("check", "--slots", "0-99", *question, "--delays", 0, "--trace", tmp_path / "t")
    slotlab.output("show", tmp_path / "t", "--format", "html")
