"""Tests `slotlab learn` without a browser: its server, the levels and the page's engine."""

import json
import os
import random
import re
import socket
import subprocess

import pytest

from harness import ROOT, SEED, WRONG_ORDER

pytestmark = pytest.mark.check_options("--no-frequency")

LEVELS = [path.read_text() for path in sorted((ROOT / "tools/learn/levels").glob("*.yaml"))]
PLAYED = range(1, 14)  # level 14 is a procedure, and level 15 needs another dialect
STEP_3 = 'A> MIGRATE B "" 0 5000 KEYS alice'  # of level 15
STEP_4, STEP_5 = (f"{node}> CLUSTER SETSLOT 749 NODE B" for node in "BA")
RANDOM_LINES = int(os.environ.get("SLOTLAB_CASES", 400))


def describe(server, number):
    return server.call("open", level=LEVELS[number])["info"]["level"]


def play(server, number, lines, dialect=""):
    """Returns the entry of the last line."""
    response = server.call("open", level=LEVELS[number], lines=lines, dialect=dialect)
    assert "stopped" not in response
    return response["entries"][-1]


def list_claims(entry, slot):
    return [
        node["name"]
        for node in entry["cluster"]["nodes"]
        for first, last, owner in node["owners"]
        if node["status"] == "up" and first <= slot <= last and owner == node["name"]
    ]


def replay(server, scenario, lines):
    """Returns the last state of a run of the checker."""
    response = server.call("open", scenario=scenario, lines=lines)
    assert "stopped" not in response
    return [entry for entry in response["entries"] if "cluster" in entry][-1]["cluster"]


def test_a_title_can_have_quotes(server):
    level = re.sub("(?m)^title:.*", 'title: The "ASK" reply', LEVELS[1])
    assert server.call("open", level=level)["info"]["title"] == 'The "ASK" reply'


def test_list(slotlab):
    numbers = [line.split()[0] for line in slotlab.output("learn", "--list").splitlines()]
    assert numbers == [*map(str, range(1, 16)), "sandbox"]
    slotlab.expect_error("expected 1 to 15 or 'sandbox'", "learn", "16")


@pytest.mark.parametrize("number", PLAYED)
def test_the_solution_solves_the_level_and_hints_do_from_every_prefix(server, number):
    solution = describe(server, number)["solution"]
    assert play(server, number, solution)["progress"]["solved"]
    for count in range(len(solution)):
        hint = server.call("hint", level=LEVELS[number], lines=solution[:count])
        assert hint["result"] == "found"
        assert play(server, number, solution[:count] + hint["lines"])["progress"]["solved"]


@pytest.mark.parametrize("number", PLAYED)
@pytest.mark.parametrize("between", ([], ["settle"]))
def test_the_steps_in_order_and_time_solve_only_level_3(server, number, between):
    done = play(server, number, [])["progress"]["steps"]
    offered = enumerate(describe(server, number)["steps"])
    steps = [line for i, (_, line) in offered if not done >> i & 1]
    lines = [line for step in steps for line in (*between, step)] + ["settle"]
    assert play(server, number, lines)["progress"]["solved"] == (number == 3)


def test_the_attacks_of_levels_8_and_10_fail_in_level_15(server):
    migrate = describe(server, 15)["solution"][0]
    for attack, owner in ([STEP_4, STEP_5, "crash B"], "B1"), ([STEP_4, "settle", STEP_5], "B"):
        entry = play(server, 15, [migrate, "advance 10ms", *attack, "settle"])
        assert not entry["progress"]["solved"]
        assert entry["progress"]["mistake"].startswith("The attack has failed")
        assert list_claims(entry, 749) == [owner]
        assert entry["cluster"]["nodes"][0]["slot_version"] == 2


def test_level_15_says_that_an_early_crash_is_harmless(server):
    entry = play(server, 15, [STEP_3, "crash B", "settle"])
    assert "A keeps the slot and the key" in entry["progress"]["mistake"]


