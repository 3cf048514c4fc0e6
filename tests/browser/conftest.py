"""Fixtures that drive headless Chromium through Selenium."""

import os
import shutil

import pytest
from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.support.ui import WebDriverWait

from harness import HANG_SECONDS

CHROMIUM_FLAGS = """--headless --disable-gpu --disable-quic --no-first-run --disable-sync
    --disable-background-networking --disable-component-update --disable-dev-shm-usage
    --hide-scrollbars""".split()


class Browser(webdriver.Chrome):
    """Adds shorthands to Selenium's driver. Elements are identified by CSS selectors."""

    def emulate(self, width=1366, height=768, scheme="light", motion="reduce"):
        metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)
        features = [
            {"name": "prefers-color-scheme", "value": scheme},
            {"name": "prefers-reduced-motion", "value": motion},
        ]
        self.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": features})

    def open(self, url):
        """Loads Slotlab's page, even if only the fragment changes."""
        self.get("about:blank")
        self.get(url)
        # The widest font that the page may get, and the same one on every machine.
        self.execute_script("document.documentElement.style.setProperty('--sans', 'DejaVu Sans')")
        self.wait_until_idle()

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
        waiter = WebDriverWait(self, HANG_SECONDS, 0.05, [StaleElementReferenceException])
        return waiter.until(lambda _: condition(), message)

    def wait_for_text(self, selector, text):
        self.wait(lambda: text in (self.text(selector) or ""), f"no '{text}' in {selector}")

    def wait_until_idle(self):
        """Waits until Slotlab's page has handled all input. Other pages are always idle."""
        self.execute_async_script("""const poll = () =>
            Number(document.body.dataset.busy) ? setTimeout(poll, 10) : arguments[0]();
            setTimeout(poll);""")

    def click(self, selector):
        self.find(selector).click()
        self.wait_until_idle()

    def press(self, *keys):
        webdriver.ActionChains(self).send_keys(*keys).perform()
        self.wait_until_idle()


@pytest.fixture(scope="session")
def chromium():
    binary, driver = shutil.which("chromium"), shutil.which("chromedriver")
    assert binary and driver, "chromium and chromedriver must be on PATH; run ./dev test browser"
    options = webdriver.ChromeOptions()
    options.binary_location = binary
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    for flag in CHROMIUM_FLAGS:
        options.add_argument(flag)
    if os.geteuid() == 0:
        options.add_argument("--no-sandbox")  # Chromium refuses to run as root otherwise.
    with Browser(service=Service(driver), options=options) as session:
        session.set_script_timeout(HANG_SECONDS)
        yield session


@pytest.fixture
def browser(chromium):
    """The browser. An uncaught exception or a failed request in a page fails the test."""
    chromium.emulate()
    yield chromium
    assert chromium.get_log("browser") == []
