"""Tests that each question of the book has an answer, and that students do not get the key."""

import re
import unittest
from pathlib import Path

from teaching.handout import tree
from tinykv.course import OPEN, Course
from tinykv.workspace import here

BOOK = here().root / "docs/book"
KEY = here().root / "teaching/answer-key"

# A numbered item has its first line, and the indented ones after it.
ITEM = re.compile(r"^\d+\. (.*(?:\n +\S.*)*)", re.MULTILINE)
FOLDED = re.compile(r"<summary>Answers</summary>(.*?)</details>", re.DOTALL)
CODE_BLOCK = re.compile(r"^ *```.*?^ *```", re.MULTILINE | re.DOTALL)
ASKING = re.compile(r"Questions|Predict|Check yourself")
ANSWER = re.compile(r"\*\*(?P<quote>.+?)\.?\*\* \S")


def sections(page: Path) -> list[tuple[str, str]]:
    """Returns the title and the text of each section."""
    text = CODE_BLOCK.sub("", page.read_text(encoding="utf-8"))
    pieces = re.split(r"^##+ (.*)$", text, flags=re.MULTILINE)
    return list(zip(pieces[1::2], pieces[2::2], strict=True))


def items(text: str) -> list[str]:
    """Returns the items of the numbered lists, each as one line."""
    return [" ".join(item.split()) for item in ITEM.findall(text)]


def open_questions(page: Path) -> list[str]:
    """Returns the questions that a chapter does not answer itself."""
    asking = [text for title, text in sections(page) if ASKING.match(title)]
    return [item for text in asking if not FOLDED.search(text) for item in items(text)]


def answers() -> dict[Path, list[str]]:
    """Returns the answers of the key by chapter. The title of a section links to its chapter."""
    found = [section for page in sorted(KEY.glob("*.md")) for section in sections(page)]
    return {(KEY / title.split("](")[1][:-1]).resolve(): items(text) for title, text in found}


class AnswersTest(unittest.TestCase):
    def test_the_key_answers_each_open_question_and_quotes_it(self) -> None:
        key = answers()
        self.assertTrue(key)
        for page in sorted({*BOOK.rglob("*.md"), *key}):
            with self.subTest(str(page.relative_to(BOOK))):
                questions, answered = open_questions(page), key.get(page, [])
                self.assertEqual(len(answered), len(questions), "answers in teaching/answer-key/")
                for question, answer in zip(questions, answered, strict=True):
                    match = ANSWER.match(answer)
                    assert match, f"begin with words of the question, in bold: {answer}"
                    self.assertIn(match["quote"].lower(), question.lower())

    def test_folded_answers_are_as_many_as_their_questions(self) -> None:
        for page in BOOK.rglob("*.md"):
            for title, text in sections(page):
                if folded := FOLDED.search(text):
                    with self.subTest(page=str(page.relative_to(BOOK)), section=title):
                        self.assertEqual(len(items(folded[1])), len(items(text[: folded.start()])))

    def test_each_bug_to_find_has_code_a_symptom_and_a_folded_answer(self) -> None:
        texts = [page.read_text(encoding="utf-8") for page in sorted(BOOK.rglob("*.md"))]
        asking = re.findall(r"(?ms)^## Find the bug$(.*?)^## ", "".join(texts))
        bugs = [bug for text in asking for bug in text.split("\n### ")[1:]]
        self.assertTrue(bugs)
        for bug in bugs:
            self.assertRegex(bug, r"(?s)```cpp.*\*\*Symptom\.\*\*.*<summary>Answer</summary>")


class HandoutTest(unittest.TestCase):
    def test_no_hand_out_has_the_key_or_a_copy_of_an_answer(self) -> None:
        reference = tree.read_reference(here())
        beginnings = [answer[:80] for chapter in answers().values() for answer in chapter]
        # All other hand-outs are parts of these. Solved parts add only code.
        for course in (Course(tracks=("engine",)), Course(level=OPEN, tracks=("engine",))):
            with self.subTest(course.level):
                files = tree.whole_tree(reference, "", course)
                keys = [name for name in files if name.startswith("teaching/answer-key")]
                self.assertEqual(keys, [])
                pages = [file.text or "" for name, file in files.items() if name.endswith(".md")]
                text = " ".join(" ".join(pages).split())
                self.assertIn("Predict before coding", text)
                self.assertEqual([words for words in beginnings if words in text], [])