def test_level_15_has_an_attack_without_each_rule(server):
    level = describe(server, 15)
    dialects = [f"handover-{rule}" for rule, _ in level["removable_rules"]]
    assert play(server, 15, level["solution"], dialects[0])["progress"]["solved"]
    for dialect in dialects:
        lines = server.call("hint", level=LEVELS[15], dialect=dialect)["lines"]
        assert play(server, 15, lines, dialect)["progress"]["solved"]


def test_level_8_has_other_solutions(server):
    held = [f"hold B {node}" for node in ("A", "C", "A1", "B1", "C1")]
    for lines in (
        [STEP_4, "crash B", "settle", STEP_5],
        [*held, STEP_4, "advance 1s", STEP_5, "crash B", "settle"],
    ):
        assert play(server, 8, lines)["progress"]["solved"]


@pytest.mark.parametrize("receiver", ("A", "C", "B1"))
def test_the_reasons_of_level_8_are_true(server, receiver):
    lines = [STEP_4, f"deliver B {receiver}"]
    assert "inherit" in play(server, 8, lines)["progress"]["mistake"]
    assert server.call("hint", level=LEVELS[8], lines=lines)["result"] == "unreachable"
    assert list_claims(play(server, 8, [*lines, STEP_5, "crash B", "settle"]), 749) == ["B1"]


def test_a_search_finds_a_dead_end_or_reports_its_budget(server):
    level = LEVELS[8].split("mistakes:")[0] + "moves: [crash B, settle]\n"
    assert server.call("hint", level=level, lines=[STEP_4, "settle"])["result"] == "unreachable"
    lines = [STEP_4, "deliver B B1"]
    assert server.call("hint", level=level, lines=lines, quick=True)["result"] == "unknown"


@pytest.mark.parametrize(
    "number, line, message",
    [
        (8, STEP_5, "step 4 comes first"),
        (3, 'A> MIGRATE B "" 0 5000 KEYS alice {alice}:cart', "step 1 comes first"),
        (8, "A> CLUSTER DELSLOTS 749", "accepts: commands that only read; its steps"),
        (8, "crash A", "not allowed"),
        (4, STEP_4, "accepts: commands that only read"),
    ],
)
def test_a_level_enforces_its_rules(server, number, line, message):
    assert message in server.call("run", level=LEVELS[number], input=line)["error"]["text"]


# Each changes keys or the configuration in a way that no level teaches.
UNTAUGHT = """DEL alice|unlink alice|GETDEL alice|FLUSHALL|FLUSHDB|PEXPIRE alice 1|APPEND alice x
    |RENAME alice {alice}2|MULTI|CLIENT PAUSE 100000|CONFIG SET cluster-replica-no-failover yes
    |CLUSTER DELSLOTS 749|CLUSTER ADDSLOTS 749|CLUSTER FLUSHSLOTS|CLUSTER FORGET C|CLUSTER RESET
    |CLUSTER FAILOVER TAKEOVER|CLUSTER REPLICATE C|ECHO "(error) ASK"|PING OK""".split("|")
# The levels that teach each command.
TAUGHT = {
    "SET alice x": (1, 2, 6, 9, 11, 13),
    "SET alice x PX 1": (1, 2),
    "MIGRATE B alice 0 5000 COPY": (14,),
    "CLUSTER SETSLOT 749 NODE C": (12, 14),
    "get alice": range(16),
    "cluster nodes": range(16),
}


@pytest.mark.parametrize("number", range(16))
def test_a_level_accepts_only_queries_and_what_it_teaches(server, number):
    for command in *UNTAUGHT, *TAUGHT:
        op, line = "procedure" if number == 14 else "run", f"A> {command}"
        response = server.call(op, level=LEVELS[number], input=line, text=line)
        is_refused = "This level accepts" in response.get("error", {}).get("text", "")
        assert is_refused == (number not in (0, *TAUGHT.get(command, ()))), command


