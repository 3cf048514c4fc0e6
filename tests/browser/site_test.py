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


def test_links_resolve_and_resources_are_local():
    pages = {
        path: PageLinks(path)
        for path in SITE.rglob("*.html")
        if path not in (SITE / "learn.html", SITE / "404.html")
    }
    assert len(pages) >= len(list((ROOT / "docs").rglob("*.md")))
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
    assert tabs == ["Home", "Tutorial", "Guides", "Findings", "Handover", "Reference", "Internals"]
    links = browser.find_all(".md-nav--primary a[href$='.html'].md-nav__link")
    assert len(links) == len(list(ROOT.glob("docs/**/*.md")))


def test_search_finds_a_reference_page(browser, site):
    browser.get(site)
    browser.click("input[name=query]")
    browser.wait_for_text(".md-search-result__meta", "Type to start searching")
    browser.find("input[name=query]").send_keys("Mermaid")
    result = ".md-search-result__link[href*='reference/cli.html']"
    browser.wait(lambda: browser.find(result).is_displayed())
    browser.find(result).click()
    browser.wait_for_text(".md-content h1", "Commands")


def test_the_tutorial_and_the_findings_lead_to_the_page(browser, site):
    tutorial = (SITE / "tutorial/index.html").read_text(encoding="utf-8")
    assert len(set(re.findall(r"learn.html#level=([\w-]+)", tutorial)) - {"sandbox"}) == 15
    assert (SITE / "findings.html").read_text(encoding="utf-8").count("html#finding=") >= 17
    browser.get(f"{site}/tutorial/index.html")
    browser.get(browser.find("a[href$='level=between-steps-4-and-5']").get_attribute("href"))
    browser.wait_for_text("#title", "Between steps 4 and 5")


def test_no_horizontal_overflow(browser, site):
    browser.emulate(390)
    for page in ("index.html", "findings.html", "tutorial/index.html"):
        browser.get(f"{site}/{page}")
        assert browser.evaluate("document.documentElement.scrollWidth") == 390
