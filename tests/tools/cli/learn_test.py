"""Tests `slotlab learn` without a browser: its server, the levels and the page's engine."""

import json
import os
import random
import socket
import subprocess

import pytest

from harness import ROOT, SEED, WRONG_ORDER, serve_page

LEVELS = [path.read_text() for path in sorted((ROOT / "tools/cli/web/levels").glob("*.yaml"))]
PLAYED = range(1, 14)  # level 14 is a procedure
STEP_4, STEP_5 = (f"{node}> CLUSTER SETSLOT 749 NODE B" for node in "BA")
RANDOM_LINES = int(os.environ.get("SLOTLAB_CASES", 400))


@pytest.fixture(scope="module")
def server(slotlab):
    with serve_page(slotlab) as client:
        yield client


def describe(server, number):
    return server.call("open", level=LEVELS[number])["info"]["level"]


def play(server, number, lines):
    """Returns the entry of the last line."""
    response = server.call("open", level=LEVELS[number], lines=lines)
    assert "stopped" not in response
    return response["entries"][-1]


def list_claims(entry, slot):
    return [
        node["name"]
        for node in entry["cluster"]["nodes"]
        for first, last, owner in node["owners"]
        if node["status"] == "up" and first <= slot <= last and owner == node["name"]
    ]


def test_list(slotlab):
    numbers = [line.split()[0] for line in slotlab.output("learn", "--list").splitlines()]
    assert numbers == [*map(str, range(1, 15)), "sandbox"]
    slotlab.expect_error("expected 1 to 14 or 'sandbox'", "learn", "15")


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
def test_the_default_button_and_time_solve_only_level_3(server, number, between):
    done = play(server, number, [])["progress"]["steps"]
    offered = enumerate(describe(server, number)["steps"])
    steps = [line for i, (_, line) in offered if not done >> i & 1]
    lines = [line for step in steps for line in (*between, step)] + ["settle"]
    assert play(server, number, lines)["progress"]["solved"] == (number == 3)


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
        (8, "A> CLUSTER DELSLOTS 749", "not one of this level's steps"),
        (8, "crash A", "not allowed"),
        (4, STEP_4, "no command that reconfigures"),
    ],
)
def test_a_level_enforces_its_rules(server, number, line, message):
    assert message in server.call("run", level=LEVELS[number], input=line)["error"]["text"]


def test_the_checker_attacks_a_procedure(server):
    def check(lines):
        return server.call("procedure", level=LEVELS[14], text="\n".join(lines))

    level = describe(server, 14)
    wait, *steps = level["solution"]
    assert check([wait, *steps])["status"] == "passed"
    attack = check(level["procedure"].splitlines())
    assert (attack["status"], attack["reason"]) == ("failed", "slot 749 has no owner")
    replay = server.call("open", scenario=attack["scenario"], lines=attack["lines"])
    assert list_claims(replay["entries"][-1], 749) == []
    assert "loop" in check([wait, steps[1], steps[0], *steps[2:]])["reason"]
    assert "ends without" in check([wait])["reason"]
    assert check(["B> CLUSTER NODES until owner 749 C"])["status"] != "passed"
    assert check([wait, "", "B> PING until"])["status"] == "failed"
    assert check([wait, "", "B> PING until pigs fly"])["error"]["text"].startswith("line 3: ")


def test_a_run_survives_export_and_import(server):
    steps = [line for _, line in describe(server, 0)["steps"]]
    lines = [*steps[:4], "crash B", "settle", "A> GET alice"]
    end = play(server, 0, lines)["cluster"]
    assert [node["master"] for node in end["nodes"]] == [None, None, None, "A", None, "C"]
    trace = server.call("export", level=LEVELS[0], lines=lines)["trace"]
    entries = server.call("open", **server.call("trace", text=trace))["entries"]
    assert entries[-1]["cluster"]["nodes"] == end["nodes"]


def test_a_finding_opens_as_a_replay(server):
    page = server.fetch(server.root)[1]
    findings = json.loads(page.split('id="data">')[1].split("</script>")[0])["findings"]
    texts = {finding["name"]: finding["text"] for finding in findings}
    for line in (ROOT / "docs/findings.md").read_text().splitlines():
        if line.startswith("[model](../scenarios/"):
            assert line.split("scenarios/")[1].split(".yaml")[0] in texts
    scenario = texts["findings/fix-deletes-keys"]
    lines = server.call("search", scenario=scenario)["lines"]
    entries = server.call("open", scenario=scenario, lines=lines)["entries"]
    last = [entry for entry in entries if "cluster" in entry][-1]
    assert last["cluster"]["violations"] == [["no-key-loss", "{foo}1 is lost"]]


def test_requests_need_the_token_and_this_origin(server):
    api, body = server.root + "api", "{}"
    port = server.address.split(":")[1]
    assert server.fetch(api, body, Origin=f"http://{server.address}")[0] == 200
    assert server.fetch(server.root, Host=f"localhost:{port}")[0] == 200
    for origin in ("http://example.com", "null", "", f"http://127.0.0.1:{port}0"):
        assert server.fetch(api, body, Origin=origin)[0] == 403
    assert server.fetch(api, body, Host=f"example.com:{port}")[0] == 403
    for path in ("/", "/api", server.root[:-2] + "x/api"):
        assert server.fetch(path, body)[0] == 403
    assert server.fetch(server.root + "../../etc/passwd")[0] == 404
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
        text = json.loads(server.fetch(server.root + "api", body)[1])["error"]["text"]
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
    assert accepted > RANDOM_LINES // 4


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
