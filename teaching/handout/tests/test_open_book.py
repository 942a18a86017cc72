"""Compares the book's pages for the open level and the track with the generated hand-out."""

import re
from collections.abc import Collection, Mapping
from functools import cache

from teaching.handout import open_classes, tree
from tests.tools.helpers import ScratchTest
from tinykv import cpp_text
from tinykv.course import FILE, OPEN, Course
from tinykv.grade import points
from tinykv.workspace import EDITABLE, HANDOUT, here

BOOK = "docs/book/"
STAGES = "234"
COURSE = Course(OPEN, tracks=("engine",), own_engine=True)  # The book recommends --own-engine.
MISSING = "Names that you do not have"
NOT_OF_SERVERS = ("benchmarks/", "clients/", "graders/", "teaching/", "tests/", "tools/")

CODE = re.compile(r"`([^`\n]+)`")
BLOCK = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
PATH = re.compile(r"[\w/.-]+\.(?:h|cc|md|txt|proto)")
# Matches functions, types and members, but not a key of an example, such as `fig`.
NAME = re.compile(r"(?P<name>(?=[\w:]*[A-Z_]|[\w:]+\()[A-Za-z][\w:]*)(?:\(.*\))?")
EXERCISE = re.compile(r"[1-4][A-F]-[a-z-]+")


class Contents:
    """The files of a tree, and the words of its code without comments, tests and graders."""

    def __init__(self, texts: Mapping[str, str]) -> None:
        self.texts = texts
        sources = [name for name in texts if name.endswith((".h", ".cc", ".proto"))]
        own = [name for name in sources if not name.startswith(NOT_OF_SERVERS)]
        code = "\n".join(texts[name] for name in own if "_test" not in name)
        distinct = set(re.sub(r"//.*", "", code).split())
        self.words = set(re.findall(r"\w+", " ".join(distinct)))

    def has(self, name: str) -> bool:
        if PATH.fullmatch(name):
            return bool(ending_with(name, self.texts))
        return self.words.issuperset(name.split("::"))


def ending_with(path: str, files: Collection[str]) -> list[str]:
    end = f"/{path}"
    return [file for file in files if file == path or file.endswith(end)]


@cache
def trees() -> tuple[Contents, Contents]:
    """Returns the reference and the hand-out."""
    reference = tree.read_reference(here())
    handout = tree.whole_tree(reference, "", COURSE)
    return Contents(tree.texts_of(reference)), Contents(tree.texts_of(handout))


@cache
def files_of_exercises() -> dict[str, set[str]]:
    """Returns the files of each exercise and each hole of the hand-out."""
    texts = trees()[1].texts
    found: dict[str, set[str]] = {}
    for file in texts[EDITABLE].split():
        for match in tree.TASK.finditer(texts[file]):
            found.setdefault(match["task"] or match["call"], set()).add(file)
    return found


def names_in(text: str) -> set[str]:
    """Returns the files and the names of C++ that a page has in backticks."""
    codes = CODE.findall(BLOCK.sub("", text))
    paths = {code for code in codes if PATH.fullmatch(code)}
    return paths | {match["name"] for code in codes if (match := NAME.fullmatch(code))}


def rows_of(page: str, heading: str) -> list[list[str]]:
    """Returns the cells of the first table below a heading, without its titles."""
    table = re.search(r"(?:^\|.*\n)+", page.split(f"\n## {heading}\n")[1], re.MULTILINE)
    assert table is not None
    return [line.split("|")[1:-1] for line in table[0].splitlines()[2:]]


class OpenBookTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.reference, self.handout = trees()
        self.editable = self.handout.texts[EDITABLE].split()
        classes = open_classes.load(self.reference.texts[open_classes.MANIFEST])
        self.designs = {one.id for one in classes}
        self.files = files_of_exercises()

    def page(self, name: str) -> str:
        return self.handout.texts[BOOK + name]

    def pages(self, folder: str) -> list[str]:
        names = [name for name in self.handout.texts if name.startswith(BOOK + folder)]
        return [name.removeprefix(BOOK) for name in names if name.endswith(".md")]

    def test_each_stage_lists_exactly_the_exercises_and_their_files(self) -> None:
        for stage in STAGES:
            found = {}
            for ids, kind, files, _ in rows_of(self.page(f"stage{stage}/open.md"), "Your files"):
                paths = [ending_with(path, self.editable) for path in CODE.findall(files)]
                self.assertEqual({len(matches) for matches in paths}, {1}, files)
                for id_ in CODE.findall(ids):
                    found[id_] = {matches[0] for matches in paths}
                    self.assertEqual(kind.strip(), "design" if id_ in self.designs else "hole", id_)
            self.assertEqual(found, {id_: on for id_, on in self.files.items() if id_[0] == stage})

    def test_the_overview_lists_exactly_the_designs(self) -> None:
        rows = rows_of(self.page("open.md"), "The exercises")
        self.assertEqual({id_ for row in rows for id_ in CODE.findall(row[0])}, self.designs)

    def test_the_pages_of_the_level_name_only_what_the_handout_has(self) -> None:
        for name in ("stage4/latches.md", *(f"stage{stage}/open.md" for stage in STAGES)):
            text = self.page(name)
            for row in rows_of(text, MISSING) if MISSING in text else ():
                text = text.replace(f"|{row[0]}|", "|")
            with self.subTest(page=name):
                self.assertEqual([one for one in names_in(text) if not self.handout.has(one)], [])
                self.assertEqual(set(EXERCISE.findall(text)) - self.files.keys(), set())

    def test_each_name_of_a_chapter_that_the_handout_lacks_is_explained(self) -> None:
        for stage in STAGES:
            rows = rows_of(self.page(f"stage{stage}/open.md"), MISSING)
            listed = {name for row in rows for name in names_in(row[0])}
            for page in self.pages(f"stage{stage}/"):
                ours = filter(self.reference.has, names_in(self.page(page)))
                lacking = [name for name in ours if not self.handout.has(name)]
                self.assertEqual([one for one in lacking if not ending_with(one, listed)], [], page)
            files = [file for id_, on in self.files.items() if id_[0] == stage for file in on]
            code = cpp_text.code_of("".join(self.handout.texts[file] for file in files))
            for name in listed:
                self.assertTrue(self.reference.has(name), name)
                self.assertFalse(PATH.fullmatch(name) and self.handout.has(name), name)
                self.assertIsNone(re.search(rf"\b{name}\b", code), name)

    def test_the_track_names_only_what_a_tree_without_its_solution_has(self) -> None:
        self.assertIn("--track engine --own-engine\n```", self.page("engine/index.md"))
        for page in self.pages("engine/"):
            names = names_in(self.page(page)) - {"ZSTD_compress"}
            self.assertEqual({name for name in names if not self.handout.has(name)}, set(), page)

    def test_the_next_task_leads_to_the_page_of_the_level(self) -> None:
        for page in self.pages("stage"):
            self.file(BOOK + page, self.page(page))
        self.file(HANDOUT)
        self.file(FILE, COURSE.text())

        def chapter(hole: str) -> str:
            task = points.Task("task", hole[:2].lower(), "", 1, (hole,), 1)
            return (points.chapter_of(self.workspace, task, hole) or "").removeprefix(BOOK)

        for id_ in (id_ for id_ in self.files if id_[0] in STAGES):
            is_of_level = chapter(id_) in (f"stage{id_[0]}/open.md", "stage4/latches.md")
            self.assertEqual(is_of_level, id_ in self.designs, id_)
        self.file(FILE, Course().text())
        self.assertEqual(chapter("2A-progress"), "stage2/replication.md")

    def test_the_limits_of_the_costs_are_those_of_the_grader(self) -> None:
        grader = self.handout.texts["graders/track-engine/compaction_tasks.cc"]
        limits = re.findall(r'CostTask\("([\w-]+)", [\w:]+, \{(.*?)\}', grader)
        self.assertGreater(len(limits), 0)
        for task, numbers in limits:
            row = f"| `{task}` | {numbers.replace(',', ' |')} |"
            self.assertIn(row, self.page("engine/compaction.md"))