def test_a_solved_level_accepts_any_command(server):
    play(server, 3, [*describe(server, 3)["solution"], "B> DEL alice"])


BOTH_KEYS_MOVED = (
    "A> MIGRATE B alice 0 50; A> MGET alice {alice}:cart; A> MIGRATE B {alice}:cart 0 50"
)
UNDONE_WRITE = "A> SET alice x; A> SET alice Alice"
UNSENT_CLAIM = "B> CLUSTER MIGRATION IMPORT 749 749; next; next; next; next; crash B; settle"


@pytest.mark.parametrize(
    "number, script",
    [
        (1, 'A> SET alice "B> SET C> SET"'),
        (2, "A> MGET alice bob; A> SET {alice}2 1; A> MGET {alice}2 {alice}2"),
        (2, "A> MGET alice bob; A> SET alice {alice}; A> MGET alice alice {alice}2"),
        (5, f"{BOTH_KEYS_MOVED}; B> ASKING; B> MGET {{alice}}:cart {{alice}}:cart"),
        (5, "A> MGET alice {alice}2; A> MGET alice {alice}:cart"),
        (5, "A> MIGRATE B alice 0 50; A> MGET alice {alice}:cart; B> ASKING; B> MGET alice alice"),
        (11, f"{UNDONE_WRITE}; crash A; settle; A1> GET alice"),
        (13, f"{UNSENT_CLAIM}; {UNDONE_WRITE}; restart B; settle"),
        (15, f"{STEP_3}; settle; {STEP_4}; hold A B1; hold C B1; {STEP_5}; crash B; settle"),
        (15, f"{STEP_3}; settle; {STEP_4}; hold A B1; hold C B1; crash B; {STEP_5}; settle"),
    ],
)
def test_accepted_commands_cannot_imitate_the_goal(server, number, script):
    assert not play(server, number, script.split("; "))["progress"]["solved"]


@pytest.mark.parametrize("number", [*PLAYED, 15])
def test_crashes_alone_solve_no_level(server, number):
    lines = []
    for line in *(f"crash {node}" for node in ("A", "B", "C", "A1", "B1", "C1")), "settle":
        if "error" not in server.call("run", level=LEVELS[number], lines=lines, input=line):
            lines.append(line)
    assert not play(server, number, lines)["progress"]["solved"]


def test_level_15_does_not_let_step_4_abandon_the_key(server):
    response = server.call("run", level=LEVELS[15], dialect="handover-slot-records", input=STEP_4)
    assert "step 3 comes first" in response["error"]["text"]


def test_the_checker_attacks_a_procedure(server):
    def check(lines):
        with_set = LEVELS[14].replace("commands: [", "commands: [SET ..., PING ..., ")
        return server.call("procedure", level=with_set, text="\n".join(lines))

    level = describe(server, 14)
    wait, steps = level["solution"][0], level["procedure"].splitlines()
    assert check(level["solution"])["status"] == "passed"
    attack = check(steps)
    assert attack["status"] == "failed" and attack["causes"]
    assert attack["reason"] == "data loss: slot 749 has no owner, and its 2 keys are lost"
    end = replay(server, attack["scenario"], attack["lines"])
    assert [node["keys"] for node in end["nodes"][:3]] == [[], [], []]
    attack = check([wait, *steps])
    assert attack["status"] == "failed" and attack["reason"].startswith("outage: slot 749 has no")
    assert list_claims({"cluster": replay(server, attack["scenario"], attack["lines"])}, 749) == []
    # Only the search with two delays refutes this one.
    indirect = ["C> CLUSTER NODES until greatest-epoch A", *level["solution"][1:]]
    assert check(indirect)["status"] == "failed"
    assert "loop" in check([wait, steps[1], steps[0], *steps[2:]])["reason"]
    without_step_2 = [line for line in level["solution"] if "MIGRATING" not in line]
    assert re.match("data loss: |.*does not get its value", check(without_step_2)["reason"])
    assert "without changing" in check([*level["solution"], "B> SET alice junk"])["error"]["text"]
    assert "no commands" in check(["# nothing"])["error"]["text"]
    assert "ends without" in check([wait])["reason"]
    assert "waits forever" in check(["B> CLUSTER NODES until owner 749 C"])["reason"]
    assert check([wait, "", "B> PING until pigs fly"])["error"]["text"].startswith("line 3: ")


