"""Runs the examples of docs/howto/clients unchanged. The shard `clients` has their libraries."""

import os
import re
import subprocess
import sys

import pytest

from harness import HANG_SECONDS, ROOT

PAGES = ROOT / "docs/howto/clients"


def run_example(slotlab, *command):
    environment = os.environ | {
        "SLOTLAB": slotlab.path,
        "PYTHONPATH": str(PAGES),
        "PYTHONDONTWRITEBYTECODE": "1",
    }
    result = subprocess.run(
        command,
        cwd=ROOT,
        env=environment,
        text=True,
        capture_output=True,
        timeout=HANG_SECONDS,
        check=False,
    )
    assert result.returncode == 0, result.stderr


def test_redis_py(slotlab):
    page = (PAGES / "README.md").read_text(encoding="utf-8")
    (code,) = re.findall(r"^```python\n(.*?)^```$", page, re.DOTALL | re.MULTILINE)
    run_example(slotlab, sys.executable, "-c", code)


@pytest.mark.parametrize("library", ["ioredis", "node-redis", "valkey-glide"])
def test_node_client(slotlab, library):
    run_example(slotlab, "node", PAGES / f"{library}-example.cjs")


def test_node_helper_works_without_a_client_library(slotlab):
    code = f"""
            const {{ serve }} = require('{PAGES / "slotlab-serve.cjs"}');
            (async () => {{
              const cluster = await serve('serve/six-nodes');
              const {{ next }} = await cluster.control('step', 'until', 3);
              await cluster.control('fly').catch((error) => console.log(next, error.message));
              process.exit(await cluster.close());
            }})();"""
    environment = os.environ | {"SLOTLAB": slotlab.path}
    result = subprocess.run(
        ["node", "-e", code],
        cwd=ROOT,
        env=environment,
        text=True,
        timeout=HANG_SECONDS,
        capture_output=True,
        check=False,
    )
    assert result.returncode == 2, result.stderr  # the failed control command fails the session
    assert result.stdout.startswith("4 unknown control command 'fly'")
