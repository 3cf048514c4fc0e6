"""What the browser tests share: the program, a browser for all tests of a class, and a folder that
goes with them.
"""

import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import chromium

ROOT = pathlib.Path(__file__).parents[2]
WRONG = "scenarios/manual/wrong-order.yaml"
RIGHT = "scenarios/manual/right-order.yaml"


def slotlab(*words):
    """Runs the program, which is the first word of the command line."""
    return subprocess.run([str(pathlib.Path(sys.argv[1]).resolve()), *map(str, words)], cwd=ROOT,
                          text=True, capture_output=True, timeout=600, check=False)


class BrowserCase(unittest.TestCase):
    """An error in the page fails whatever test it happens in."""

    SIZE = (1280, 900)

    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(chromium.Chromium())
        cls.folder = pathlib.Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.folder, ignore_errors=True)

    def setUp(self):
        self.browser.look(*self.SIZE)

    def tearDown(self):
        self.assertEqual(self.browser.errors, [])

    @classmethod
    def written(cls, name, *words):
        """The file `name` that the program writes when it is called with these words."""
        path = cls.folder / name
        done = slotlab(*words, "-o", path)
        if done.returncode != 0:
            raise AssertionError(done.stderr)
        return path

    def text(self, name):
        return self.browser.run(f"document.getElementById('{name}').textContent")

    def click(self, name):
        self.browser.click(f"document.getElementById('{name}')")


def main():
    if chromium.PATH is None:
        sys.exit("Chromium is missing; ./dev browser installs it")
    unittest.main(argv=sys.argv[:1])