def test_the_extent_of_a_check_stays_within_the_greatest_bound(server):
    level = "title: t\nintro: t\nscenario: |\n  cluster: {B: {slots: [7]}}\n  max-delays: 100\n"
    result = server.call("procedure", level=level, text="B> PING")
    assert result["extent"].endswith("100 delays, or 100 without a fault")


@pytest.mark.parametrize(
    "order, count", [("123456", 2), ("213546", 4), ("", 8), ("1234456x", 4)], ids=str
)
def test_hints_lead_from_any_procedure_to_one_that_passes(server, order, count):
    steps = dict(zip("123456x", [*describe(server, 14)["procedure"].splitlines(), "nonsense"]))
    text = "# mine\n" + "\n".join(steps[step] for step in order)
    for _ in range(count):
        hint = server.call("hint", level=LEVELS[14], text=text)
        if hint["status"] == "passed":
            return
        assert hint["reason"] and hint["advice"] and hint["text"].startswith(("# mine", "B>"))
        text = hint["text"]
    assert server.call("procedure", level=LEVELS[14], text=text)["status"] == "passed"


def test_a_hint_addresses_the_counterexample(server):
    # The missing wait for B1 comes first in the text, but the last line fails earlier.
    *lines, _, step_5, step_6 = describe(server, 14)["solution"]
    text = "\n".join([*lines, step_5, step_6, "A> CLUSTER SETSLOT 749 MIGRATING C"])
    assert server.call("hint", level=LEVELS[14], text=text)["advice"] == "delete line 8"


@pytest.mark.no_sanitize
@pytest.mark.parametrize("step, label", [(3, "outage 100 %"), (4, "no owner")])  # the level's goal
def test_a_failure_of_the_crash_map_ends_as_it_says(server, slotlab, write_file, step, label):
    text = "\n".join(line for _, line in describe(server, 8)["steps"])
    cell = server.call("crashes", level=LEVELS[8], text=text, process="B", cell=step)
    assert (cell["kind"], cell["answer"]) == ("crashes", "FAIL") and label in cell["label"]
    slotlab.output("check", write_file(cell["scenario"]), "--delays", 1, "--quiet", status=1)
    (crash,) = [i for i, line in enumerate(cell["lines"]) if line.startswith("take crash")]
    assert sum(line.startswith("take step operator") for line in cell["lines"][:crash]) == step
    end = replay(server, cell["scenario"], cell["lines"])
    assert (list_claims({"cluster": end}, 749) == []) == (step == 4)
    assert [probe["hops"][-1]["reply"]["text"] for probe in end["probes"]] != ['"v0"'] * 2


@pytest.mark.no_sanitize
def test_a_migration_that_never_starts_does_no_damage(server):
    text = "\n".join(line for _, line in describe(server, 8)["steps"])
    cell = server.call("crashes", level=LEVELS[8], text=text, process="operator", cell=0)
    assert cell["label"] == "unfinished"


def test_the_crash_map_does_not_call_a_bounded_search_a_pass(server):
    request = {"level": LEVELS[14], "text": "A> PING", "process": "operator"}
    cell = server.call("crashes", **request, cell=0)
    assert (cell["answer"], cell["delays"], cell["last"]) == ("NO FAILURE FOUND", 1, True)
    assert "no such cell" in server.call("crashes", **request, cell=1)["error"]["text"]


