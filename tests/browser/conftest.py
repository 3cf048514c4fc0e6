"""Fixtures that drive headless Chromium through Selenium."""

import os
import shutil

import pytest
from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.support.ui import WebDriverWait

CHROMIUM_FLAGS = """--headless --disable-gpu --disable-quic --no-first-run --disable-sync
    --disable-background-networking --disable-component-update --disable-dev-shm-usage
    --hide-scrollbars""".split()


class Browser(webdriver.Chrome):
    """Adds shorthands to Selenium's driver. Elements are identified by CSS selectors."""

    def emulate(self, width=1280, height=900, scheme="light"):
        metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)
        feature = {"name": "prefers-color-scheme", "value": scheme}
        self.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [feature]})

    def open(self, path, fragment=""):
        """Loads a page written by `slotlab show`, even if only the fragment changes."""
        self.get("about:blank")
        self.get(path.as_uri() + fragment)
        self.wait_for_text("#count", "/")

    def evaluate(self, expression):
        return self.execute_script(f"return ({expression})")

    def find(self, selector):
        return self.find_element(By.CSS_SELECTOR, selector)

    def find_all(self, selector):
        return self.find_elements(By.CSS_SELECTOR, selector)

    def text(self, selector):
        script = "return document.querySelector(arguments[0])?.textContent"
        return self.execute_script(script, selector)

    def wait(self, condition, message=""):
        waiter = WebDriverWait(self, 120, 0.05, [StaleElementReferenceException])
        return waiter.until(lambda _: condition(), message)

    def wait_for_text(self, selector, text):
        self.wait(lambda: text in (self.text(selector) or ""), f"no '{text}' in {selector}")

    def wait_for_frame(self):
        self.execute_async_script("requestAnimationFrame(() => setTimeout(arguments[0]))")

    def click(self, selector, text=""):
        """Clicks the centre of the first matching element that contains `text`."""
        self.wait(lambda: not self.find_all("#events[aria-busy]"))
        matches = (e for e in self.find_all(selector) if text in e.get_property("textContent"))
        element = next(matches)
        # The default alignment would put the element under a sticky bar.
        self.execute_script("arguments[0].scrollIntoView({block: 'center'})", element)
        webdriver.ActionChains(self, duration=0).click(element).perform()
        self.wait_for_frame()

    def press(self, *keys):
        for key in keys:
            webdriver.ActionChains(self).send_keys(key).perform()
            self.wait_for_frame()


@pytest.fixture(scope="session")
def chromium():
    binary, driver = shutil.which("chromium"), shutil.which("chromedriver")
    assert binary and driver, "chromium and chromedriver must be on PATH; run ./dev browser"
    options = webdriver.ChromeOptions()
    options.binary_location = binary
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    for flag in CHROMIUM_FLAGS:
        options.add_argument(flag)
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")  # Chromium refuses to run as root otherwise.
    with Browser(service=Service(driver), options=options) as session:
        session.set_script_timeout(120)
        yield session


@pytest.fixture
def browser(chromium):
    """The browser. An uncaught exception or a failed request in a page fails the test."""
    chromium.emulate()
    yield chromium
    assert chromium.get_log("browser") == []


@pytest.fixture(scope="session")
def make_page(slotlab, tmp_path_factory):
    """A function that runs `slotlab show --format html` and returns the path of the page."""

    def make(*args):
        path = tmp_path_factory.mktemp("page") / "page.html"
        slotlab.output("show", *args, "--format", "html", "-o", path)
        return path

    return make
