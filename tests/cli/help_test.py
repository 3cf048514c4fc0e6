"""Runs every example of every --help page in a directory that has the inputs it names."""

import re
import shlex
import subprocess

from harness import THREE_NODES, Connection, make_workspace

# Extra options that keep an example short, or independent of the WebAssembly build.
OPTIONS = {"fuzz": "--max-time 200ms", "test": "--faults 0", "play": "--engine engine.gz"}
# Smaller inputs, and no fixed port.
SUBSTITUTIONS = {
    "--random 8": "--random 1 --steps 1",
    " --port 7000": "",
    "scenarios --junit": "scenarios/manual --junit",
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
        (directory / "engine.gz").write_bytes(b"\x1f\x8b")
        substitutions = {**SUBSTITUTIONS, "10.0.0.1:6379": cluster.nodes["A"]}
        for command in slotlab.list_commands():
            page = slotlab.run(command, "--help").stdout.replace("\\\n", "")
            examples = re.findall(rf"(?m)^  slotlab {command} (.*)", page)
            assert examples, command
            for args in examples:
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
                assert result.returncode in ((0,) if command == "test" else (0, 1, 3)), (
                    result.stderr
                )


def test_value_names_are_complete(slotlab):
    assert "--from HOST:PORT " in slotlab.run("diagnose", "--help").stdout
    assert "--as FORMAT " in slotlab.run("show", "--help").stdout
