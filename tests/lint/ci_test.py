#!/usr/bin/env python3
"""The CI scripts fail on a skipped test, a failed stage and a missing package manager."""

import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
DEV = HERE.parents[1] / "dev"


def run(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, check=False, **options)


class Scripts(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_ctest(self, script, *options):
        (self.directory / "case.py").write_text(script)
        (self.directory / "CTestTestfile.cmake").write_text(
            f'add_test(case "{sys.executable}" case.py)\n'
            "set_tests_properties(case PROPERTIES SKIP_RETURN_CODE 77)\n")
        return run(sys.executable, HERE / "run_ctest.py", self.directory, *options).returncode

    def test_only_a_complete_pass_succeeds(self):
        suite = ("import unittest\nprint('x' * 100000, flush=True)\n"
                 "class T(unittest.TestCase):\n def test(self): {}\nunittest.main()")
        self.assertEqual(self.run_ctest(suite.format("pass")), 0)
        self.assertEqual(self.run_ctest(suite.format("pass"), "-R", "nothing"), 1)
        for script in (suite.format("self.fail()"), suite.format("self.skipTest('')"),
                       "raise SystemExit(77)", "print('[  SKIPPED ] 1 test, listed below:')",
                       "import unittest; unittest.main()"):
            with self.subTest(script):
                self.assertEqual(self.run_ctest(script), 1)

    def test_a_failed_stage_fails_the_run_but_does_not_stop_it(self):
        self.assertEqual(run(DEV, "stages", "help").returncode, 0)
        done = run(DEV, "stages", "no-such-command", "help")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, r"FAILED .* no-such-command\npassed .* help\n")

    def test_servers_names_the_missing_package_manager(self):
        for tool in ("bash", "dirname"):
            (self.directory / tool).symlink_to(shutil.which(tool))
        done = run(DEV, "servers", env={"PATH": self.directory, "HOME": self.directory})
        self.assertEqual(done.returncode, 1)
        self.assertIn("install micromamba, mamba or conda", done.stderr)


if __name__ == "__main__":
    unittest.main()
