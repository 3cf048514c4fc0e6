"""Tests the documentation site that `./dev site` builds in build/site."""

import functools
import html.parser
import http.server
import re
import threading
import urllib.parse

import pytest

from harness import ROOT

SITE = (ROOT / "build/site").resolve()


class PageLinks(html.parser.HTMLParser):
    """Collects the anchors of a page, and its links as (tag, URL)."""

    def __init__(self, path):
        super().__init__()
        self.links, self.anchors = [], {""}
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag, attrs):
        attrs = dict(attrs)
        self.anchors.add(attrs.get("id", ""))
        self.links += [(tag, attrs[name]) for name in ("href", "src") if attrs.get(name)]


@pytest.fixture(scope="module")
def site():
    """The URL of the site. Its search does not work from a file: URL."""
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=SITE)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def find_lesson(number):
    return next(SITE.glob(f"tutorial/{number:02}-*.html")).relative_to(SITE)


def test_links_resolve_and_resources_are_local():
    pages = {
        path: PageLinks(path)
        for path in SITE.rglob("*.html")
        if path.parent.name != "clusters" and path.name not in ("playground.html", "404.html")
    }
    assert len(pages) > 50
    broken = []
    for path, page in pages.items():
        for tag, link in page.links:
            url = urllib.parse.urlsplit(urllib.parse.unquote(link))
            target = (path.parent / url.path).resolve() if url.path else path
            if url.scheme or url.netloc:
                is_valid = tag == "a"
            elif target in pages:
                is_valid = url.fragment in pages[target].anchors
            else:
                is_valid = target.is_file()
            if not is_valid:
                broken.append(f"{path.relative_to(SITE)}: {link}")
    assert broken == []


def test_navigation_lists_every_page(browser, site):
    browser.get(site)
    tabs = [tab.text for tab in browser.find_all(".md-tabs__link")]
    sections = ["Home", "Tutorial", "How-to guides", "Reference", "Internals"]
    assert tabs == [*sections, "Findings", "Fuzzing campaign"]
    links = browser.find_all(".md-nav--primary a[href$='.html'].md-nav__link")
    assert len(links) == len(list(ROOT.glob("docs/**/*.md")))


def test_search_finds_a_reference_page(browser, site):
    browser.get(site)
    browser.click("input[name=query]")
    browser.wait_for_text(".md-search-result__meta", "Type to start searching")
    browser.find("input[name=query]").send_keys("Apalache")
    result = ".md-search-result__link[href*='reference/show.html']"
    browser.wait(lambda: browser.find(result).is_displayed())
    browser.find(result).click()
    browser.wait_for_text(".md-content h1", "slotlab show")


def test_every_lesson_has_a_cluster_and_an_exercise():
    lessons = sorted(SITE.glob("tutorial/[01]*.html"))
    assert len(lessons) == 10
    for lesson in lessons:
        text = lesson.read_text(encoding="utf-8")
        assert "<iframe" in text, lesson
        assert re.search("data-goal|data-answer", text), lesson


def test_findings_have_version_tables_and_clusters():
    text = (SITE / "findings.html").read_text(encoding="utf-8")
    findings = [section for section in text.split("<h2 ") if re.match(r'id="\d+-', section)]
    assert len(findings) >= 17
    assert all("<table" in finding for finding in findings)
    assert sum("<iframe" in finding for finding in findings) == 6


def test_exercise_detects_its_solution(browser, site):
    browser.get(site)
    assert browser.text(".feedback") == ""
    browser.evaluate("document.querySelector('.cluster iframe').scrollIntoView({block: 'center'})")
    browser.switch_to.frame(browser.find(".cluster iframe"))
    for caption in ("IMPORTING A", "MIGRATING B", "GETKEYSINSLOT", "NODE B"):
        browser.wait_for_text("#events", caption)
        browser.click("#events a", caption)
    browser.switch_to.default_content()
    browser.wait_for_text(".feedback", "Solved in 4 events.")


def test_cluster_links_to_the_playground(browser, site):
    browser.get(f"{site}/{find_lesson(2)}")
    browser.get(browser.find(".cluster a[href*='playground.html']").get_attribute("href"))
    browser.wait_for_text("#events", "GET foo")


def test_quiz_gives_feedback(browser, site):
    browser.get(f"{site}/{find_lesson(8)}")
    browser.click(".quiz [value=violated]")
    assert browser.text(".quiz .feedback").startswith("Correct: slot 7")
    browser.get(f"{site}/{find_lesson(1)}")
    browser.click(".quiz [value=violated]")
    assert browser.text(".quiz .feedback").startswith("Incorrect: it holds in all")
    browser.click(".quiz [value=holds]")
    assert browser.text(".quiz .feedback").startswith("Correct: it holds in all")


@pytest.mark.parametrize("width", [390, 820, 1440])
def test_no_horizontal_overflow(browser, site, width):
    browser.emulate(width)
    for page in ("index.html", "findings.html", find_lesson(6), "reference/show.html"):
        browser.get(f"{site}/{page}")
        assert browser.evaluate("document.documentElement.scrollWidth") == width
