#!/usr/bin/env python3
"""Runs every example of every --help page in a directory that has the inputs it names."""

import os
import re
import shlex
import subprocess
import unittest

import program
from docs_test import Folder, verbs
from program import run
from serve_test import Link, helper

# Extra options that keep an example short, or independent of the WebAssembly build.
OPTIONS = {"survey": "--time 200ms", "test": "--faults 0",
           "play": "--engine engine.gz"}
# Smaller inputs, and no fixed port.
SUBSTITUTIONS = {"--random 8": "--random 1 --steps 1", " --port 7000": "",
                 "scenarios --junit": "scenarios/manual --junit",
                 "tests/data/transcripts": "tests/data/transcripts/bumpepoch-alone.json"}


class Help(unittest.TestCase):
    def test_examples_run(self):
        os.environ["SLOTLAB"] = program.PROGRAM
        with Folder() as directory, helper().Cluster("scenarios/serve/three-nodes.yaml") as cluster:
            for name, address in cluster.nodes.items():
                link = Link(address, timeout=120)
                for file in (f"nodes-{name}.txt", "nodes.txt"):
                    (directory / file).write_text(link.ask("CLUSTER", "NODES"))
                link.close()
            for file in ("run.trace", "big.trace"):
                run("find", "scenarios/manual/wrong-order.yaml", "--trace", directory / file)
            (directory / "engine.gz").write_bytes(b"\x1f\x8b")
            substitutions = {**SUBSTITUTIONS, "10.0.0.1:6379": cluster.nodes["A"]}
            for command in verbs():
                page = run(command, "--help").stdout.replace("\\\n", "")
                examples = re.findall(rf"(?m)^  slotlab {command} (.*)", page)
                self.assertTrue(examples, command)
                for arguments in examples:
                    with self.subTest(f"{command} {arguments}"):
                        for old, new in substitutions.items():
                            arguments = arguments.replace(old, new)
                        line = (f"{shlex.quote(program.PROGRAM)} {command} "
                                f"{OPTIONS.get(command, '')} {arguments}")
                        done = subprocess.run(line, shell=True, cwd=directory, input="", text=True,
                                              capture_output=True, timeout=600, check=False)
                        self.assertIn(done.returncode, (0,) if command == "test" else (0, 1, 3),
                                      done.stderr)

    def test_value_names_are_complete(self):
        self.assertIn("--from HOST:PORT ", run("diagnose", "--help").stdout)
        self.assertIn("--as FORMAT ", run("show", "--help").stdout)


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
