"""Runs every example of every --help page in a directory that has the inputs it names."""

import re
import shlex
import subprocess

import pytest

from harness import THREE_NODES, Connection, make_workspace

# The exit status of each example, which is written without "slotlab" and on one line.
STATUSES = {
    # The documented order loses the slot if B crashes before its replica has the claim.
    "check --crash B --between 4,5": 1,
    "check --order 1,2,3,5,4,6 --out mine.yaml": 1,
    "check --masters 4 --slots 0-99 --keys 100": 1,
    # These scenarios expect their results.
    "check epochs/collision": 0,
    "check redirections/moved-ask-tryagain": 0,
    "check --crash B --between 3,4 --server redis-server": 1,
    # A table has the status of its worst cell.
    "crash-points": 1,
    "crash-points --methods": 1,
    "crash-points reshard --process operator --repair fix": 1,
    "crash-points manual/wrong-order --permute-steps --keep '1<2<3<6'": 1,
    # Concurrent operations lose keys.
    "fuzz --count 10 --out violations": 1,
    # Generated operations may or may not fail. A substitution makes any outage fail.
    "fuzz --server redis-server --runs 10 --out violations": 1,
    # Only a run that is shown as text has a verdict.
    "show run.trace": 1,
    "show manual/right-order-without-faults --seed 32": 0,
    "show manual/wrong-order --format html -o page.html": 0,
    "show manual/wrong-order --format scenario -o copy.yaml": 0,
    "learn": 0,
    "learn sandbox": 0,
    "learn --list": 0,
    "step": 0,
    "step demo/right-order --do 'step until 4; crash B; settle'": 0,
    "step run.trace --do 'goto 3; view'": 0,
    "list": 0,
    "list properties": 0,
    # The substitute for the first example has equal sides. Redis 7.2.11 has other failover rules.
    "compare src/valkey-server --against old/valkey-server": 0,
    "compare redis-7.2.11 --against redis-7.2.4": 1,
    "compare redis-server --against model": 0,
    "compare scenarios/transcripts": 0,
    "test serve/three-nodes --goal 'owner(0) = B' -- redis-cli --cluster reshard {A} "
    "--cluster-from {A.id} --cluster-to {B.id} --cluster-slots 1 --cluster-yes": 0,
    "test serve/six-nodes --server redis-server "
    "--goal 'left(A1)' -- redis-cli --cluster del-node {A} {A1.id}": 0,
    "serve serve/six-nodes": 0,
    "serve serve/six-nodes --server redis-server": 0,
    "serve serve/three-nodes --manual-clock --port 7000": 0,
    "route user:1 user:2 '{user:1}:cart' --by slot": 0,
    "route user:1 user:2 --nodes nodes.txt --by node": 0,
}
# Extra options that keep an example short, by example or by command.
OPTIONS = {
    "test": "--faults 0",
    "learn": "--list",
    "check": "--no-frequency",
    "crash-points": "--delays 0 --no-frequency",
    "crash-points --methods": "--delays 0 --runs 2",
}
# Smaller inputs, and no fixed port.
SUBSTITUTIONS = {
    "src/valkey-server --against old/valkey-server": "redis-8 --against redis-8 --only probe",
    "--against redis-7.2.4": "--against redis-7.2.4 --only probe",
    "--against model": "--against model --only walk --walks 1",
    "--server redis-server --runs 10": "--server redis-server --runs 10 --fail-on transient",
    " --port 7000": "",
    "scenarios/transcripts": "scenarios/transcripts/bumpepoch-alone.json",
}


def list_examples(slotlab):
    """Returns the examples of all help pages, in the form of the keys of STATUSES."""
    examples = []
    for topic in [[], *([name] for name in slotlab.list_commands())]:
        page = re.sub(r"\\\n *", "", slotlab.output(*topic, "--help"))
        lines = page.split("Examples:\n")[1].split("\n\n")[0].splitlines()
        assert lines, topic
        examples += [re.fullmatch(r"  slotlab (.*)", line)[1] for line in lines]
    return list(dict.fromkeys(examples))


def run_example(slotlab, example, directory):
    command, _, args = example.partition(" ")
    options = OPTIONS.get(example, OPTIONS.get(command, ""))
    for old, new in SUBSTITUTIONS.items():
        args = args.replace(old, new)
    return subprocess.run(
        f"{shlex.quote(slotlab.path)} {command} {options} {args}",
        shell=True,
        cwd=directory,
        input="",
        text=True,
        capture_output=True,
        timeout=600,
        check=False,
    )


def test_each_example_has_a_status(slotlab):
    assert set(list_examples(slotlab)) == set(STATUSES)


@pytest.fixture(scope="module")
def directory(slotlab, tmp_path_factory):
    directory = make_workspace(tmp_path_factory.mktemp("examples"))
    with slotlab.serve(THREE_NODES) as cluster:
        connection = Connection(cluster.nodes["A"])
        (directory / "nodes.txt").write_text(connection.call("CLUSTER", "NODES"))
        connection.close()
    slotlab.run("check", "scenarios/manual/wrong-order.yaml", "--trace", directory / "run.trace")
    return directory


def mark_example(example):
    slow = ("crash-points", "check --masters", "check --order", "check redir", "fuzz")
    is_long = example.startswith(slow) or "redis-server" in example
    return pytest.param(example, marks=[pytest.mark.long] if is_long else [])


@pytest.mark.parametrize("example", map(mark_example, STATUSES))
def test_example_runs(slotlab, directory, example):
    result = run_example(slotlab, example, directory)
    assert result.returncode == STATUSES[example], result.stdout[:500] + result.stderr


def test_value_names_are_complete(slotlab):
    assert "--format FORMAT " in slotlab.run("show", "--help").stdout


@pytest.mark.long
def test_commands_with_default_options(slotlab, write_file):
    """The examples of the other commands run without added options, and learn_test has `learn`."""
    small = write_file("""title: t
cluster: {A: {slots: [7, anchor], keys: {7: 1}}, B: {slots: [anchor]}}
operator: {steps: [{step: 1, to: A, send: CLUSTER BUMPEPOCH}]}
""")
    assert slotlab.json("check", small)["timed_runs"]["runs"] >= 100
    assert slotlab.json("crash-points", small)["cells"]
    program = ("redis-cli", "--cluster", "info", "{A}")  # It moves nothing, which is a failure.
    slotlab.output("test", "serve/three-nodes", "--", *program, status=1)
