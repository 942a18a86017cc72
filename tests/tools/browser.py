"""Shows pages in Debian's Chromium, for tests. Playwright drives it, and downloads no browser."""

from __future__ import annotations

import contextlib
import importlib.util
import json
import shutil
import unittest
from collections.abc import Iterator
from functools import cache

lazy from playwright.sync_api import Browser, Page, sync_playwright

BROWSER = shutil.which("chromium") or ""
# A browser from a snap cannot read our temporary folders.
USABLE = BROWSER != "" and not BROWSER.startswith("/snap/")

needs_browser = unittest.skipUnless(
    USABLE and importlib.util.find_spec("playwright"),
    "needs apt-get install chromium, and Playwright, which ./tinykv test --python installs",
)

# Pages can reach only this machine.
FLAGS = ("--disable-gpu", "--disable-quic", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*")
SECONDS_MAX = 300


@contextlib.contextmanager
def chromium() -> Iterator[Browser]:
    """Provides a running browser. A thread can have only one, and cannot use asyncio meanwhile."""
    with sync_playwright() as playwright:
        with playwright.chromium.launch(executable_path=BROWSER, args=FLAGS) as browser:
            yield browser


@cache
def browser_of(tests: type[unittest.TestCase]) -> Browser:
    """Returns the browser that the tests of a class share, because its start takes seconds."""
    tests.addClassCleanup(browser_of.cache_clear)
    return tests.enterClassContext(chromium())


def new_page(browser: Browser, errors: list[str], width: int, height: int) -> Page:
    """Returns a tab with an empty profile. Appends its exceptions and its console to `errors`."""
    page = browser.new_page(viewport={"width": width, "height": height})
    page.set_default_timeout(SECONDS_MAX * 1000)
    page.on("pageerror", lambda error: errors.append(str(error)))
    page.on("console", lambda message: errors.append(message.text))
    return page


@contextlib.contextmanager
def opened(test: unittest.TestCase, address: str, width: int = 1400) -> Iterator[Page]:
    """Provides a tab that shows a page. Its scripts must report no error."""
    errors: list[str] = []
    with new_page(browser_of(type(test)), errors, width, 900) as page:
        # A script that has failed would never show its result.
        page.on("pageerror", lambda _: page.close())
        try:
            page.goto(address, wait_until="commit")
            yield page
        finally:
            # Pages ask for files that may be missing, and for servers that may be down.
            of_scripts = [one for one in errors if not one.startswith("Failed to load resource")]
            test.assertEqual(of_scripts, [])


def visit(test: unittest.TestCase, address: str, width: int = 1400) -> dict:
    """Opens a page, and returns the JSON that it writes into an element with the ID "result"."""
    with opened(test, address, width) as page:
        return json.loads(page.locator("pre#result").text_content())
