"""new_code.py reports a defect in a new file, and none in a file that is older or only moved."""

import subprocess
import sys

import pytest

from harness import ROOT

CPP = "inline double half(int number) { return 1.0 * (number / 2); }\n"
PYTHON = "def half(number):\n    return number / 2\n"


def git(directory, command):
    subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.org", *command.split()],
                   cwd=directory, check=True, capture_output=True)


@pytest.mark.parametrize("name, text, message", [
    ("sim/new.h", "// New.\n" + CPP.replace("half", "part"), "bugprone-integer-division"),
    ("tests/new.cc", CPP.replace("half", "part"), "bugprone-integer-division"),
    ("sim/new.cc", '#include "sim/moved.h"\n', ""),
    ("tools/new.py", "def one():\n    return 1\n", "no-untyped-def"),
    ("tools/new.py", "from tools.old import half\n\nONE: float = half(2)\n", ""),
    ("tests/new.py", "def one():\n    return 1\n", ""),
])
def test_only_new_files_are_checked(tmp_path, write_file, name, text, message):
    write_file(CPP, "sim/old.h")
    write_file(PYTHON, "tools/old.py")
    for command in ("init", "add .", "commit -m old", "mv sim/old.h sim/moved.h"):
        git(tmp_path, command)
    write_file(text, name)
    result = subprocess.run([sys.executable, ROOT / "tests/lint/new_code.py", tmp_path, "HEAD"],
                            text=True, capture_output=True, check=False)
    assert result.returncode == bool(message) and message in result.stdout, result
