"""Fixtures that drive headless Chromium or Firefox through Selenium."""

import os
import shutil

import pytest
from selenium import webdriver
from selenium.common.exceptions import StaleElementReferenceException
from selenium.webdriver.common.by import By
from selenium.webdriver.support.ui import WebDriverWait

from harness import HANG_SECONDS, ROOT

CHROMIUM_FLAGS = """--headless --disable-gpu --disable-quic --no-first-run --disable-sync
    --disable-background-networking --disable-component-update --disable-dev-shm-usage
    --hide-scrollbars""".split()


class Shorthands:
    """Adds shorthands to Selenium's driver. Elements are identified by CSS selectors."""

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


class Chromium(Shorthands, webdriver.Chrome):
    def __init__(self):
        binary, driver = shutil.which("chromium"), shutil.which("chromedriver")
        assert binary and driver, "chromium or chromedriver is not on PATH; run ./dev test browser"
        options = webdriver.ChromeOptions()
        options.binary_location = binary
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
        for flag in CHROMIUM_FLAGS:
            options.add_argument(flag)
        if os.geteuid() == 0:
            options.add_argument("--no-sandbox")  # Chromium refuses to run as root otherwise.
        super().__init__(service=webdriver.chrome.service.Service(driver), options=options)

    def emulate(self, width=1366, height=768, scheme="light", motion="reduce"):
        metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)
        features = [
            {"name": "prefers-color-scheme", "value": scheme},
            {"name": "prefers-reduced-motion", "value": motion},
        ]
        self.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": features})

    def take_errors(self):
        return self.get_log("browser")


class Firefox(Shorthands, webdriver.Firefox):
    """Sets the size and the preferences from its own window, which needs system access."""

    def __init__(self):
        binary, driver = shutil.which("firefox-esr"), shutil.which("geckodriver")
        assert binary and driver, "firefox-esr or geckodriver is not on PATH; run ./dev nightly"
        options = webdriver.FirefoxOptions()
        options.binary_location = binary
        options.add_argument("--headless")
        options.set_preference("widget.gtk.overlay-scrollbars.enabled", True)
        service = webdriver.firefox.service.Service(
            driver, service_args=["--allow-system-access"], log_path=os.devnull)
        super().__init__(service=service, options=options)
        self.set_window_size(1500, 1100)

    def emulate(self, width=1366, height=768, scheme="light", motion="reduce"):
        script = """const [width, height, isDark, isReduced] = arguments;
            Services.prefs.setIntPref('layout.css.prefers-color-scheme.content-override', +!isDark);
            Services.prefs.setIntPref('ui.prefersReducedMotion', +isReduced);
            gBrowser.selectedBrowser.style = `width: ${width}px; height: ${height}px`;"""
        with self.context("chrome"):
            self.execute_script(script, width, height, scheme == "dark", motion == "reduce")
        self.wait(lambda: self.evaluate("[innerWidth, innerHeight]") == [width, height])

    def take_errors(self):
        script = """const messages = Services.console.getMessageArray();
            Services.console.reset();
            return messages.filter((each) => each instanceof Ci.nsIScriptError
                && /^(http|file)/.test(each.sourceName) && !each.flags).map(String);"""
        with self.context("chrome"):
            return self.execute_script(script)


@pytest.fixture(scope="session")
def browser_session(pytestconfig):
    with {"chromium": Chromium, "firefox": Firefox}[pytestconfig.getoption("browser")]() as session:
        session.set_script_timeout(HANG_SECONDS)
        yield session


@pytest.fixture
def browser(browser_session):
    """The browser. An uncaught exception or a failed request in a page fails the test."""
    browser_session.emulate()
    yield browser_session
    assert browser_session.take_errors() == []


@pytest.fixture
def page(browser, server, pytestconfig):
    """The page of `slotlab learn` or of the site, for a learner who has stored nothing."""
    is_wasm = pytestconfig.getoption("wasm")
    url = (ROOT / "build/site/learn.html").as_uri() if is_wasm else server.url
    browser.open(url)
    if browser.evaluate("localStorage.length"):
        browser.execute_script("localStorage.clear()")
        browser.open(url)
    return browser
