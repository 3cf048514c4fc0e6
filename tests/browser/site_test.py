#!/usr/bin/env python3
"""The web site in a real browser, opened from disk: Debian's chromium, without a window.

site_test.py FOLDER    what `./dev site` has built. Exits 77 (skipped) where there is no chromium.
"""

import html.parser
import pathlib
import re
import sys
import time
import urllib.parse

from browser_case import BrowserCase, main

SITE = pathlib.Path(sys.argv[1]).resolve()


class Places(html.parser.HTMLParser):
    """What a page links to, and the places in it that have names."""

    def __init__(self, path):
        super().__init__()
        self.links, self.names = [], {""}
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, _, attrs):
        attrs = dict(attrs)
        self.names.add(attrs.get("id", ""))
        self.links += [attrs[name] for name in ("href", "src") if attrs.get(name)]


class Site(BrowserCase):
    def judged(self, place, text):
        """Waits until the judgement in `place`, a selector, begins with `text`."""
        script = f"document.querySelector('{place} .judged').textContent"
        until = time.monotonic() + 60
        while not self.browser.run(script).startswith(text) and time.monotonic() < until:
            time.sleep(0.1)
        self.assertTrue(self.browser.run(script).startswith(text), self.browser.run(script))

    def test_every_link_leads_somewhere(self):
        """On the site, that is: nothing is loaded from anywhere else."""
        pages = {path: Places(path) for path in SITE.rglob("*.html")
                 if "clusters" not in path.parts and path.name != "play.html"}
        self.assertGreater(len(pages), 50)
        for path, page in pages.items():
            for link in page.links:
                if urllib.parse.urlsplit(link).scheme:
                    continue
                target, _, name = link.partition("#")
                found = (path.parent / target).resolve() if target else path
                with self.subTest(page=path.name, link=link):
                    self.assertTrue(found.is_file())
                    if found in pages:
                        self.assertIn(name, pages[found].names)

    def test_every_lesson_asks_and_shows_a_cluster(self):
        lessons = sorted((SITE / "docs/tutorial").glob("[01]*.html"))
        self.assertEqual(len(lessons), 10)
        for lesson in lessons:
            with self.subTest(lesson.name):
                text = lesson.read_text(encoding="utf-8")
                self.assertIn("<iframe", text)
                self.assertRegex(text, "data-goal|data-answer")

    def test_every_finding_shows_its_cluster(self):
        text = (SITE / "docs/findings.html").read_text(encoding="utf-8")
        findings = [part for part in text.split("<h2 ")[1:] if re.match(r'id="\d-', part)]
        self.assertEqual(len(findings), 5)
        for finding in findings:
            with self.subTest(finding.split("</h2>")[0]):
                self.assertIn("<iframe", finding)

    def test_a_reader_loses_the_slot(self):
        self.browser.open(SITE / "index.html")
        self.assertTrue(self.browser.run("document.querySelector('.judged').hidden"))
        # As a click on an event does: the page in the page gets another address.
        frame = "document.querySelector('.cluster iframe')"
        self.browser.run(f"{frame}.src = {frame}.src.replace('#0', '#4')")
        self.judged(".cluster", "Done, after 4 events.")

    def test_a_guess_is_judged(self):
        self.browser.open(SITE / "docs/tutorial/08-failover-in-the-middle.html")
        self.browser.click("document.querySelector('.guess [value=VIOLATED]')")
        self.judged(".guess", "Not so: it holds in all")
        self.browser.click("document.querySelector('.guess [value=holds]')")
        self.judged(".guess", "Right: it holds in all")

    def test_nothing_needs_scrolling_sideways(self):
        for width in (390, 820, 1440):
            self.browser.look(width=width)
            for name in ("index", "docs/findings", "docs/tutorial/06-the-hand-over", "README"):
                with self.subTest(width=width, page=name):
                    self.browser.open(SITE / f"{name}.html")
                    self.assertEqual(self.browser.run("document.documentElement.scrollWidth"),
                                     width)


if __name__ == "__main__":
    main()
