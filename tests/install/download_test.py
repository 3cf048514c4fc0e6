#!/usr/bin/env python3
"""What people download works where nothing else is: the program in an empty root, the package
without a dependency, the action of a workflow.

download_test.py FOLDER        what `./dev release` has put there; as root, for chroot
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

ROOT = pathlib.Path(__file__).parents[2]
DOWNLOAD = pathlib.Path(sys.argv[1]).resolve()


def call(*words, status=0, **options):
    done = subprocess.run([str(w) for w in words], text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False, timeout=3600, **options)
    assert done.returncode == status, f"{words}\n{done.stdout}"
    return done.stdout


class Download(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)

    def alone(self, *words, status=0):
        """What the program prints in a root that has no other file."""
        if not (self.folder / "slotlab").exists():
            shutil.copy(DOWNLOAD / "slotlab", self.folder)
        as_root = [] if os.geteuid() == 0 else ["unshare", "--map-root-user"]
        return call(*as_root, "chroot", self.folder, "/slotlab", *words, status=status)

    def test_a_first_verdict_in_an_empty_root(self):
        began = time.monotonic()
        text = self.alone("check", "manual/wrong-order")
        print(f"\nfrom the download to a verdict: {time.monotonic() - began:.1f} s",
              file=sys.stderr)
        self.assertIn("slot 7 has no owner after 4 events (as expected)", text)
        self.assertLess(time.monotonic() - began, 10)

    def test_it_has_its_scenarios_with_it(self):
        listed = re.findall(r"^  (scenarios/\S+)", self.alone("list", "scenarios"), re.MULTILINE)
        self.assertEqual(listed, sorted(path.relative_to(ROOT).as_posix()
                                        for path in (ROOT / "scenarios").rglob("*.yaml")))
        self.assertIn("4 cases as expected, 0 not", self.alone("check", "scenarios/manual"))
        self.assertIn("there is no 'manual/none'",
                      self.alone("check", "manual/none", "manual", status=2))
        self.alone("show", "manual/wrong-order", "--as", "scenario", "-o", "mine.yaml")
        self.assertEqual((self.folder / "mine.yaml").read_bytes(),
                         (ROOT / "scenarios/manual/wrong-order.yaml").read_bytes())

    def test_the_package_depends_on_nothing(self):
        package, = DOWNLOAD.glob("*.deb")
        self.assertEqual(call("dpkg-deb", "-f", package, "Depends").strip(), "")
        call("dpkg-deb", "-x", package, self.folder / "root")
        self.assertIn("slotlab ", call(self.folder / "root/usr/bin/slotlab", "--version"))
        self.assertTrue((self.folder / "root/usr/share/doc/slotlab/copyright").is_file())

    def test_the_action_checks_a_folder(self):
        """Runs the action's script as GitHub does; it builds this checkout."""
        text = (ROOT / "action.yml").read_text(encoding="utf-8")
        script = re.sub(r"^ {8}", "", text.split("      run: |\n")[1], flags=re.MULTILINE)
        mine = self.folder / "mine"
        mine.mkdir()
        wrong = (ROOT / "scenarios/manual/wrong-order.yaml").read_text(encoding="utf-8")
        (mine / "a.yaml").write_text(wrong, encoding="utf-8")
        environment = {**os.environ, "GITHUB_ACTION_PATH": str(ROOT),
                       "SCENARIOS": "mine", "OPTIONS": "--time 60s --memory 4G"}

        def run(status):
            return call("bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", script,
                        status=status, cwd=self.folder, env=environment)
        self.assertIn("1 case as expected, 0 not", run(0))
        (mine / "b.yaml").write_text(wrong.replace("owned: violated", "owned: holds"),
                                     encoding="utf-8")
        self.assertIn("1 case as expected, 1 not", run(1))

    def test_sums_and_terms(self):
        self.assertIn("slotlab: OK", call("sha256sum", "-c", "sha256sums", cwd=DOWNLOAD))
        terms = (DOWNLOAD / "copyright").read_text(encoding="utf-8")
        for name in ("Slotlab", "libyaml-cpp-dev", "libc6-dev", "libcli11-dev"):
            self.assertIn(name, terms)
        copied = re.search(r"^COPY (.*) /$", (DOWNLOAD / "Dockerfile").read_text(), re.MULTILINE)[1]
        for name in copied.split():
            self.assertTrue((DOWNLOAD / name).is_file())


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
