#!/usr/bin/env python3
"""The page of slotlab play in a real browser: Debian's chromium, without a window.

play_test.py PROGRAM [FOLDER]

With a folder, pictures of the page at three widths are left there, to be looked at. Exits 77
(skipped) where there is no chromium, or where ./dev wasm has not built the engine for browsers.
"""

import json
import pathlib
import sys
import time

from browser_case import RIGHT, WRONG, BrowserCase, main, slotlab

PICTURES = pathlib.Path(sys.argv[2]).resolve() if len(sys.argv) > 2 else None


class Play(BrowserCase):
    SIZE = (1440, 900)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.page = cls.written("play.html", "play", WRONG, RIGHT)

    def until(self, script, seconds=60):
        """Waits until the page shows what it has to compute first."""
        end = time.monotonic() + seconds
        script = f"(() => {{ try {{ return {script}; }} catch {{ return false; }} }})()"
        while time.monotonic() < end:
            try:
                if self.browser.run(script):
                    return
            except RuntimeError:  # another game is another page, which is just being loaded
                pass
            time.sleep(0.05)
        self.fail(f"never: {script}; {self.text('headline')} {self.text('found')}")

    def until_place(self, count):
        self.until(f"document.getElementById('count').textContent === '{count}'")

    def choose(self, words, within="events"):
        """Clicks the event whose text has these words."""
        self.browser.click(f"""[...document.querySelectorAll('#{within} a')]
                               .find((a) => a.textContent.includes({words!r}))""")

    def choose_quiet(self, words):
        """The same among those that change nothing, which are folded away."""
        self.browser.run("""document.querySelectorAll("#events details")
                            .forEach((each) => { each.open = true; })""")
        self.until("document.querySelector('#events details:last-child a') !== null")
        self.choose(words)

    def lose_it(self):
        for i, words in enumerate(("IMPORTING A", "MIGRATING B", "GETKEYSINSLOT", "NODE B"), 1):
            self.choose(words)
            self.until_place(f"{i} / {i}")

    def picture(self, name):
        if PICTURES:
            PICTURES.mkdir(parents=True, exist_ok=True)
            self.browser.picture(PICTURES / f"{name}.png")

    def test_a_slot_is_lost_by_clicks_alone(self):
        for width, height in ((390, 844), (820, 1180), (1440, 900)):
            with self.subTest(width):
                self.browser.look(width, height)
                self.browser.open(self.page, "#0")
                self.assertEqual(self.text("headline"), "Slot 7 belongs to A.")
                self.picture(f"start-{width}")
                self.lose_it()
                self.assertEqual(self.text("headline"), "Slot 7 has no owner.")
                self.assertEqual(self.browser.run("document.documentElement.scrollWidth"), width)
                self.browser.run("scrollTo(0, 0)")
                self.picture(f"lost-{width}")

    def test_any_node_and_any_link_can_break(self):
        self.browser.open(self.page)
        self.click("node-C")
        self.choose("C crashes", "card")
        self.until_place("1 / 1")
        self.assertIn("C: down", self.text("changes"))
        self.click("link-A-B")
        self.choose("cut", "card")
        self.until_place("2 / 2")
        self.assertEqual(self.browser.run("document.querySelectorAll('#picture .cut').length"), 1)
        self.picture("broken")

    def test_the_shortest_way_is_found_saved_and_shown(self):
        self.browser.open(self.page)
        self.click("find")
        self.until("document.getElementById('headline').textContent === 'Slot 7 has no owner.'")
        self.until("document.getElementById('why').hidden === false")
        self.assertIn("after A gives slot 7 away (step 5)", self.text("cause"))
        self.picture("found")
        self.browser.ask("Page.setDownloadBehavior", behavior="allow",
                         downloadPath=str(self.folder))
        self.click("save")
        trace = self.folder / "run.trace"
        end = time.monotonic() + 60
        while not trace.exists() and time.monotonic() < end:
            time.sleep(0.05)
        shown = slotlab("show", trace)
        self.assertIn("slot 7 has no owner", shown.stdout, shown.stderr)

    def test_the_shortest_way_is_found_from_here(self):
        self.browser.open(self.page)
        for i, words in enumerate(("IMPORTING A", "MIGRATING B"), 1):
            self.choose(words)
            self.until_place(f"{i} / {i}")
        self.click("node-C")
        self.choose("C crashes", "card")
        self.until_place("3 / 3")
        self.click("find")
        self.until("document.getElementById('headline').textContent === 'Slot 7 has no owner.'")
        self.assertTrue(self.text("count").startswith("5 / "), self.text("count"))
        self.assertIn("2 more events are enough", self.text("found"))
        self.browser.key("Home")
        self.browser.key("ArrowRight")
        self.assertIn("IMPORTING A", self.text("sentence"))

    def test_two_versions_part(self):
        """Valkey 9 takes the slot by itself when A no longer claims it; Redis 7 does not."""
        self.browser.open(self.page)
        self.browser.run("""(() => { const versions = document.getElementById("besides");
            versions.value = "valkey-9"; versions.dispatchEvent(new Event("change")); })()""")
        self.until("/^So far/.test(document.getElementById('parting').textContent)")
        self.lose_it()
        self.choose_quiet("A sends B a heartbeat")
        self.until_place("5 / 5")
        self.until("/^So far/.test(document.getElementById('parting').textContent)")
        self.choose_quiet("A's heartbeat reaches B")
        self.until_place("6 / 6")
        self.until("/^The two part/.test(document.getElementById('parting').textContent)")
        self.assertEqual(self.text("headline"), "Slot 7 has no owner.")
        self.assertEqual(self.text("name-beside"), "valkey-9: Slot 7 belongs to B.")
        self.picture("beside")

    def test_a_run_of_the_program_is_opened(self):
        trace = self.folder / "native.trace"
        slotlab("check", WRONG, "--quiet", "--trace", trace)
        self.browser.open(self.page)
        text = json.dumps(trace.read_text(encoding="utf-8"))
        self.browser.run(f"""(() => {{ const files = new DataTransfer();
            files.items.add(new File([{text}], "run.trace"));
            const input = document.getElementById("run-file");
            input.files = files.files;
            input.dispatchEvent(new Event("change")); }})()""")
        self.until("document.getElementById('headline').textContent === 'Slot 7 has no owner.'")

    def test_an_own_scenario_is_checked_and_its_link_carries_it(self):
        self.browser.open(self.page)
        self.click("write")
        self.until("document.querySelector('#complaint .true') !== null")
        self.write("text.replace('cluster:', 'clutser:')")
        self.until("document.querySelector('#complaint .false') !== null")
        self.assertRegex(self.text("complaint"), r"Line \d+, column 1: .*clutser")
        self.picture("own")
        self.write("text.replace('clutser:', 'cluster:').replace(/title: .*/, 'title: My own')")
        self.until("document.getElementById('play-own').disabled === false")
        self.browser.run("setTimeout(() => document.getElementById('play-own').click(), 50)")
        self.until("(document.getElementById('title') || {}).textContent === 'My own'")
        self.choose("IMPORTING A")
        self.until_place("1 / 1")
        place = self.browser.run("location.hash")
        self.browser.open(self.page, place)
        self.until_place("1 / 1")
        self.assertEqual(self.text("title"), "My own")

    def write(self, changed):
        self.browser.run(f"""(() => {{ const area = document.getElementById("own-text");
            const text = area.value;
            area.value = {changed};
            area.dispatchEvent(new Event("input")); }})()""")


if __name__ == "__main__":
    main()
