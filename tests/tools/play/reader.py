"""Uses the playground in Chromium as a reader does, with a real mouse and real keys."""

import base64
import contextlib
import json
import os
import select
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ..browser import BROWSER, FLAGS

SECONDS_MAX = 300

# Chromium reads commands of the DevTools protocol from file 3, and answers on file 4.
WITH_PIPES = 'exec "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1'

IDLE = """new Promise((resolve) => {
  const check = () => document.body?.getAttribute("aria-busy") === "false"
      ? resolve() : setTimeout(check, 5);
  check();
})"""

KEY_CODES = {"Enter": 13, "Tab": 9, "ArrowLeft": 37, "ArrowRight": 39}


@contextlib.contextmanager
def reading() -> Iterator[Reader]:
    """Provides a browser with an empty profile."""
    flags = [flag for flag in FLAGS.split() if flag != "--dump-dom"]
    with tempfile.TemporaryDirectory(prefix="tinykv-test-", ignore_cleanup_errors=True) as folder:
        words = [BROWSER, *flags, "--remote-debugging-pipe", f"--user-data-dir={folder}/profile"]
        with subprocess.Popen(
            ["sh", "-c", WITH_PIPES, "sh", *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE
        ) as browser:
            try:
                yield Reader(browser, Path(folder))
            finally:
                browser.terminate()


class Reader:
    """One tab. `errors` lists the exceptions and the messages of its console."""

    def __init__(self, browser: subprocess.Popen[bytes], folder: Path) -> None:
        self._browser = browser
        self._folder = folder
        self._unread = b""
        self._calls = 0
        self._loads = 0
        self._tab: dict[str, str] = {}
        self.errors: list[object] = []
        self.call("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
        target = self.call("Target.createTarget", url="about:blank")
        self._tab = self.call("Target.attachToTarget", flatten=True, **target)
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")
        self.resize(1280, 760)

    def call(self, method: str, **params: object) -> Any:
        """Calls a method of the DevTools protocol, and returns its result."""
        self._calls += 1
        request = {"id": self._calls, "method": method, "params": params, **self._tab}
        assert self._browser.stdin is not None
        self._browser.stdin.write(json.dumps(request).encode() + b"\0")
        self._browser.stdin.flush()
        while (answer := self._next()).get("id") != self._calls:
            pass
        assert "error" not in answer, answer
        return answer["result"]

    def _next(self) -> Any:
        assert self._browser.stdout is not None
        while b"\0" not in self._unread:
            assert select.select([self._browser.stdout], [], [], SECONDS_MAX)[0], "no answer"
            more = os.read(self._browser.stdout.fileno(), 1 << 20)
            assert more, "the browser has ended"
            self._unread += more
        text, _, self._unread = self._unread.partition(b"\0")
        message = json.loads(text)
        method = message.get("method")
        self._loads += method == "Page.loadEventFired"
        if method in ("Runtime.exceptionThrown", "Runtime.consoleAPICalled", "Log.entryAdded"):
            self.errors.append(message["params"])
        return message

    def value(self, expression: str) -> Any:
        """Returns the value of JavaScript, or of its promise."""
        answer = self.call(
            "Runtime.evaluate", expression=expression, awaitPromise=True, returnByValue=True
        )
        assert "exceptionDetails" not in answer, answer
        return answer["result"].get("value")

    def resize(self, width: int, height: int) -> None:
        """Sets the size of the window."""
        size = {"width": width, "height": height}
        self.call("Emulation.setDeviceMetricsOverride", deviceScaleFactor=1, mobile=False, **size)

    def prefer(self, motion: str = "no-preference", colours: str = "light") -> None:
        """Sets the preferences of the reader's system."""
        wishes = {"prefers-reduced-motion": motion, "prefers-color-scheme": colours}
        features = [{"name": name, "value": value} for name, value in wishes.items()]
        self.call("Emulation.setEmulatedMedia", features=features)

    def wait_for(self, condition: str) -> None:
        """Waits until an expression of JavaScript is true."""
        self.value(f"new Promise((resolve) => setInterval(() => ({condition}) && resolve(), 20))")

    def visit(self, address: str) -> None:
        """Opens the playground."""
        self.call("Runtime.evaluate", expression="0")  # Reads the events of earlier pages.
        loads = self._loads
        self.call("Page.navigate", url=address)
        while self._loads == loads:
            self._next()
        self.value(IDLE)

    def texts(self, selector: str) -> list[str]:
        """Returns the texts of all elements that match."""
        found = f"[...document.querySelectorAll({json.dumps(selector)})]"
        return list(self.value(f"{found}.map((one) => one.textContent)"))

    @property
    def status(self) -> str:
        """The text of the status line."""
        return self.texts("#status")[0]

    def click(self, selector: str, held_until: str = "true") -> None:
        """Clicks on the middle of the first element that matches. Releases it after a condition."""
        place = self.value(f"""{{
          const element = document.querySelector({json.dumps(selector)});
          element.scrollIntoView({{block: "center"}});
          const {{x, y, width, height}} = element.getBoundingClientRect();
          ({{x: x + width / 2, y: y + height / 2}});
        }}""")
        mouse = {"button": "left", "clickCount": 1, **place}
        self.call("Input.dispatchMouseEvent", type="mousePressed", **mouse)
        self.wait_for(held_until)
        self.call("Input.dispatchMouseEvent", type="mouseReleased", **mouse)
        self.value(IDLE)

    def use(self, *labels: str) -> None:
        """Clicks on the buttons with these labels, such as "Timeout 1"."""
        for label in labels:
            self.click(f'[aria-label="{label}"]')

    def press(self, *keys: str) -> None:
        """Presses keys."""
        for key in keys:
            fields = {"key": key, "windowsVirtualKeyCode": KEY_CODES.get(key, 0)}
            text = "\r" if key == "Enter" else "" if key in KEY_CODES else key
            self.call("Input.dispatchKeyEvent", type="keyDown", text=text, **fields)
            self.call("Input.dispatchKeyEvent", type="keyUp", **fields)
            self.value(IDLE)

    def type(self, line: str) -> None:
        """Types a command."""
        self.click("#command")
        self.call("Input.insertText", text=line)
        self.press("Enter")

    def open(self, file: Path) -> None:
        """Opens a file, as the dialog of the button Open does."""
        field = self.call("Runtime.evaluate", expression="document.querySelector('#file')")
        self.call("DOM.setFileInputFiles", files=[str(file)], objectId=field["result"]["objectId"])
        self.value(IDLE)

    def save(self) -> Path:
        """Saves the session, and returns the file. The next call deletes it."""
        for old in self._folder.glob("*.txt"):
            old.unlink()
        self.click("#save")
        deadline = time.monotonic() + SECONDS_MAX
        while not (saved := [one for one in self._folder.glob("*.txt") if one.stat().st_size]):
            assert time.monotonic() < deadline, "the browser has saved nothing"
            time.sleep(0.02)
        return saved[0]

    def screenshot(self, file: Path) -> None:
        """Writes a picture of the window, after all animations."""
        self.value("Promise.all(document.getAnimations().map((one) => one.finished))")
        file.write_bytes(base64.b64decode(self.call("Page.captureScreenshot")["data"]))
