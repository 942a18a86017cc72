"""Uses the playground in Chromium as a reader does, with a real mouse and real keys."""

import contextlib
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ..browser import chromium, new_page

lazy from playwright.sync_api import Page


@contextlib.contextmanager
def reading() -> Iterator[Reader]:
    """Provides a browser with an empty profile."""
    errors: list[str] = []
    with tempfile.TemporaryDirectory(prefix="tinykv-test-") as folder, chromium() as browser:
        yield Reader(new_page(browser, errors, 1280, 760), errors, Path(folder))


class Reader:
    """One tab. Each action returns when the playground has answered it."""

    def __init__(self, page: Page, errors: list[str], folder: Path) -> None:
        self._page = page
        self._errors = errors
        self._folder = folder

    def take_errors(self) -> list[str]:
        """Returns the exceptions and the messages of the console since the last call."""
        errors, self._errors[:] = self._errors[:], []
        return errors

    def _settle(self) -> None:
        self._page.wait_for_selector("body[aria-busy=false]", state="attached")

    def value(self, expression: str) -> Any:
        """Returns the value of JavaScript, or of its promise."""
        return self._page.evaluate(expression)

    def resize(self, width: int, height: int) -> None:
        """Sets the size of the window."""
        self._page.set_viewport_size({"width": width, "height": height})

    def prefer(self, motion: str = "no-preference", colours: str = "light") -> None:
        """Sets the preferences of the reader's system."""
        self._page.emulate_media(reduced_motion=motion, color_scheme=colours)

    def wait_for(self, condition: str) -> None:
        """Waits until an expression of JavaScript is true."""
        self._page.wait_for_function(f"() => {condition}", polling=20)

    def visit(self, address: str) -> None:
        """Opens the playground without earlier moves."""
        self._page.goto(address)
        self._settle()
        self.value("""for (const storage of [sessionStorage, localStorage])
          for (const key of Object.keys(storage))
            if (/^moves /.test(key)) storage.removeItem(key)""")
        self.reload()

    def reload(self) -> None:
        """Loads the page again."""
        self._page.reload()
        self._settle()

    def texts(self, selector: str) -> list[str]:
        """Returns the texts of all elements that match."""
        return self._page.locator(selector).all_text_contents()

    @property
    def status(self) -> str:
        """The text of the status line."""
        return self.texts("#status")[0]

    def click(self, selector: str, held_until: str = "true") -> None:
        """Clicks on the middle of the first element that matches. Releases it after a condition."""
        # A running group replaces its elements all the time, so click on a place.
        script = """(selector) => {
          const element = document.querySelector(selector);
          element.scrollIntoView({block: "center"});
          const {x, y, width, height} = element.getBoundingClientRect();
          return [x + width / 2, y + height / 2];
        }"""
        self._page.mouse.move(*self._page.evaluate(script, selector))
        self._page.mouse.down()
        self.wait_for(held_until)
        self._page.mouse.up()
        self._settle()

    def use(self, *labels: str) -> None:
        """Clicks on the buttons with these labels, such as "Timeout 1"."""
        for label in labels:
            self.click(f'[aria-label="{label}"]')

    def press(self, *keys: str) -> None:
        """Presses keys."""
        for key in keys:
            self._page.keyboard.press(key)
            self._settle()

    def type(self, line: str) -> None:
        """Types a command."""
        self.click("#command")
        self._page.keyboard.insert_text(line)
        self.press("Enter")

    def open(self, file: Path) -> None:
        """Opens a file, as the dialog of the button Open does."""
        self._page.set_input_files("#file", file)
        self._settle()

    def save(self) -> Path:
        """Saves the session, and returns the file."""
        with self._page.expect_download() as download:
            self.click("#save")
        file = self._folder / download.value.suggested_filename
        download.value.save_as(file)
        return file
