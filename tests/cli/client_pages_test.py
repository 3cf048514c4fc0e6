#!/usr/bin/env python3
"""Runs the examples of docs/clients unchanged. ./dev clients installs their libraries."""

import os
import re
import subprocess
import sys
import unittest

import program
from program import ROOT

PAGES = ROOT / "docs/clients"


class Examples(unittest.TestCase):
    def run_example(self, page, language, *interpreter):
        text = (PAGES / page).read_text(encoding="utf-8")
        code, = re.findall(rf"^```{language}\n(.*?)^```$", text, re.DOTALL | re.MULTILINE)
        code = code.replace("./slotlab-serve.cjs", str(PAGES / "slotlab-serve.cjs"))
        environment = os.environ | {"SLOTLAB": program.PROGRAM, "PYTHONPATH": str(PAGES),
                                    "PYTHONDONTWRITEBYTECODE": "1"}
        done = subprocess.run([*interpreter, code], cwd=ROOT, env=environment, text=True,
                              capture_output=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_redis_py(self):
        self.run_example("redis-py.md", "python", sys.executable, "-c")

    def test_ioredis(self):
        self.run_example("ioredis.md", "js", "node", "-e")

    def test_node_redis(self):
        self.run_example("node-redis.md", "js", "node", "-e")

    def test_valkey_glide(self):
        self.run_example("valkey-glide.md", "js", "node", "-e")

    def test_the_helper_for_node_needs_nothing(self):
        """The same five lines without any library: only what the helper itself does."""
        code = f"""
            const {{ serve }} = require('{PAGES / "slotlab-serve.cjs"}');
            (async () => {{
              const cluster = await serve('scenarios/serve/six-nodes.yaml');
              const {{ next }} = await cluster.ask('step', 'until', 3);
              await cluster.ask('fly').catch((error) => console.log(next, error.message));
              process.exit(await cluster.close());
            }})();"""
        environment = os.environ | {"SLOTLAB": program.PROGRAM}
        done = subprocess.run(["node", "-e", code], cwd=ROOT, env=environment, text=True,
                              timeout=60, capture_output=True, check=False)
        self.assertEqual((done.returncode, done.stdout), (0, "4 there is no 'fly'; try help\n"),
                         done.stderr)


if __name__ == "__main__":
    program.set_program_from_arguments()
    unittest.main()
