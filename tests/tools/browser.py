"""Shows pages in a real browser, for tests. They are skipped if Chromium is not installed."""

from __future__ import annotations

import html
import json
import re
import shutil
import subprocess
import unittest
from pathlib import Path

BROWSER = shutil.which("chromium") or ""
# A browser from a snap cannot read our temporary folders.
USABLE = BROWSER != "" and not BROWSER.startswith("/snap/")

needs_browser = unittest.skipUnless(USABLE, "chromium is not installed: apt-get install chromium")

FLAGS = (
    "--headless --no-sandbox --disable-gpu --disable-quic --no-first-run --disable-sync"
    " --disable-background-networking --disable-component-update --window-size=1400,900"
    " --enable-logging=stderr --dump-dom"
)


def document_at(test: unittest.TestCase, profile: Path, address: str, *flags: str) -> str:
    """Returns the HTML of a page after its scripts have run. The browser must report no error."""
    answer = subprocess.run(
        [BROWSER, *FLAGS.split(), *flags, f"--user-data-dir={profile}", address],
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    test.assertEqual(re.findall(r":CONSOLE.*", answer.stderr), [])
    test.assertIn("<html", answer.stdout, answer.stderr)
    return answer.stdout


def visit(test: unittest.TestCase, profile: Path, address: str, *flags: str) -> dict:
    """Opens a page, and returns the object that it has written as JSON into an element with the ID
    "result". The browser must not report any error."""
    document = document_at(test, profile, address, *flags)
    found = re.search(r'<pre id="result">(.*?)</pre>', document, re.DOTALL)
    test.assertIsNotNone(found, document)
    return json.loads(html.unescape(found[1]))