def test_a_run_survives_export_and_import(server):
    steps = [line for _, line in describe(server, 0)["steps"]]
    lines = [*steps[:4], "crash B", "settle", "A> GET alice"]
    end = play(server, 0, lines)["cluster"]
    assert [node["master"] for node in end["nodes"]] == [None, None, None, "A", None, "C"]
    trace = server.call("export", level=LEVELS[0], lines=lines)["trace"]
    entries = server.call("open", **server.call("trace", text=trace))["entries"]
    assert entries[-1]["cluster"]["nodes"] == end["nodes"]


def test_each_finding_opens_as_a_replay(server):
    page = server.fetch("/")[1]
    findings = json.loads(page.split('id="data">')[1].split("</script>")[0])["findings"]
    texts = {finding["name"]: finding["text"] for finding in findings}
    for line in (ROOT / "docs/findings.md").read_text().splitlines():
        if line.startswith("[model](../scenarios/"):
            assert line.split("scenarios/")[1].split(".yaml")[0] in texts
    for name, scenario in texts.items():
        run = server.call("search", scenario=scenario)
        assert run["violation"] and replay(server, run["scenario"], run["lines"]), name
    scenario = texts["findings/fix-deletes-keys"]
    lines = server.call("search", scenario=scenario)["lines"]
    (violation,) = replay(server, scenario, lines)["violations"]
    assert violation == {"property": "no-key-loss", "text": "{foo}1 is lost"}


def test_requests_need_this_origin(server):
    api, body = "/api", "{}"
    port = server.address.split(":")[1]
    assert server.fetch(api, body, Origin=f"http://{server.address}")[0] == 200
    assert server.fetch("/", Host=f"localhost:{port}")[0] == 200
    for origin in ("http://example.com", "null", "", f"http://127.0.0.1:{port}0"):
        assert server.fetch(api, body, Origin=origin)[0] == 403
    assert server.fetch(api, body, Host=f"example.com:{port}")[0] == 403
    assert server.fetch(api)[0] == 404  # Another site can send a GET without an Origin.
    assert server.fetch("/../../etc/passwd")[0] == 404
    with pytest.raises(ConnectionError):
        socket.create_connection(("127.0.0.2", port))


def test_a_port_in_use_is_an_error(slotlab, server):
    slotlab.expect_error("cannot listen", "learn", "--port", server.address.split(":")[1])


def test_malformed_and_idle_connections_are_harmless(server):
    address = server.address.split(":")
    idle = [socket.create_connection(address) for _ in range(100)]
    for data in (b"\xff" * 100, b"GET /\r\n\r\n", b"POST / HTTP/1.1\r\nContent-Length: -1\r\n\r\n"):
        with socket.create_connection(address) as connection:
            connection.sendall(data)
            assert connection.recv(12) == b"HTTP/1.1 400"
    for body in ("", "[]", "[" * 100000, '{"op": 1}', '{"op": "run", "lines": [1]}'):
        text = json.loads(server.fetch("/api", body)[1])["error"]["text"]
        assert "internal" not in text
    for connection in idle:
        connection.close()


def make_random_line(rng):
    words = {
        "N": ["A", "B", "C", "A1", "B1", "C1"],
        "K": ["alice", "{alice}:cart", "bob", '""', "'x y'", "\u00e9"],
        "S": ["749", "749", "749", "0", "8955", "16384", "-1"],
        "V": ["IMPORTING", "MIGRATING", "NODE", "STABLE"],
    }
    templates = """settle|next|advance 16s|crash N|restart N|pause N|resume N|partition N N|heal N N
        |hold N N|release N N|deliver N N|step|take N heartbeat N|take N N|N SET K 1|N GET K
        |N MSET K 1 K 2|N DEL K|N ASKING|N MIGRATE N K 0 5000|N CLUSTER SETSLOT S V N|N WAIT 1 0
        |N CLUSTER SETSLOT S V N|N CLUSTER FAILOVER|N CLUSTER FORGET N|N CLUSTER MEET N|N MULTI
        |N EXEC|N CLUSTER RESET HARD|N CLUSTER REPLICATE N|N CLUSTER DELSLOTS S|N CLUSTER NODES
        |N CLUSTER MIGRATION IMPORT S S|N CLUSTER MIGRATESLOTS SLOTSRANGE S S NODE N|N SUBSCRIBE K
        |N PUBLISH K 1|N SET K 1 PX 10|N CLIENT PAUSE 100|N FLUSHALL|N INFO|N HELLO 3|N RESET"""
    parts = [rng.choice(words.get(w, [w])) for w in rng.choice(templates.split("|")).split()]
    if rng.random() < 0.2:
        junk = ["", ">", '"', "\0", "[", "9" * 30, "CLUSTER", "x" * 5000, *words["N"]]
        parts[rng.randrange(len(parts))] = rng.choice(junk)
    return " ".join(parts)


