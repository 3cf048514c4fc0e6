"""Runs every example of every --help page in a directory that has the inputs it names."""

import re
import shlex
import subprocess

from harness import THREE_NODES, Connection, make_workspace

# Extra options that keep an example short.
OPTIONS = {"fuzz": "--max-time 200ms", "test": "--faults 0", "learn": "--list"}
# Smaller inputs, and no fixed port.
SUBSTITUTIONS = {
    "src/valkey-server --against old/valkey-server": "redis-8 --against redis-8 --only probe",
    "--against redis-7.2.4": "--against redis-7.2.4 --only probe",
    "--against model": "--against model --only walk --walks 1",
    " --port 7000": "",
    "tests/data/transcripts": "tests/data/transcripts/bumpepoch-alone.json",
}


def test_examples_run(slotlab, tmp_path):
    directory = make_workspace(tmp_path)
    with slotlab.serve(THREE_NODES) as cluster:
        for name, address in cluster.nodes.items():
            connection = Connection(address, timeout=120)
            for file in (f"nodes-{name}.txt", "nodes.txt"):
                (directory / file).write_text(connection.call("CLUSTER", "NODES"))
            connection.close()
        for file in ("run.trace", "big.trace"):
            slotlab.run("fuzz", "scenarios/manual/wrong-order.yaml", "--trace", directory / file)
        substitutions = {**SUBSTITUTIONS, "10.0.0.1:6379": cluster.nodes["A"]}
        for topic in [[], *([name] for name in slotlab.list_commands())]:
            page = slotlab.output(*topic, "--help").replace("\\\n", "")
            examples = page.split("Examples:\n")[1].split("\n\n")[0].splitlines()
            assert examples, topic
            for example in examples:
                command, args = re.fullmatch(r"  slotlab (\S+)(.*)", example).groups()
                for old, new in substitutions.items():
                    args = args.replace(old, new)
                line = f"{shlex.quote(slotlab.path)} {command} {OPTIONS.get(command, '')} {args}"
                result = subprocess.run(
                    line,
                    shell=True,
                    cwd=directory,
                    input="",
                    text=True,
                    capture_output=True,
                    timeout=600,
                    check=False,
                )
                statuses = (0,) if command in ("list", "test") else (0, 1, 3)
                if command == "check":
                    statuses = (0, 1)
                assert result.returncode in statuses, f"{example}\n{result.stderr}"


def test_value_names_are_complete(slotlab):
    assert "--from HOST:PORT " in slotlab.run("diagnose", "--help").stdout
    assert "--format FORMAT " in slotlab.run("show", "--help").stdout