def test_random_lines_are_executed_or_rejected(server):
    rng = random.Random(SEED)
    accepted = 0
    for _ in range(RANDOM_LINES // 25):
        session = {"level": LEVELS[0], "dialect": rng.choice(["redis-7.0", "redis-8", "valkey-9"])}
        lines = []
        for _ in range(25):
            line = make_random_line(rng)
            response = server.call("run", lines=lines, input=line, **session)
            assert "internal" not in response.get("error", {}).get("text", ""), (*lines, line)
            lines += [response["line"]] if "line" in response else []
        response = server.call("export", lines=lines, **session)
        assert "internal" not in response.get("error", {}).get("text", ""), lines
        accepted += len(lines)
    # 59 % of 1,500 lines are accepted, and a session has a standard deviation of 9 points. False
    # alarm: the bound is 14 deviations of 16 sessions away, so far below 1e-9.
    assert accepted > RANDOM_LINES // 4


def test_random_requests_get_an_answer(server):
    rng = random.Random(SEED)
    junk = [None, 1, -1e300, True, "", "x", "\0", [], ["x"], [None], {}, "a: [", "title: t"]
    values = {
        "op": ["open", "run", "hint", "export", "trace", "procedure", "crashes", "search"],
        "level": LEVELS[1:7],
        "dialect": ["redis-7.0", "valkey-9"],
        "node": ["A", "B1"],
        "process": ["operator", "B"],
        "quick": [True],
    }
    for _ in range(RANDOM_LINES // 4):
        request = {key: rng.choice(choices) for key, choices in values.items()}
        request["lines"] = [make_random_line(rng) for _ in range(rng.randrange(3))]
        request["input"] = make_random_line(rng)
        if request["op"] != "hint":  # a procedure of one line keeps the searches small
            request["text"] = rng.choice(["A> PING", "B> GET k until x", "crash A", "A> ASKING"])
        for key in rng.sample([*request, "scenario", "name"], rng.randrange(3)):
            request[key] = rng.choice(junk)
        body = json.dumps(request)
        if rng.random() < 0.1:
            body = body[: rng.randrange(len(body))]
        status, text = server.fetch("/api", body)
        assert status == 200, body
        assert "internal" not in json.loads(text).get("error", {}).get("text", ""), body


@pytest.mark.long
def test_learn_and_show_open_a_browser(slotlab, tmp_path):
    opened = tmp_path / "opened"
    os.mkfifo(opened)
    opener = tmp_path / "xdg-open"
    opener.write_text(f'#!/bin/sh\necho "$1" >"{opened}"\n')
    opener.chmod(0o755)
    env = {**os.environ, "PATH": str(tmp_path), "TMPDIR": str(tmp_path)}
    assert slotlab.run("show", WRONG_ORDER, "--open", env=env).returncode == 0
    with open(opened.read_text().strip(), encoding="utf-8") as page:
        assert "slot 7 has no owner" in page.read()
    command = [slotlab.path, "learn", "8", "--port", "0"]
    with subprocess.Popen(command, env=env, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert opened.read_text().strip() == process.stdout.readline().split()[-1]
            assert process.stdout.readline().startswith("If no browser opens")
        finally:
            process.terminate()
