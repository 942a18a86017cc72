"""Tests that more time never costs points."""

import hashlib
import json
import random
import shutil
from datetime import UTC, datetime
from pathlib import Path
from unittest import mock

from teaching.grade_class import collection
from tinykv.classroom import autograde
from tinykv.console import Failure

from .stand_in import (
    DAY_1,
    DAY_2,
    DUE,
    HALF,
    IN_TIME,
    RAW,
    RIGHT,
    STORAGE,
    CourseTest,
    packed,
    source,
    write,
)

EXTENDED = "name,url,deadline"
BROKEN = {RAW: source("1-raw", "#error")}
WORKS = ({}, HALF, {RAW: RIGHT[RAW]}, RIGHT, {STORAGE: source("1-storage", "#error")})

HOUR = 3600
START = int(datetime(2025, 3, 27, tzinfo=UTC).timestamp())  # Berlin's clocks change on 30 March.
SEEDS, PAIRS, RUNS = 3, 10, 4


class Line:
    """A history without git. Its commits are pairs of a time and an index into WORKS."""

    def __init__(self, commits):
        if not commits:
            raise Failure("it has vanished")
        self._commits = {f"{time}-{work}": time for time, work in commits}
        self.head = list(self._commits)[-1]
        self.time_of, self.has = self._commits.get, self._commits.__contains__

    def follows(self, commit, earlier):
        return self.has(commit) and self.has(earlier) and commit >= earlier

    def tips(self, deadline):
        return [commit for commit, time in self._commits.items() if time <= deadline][-1:]

    def files(self, commit):
        return WORKS[int(commit[-1])]

    def false_date(self, *_):
        return []

    def notes(self, *_):
        return []


def solution_of(_release, files, scratch, _parts):
    (scratch / "files").mkdir()
    digest = hashlib.sha256(repr(files).encode()).hexdigest()
    return autograde.Solution(write(scratch / "files", files), digest, [])


def some_time(rng):
    moment = datetime.fromtimestamp(START + rng.randrange(12) * 12 * HOUR, UTC)
    return f"{moment:%Y-%m-%d %H:%M}{rng.choice([' Europe/Berlin', '+01:00', '+00:00'])}"


class PropertyTest(CourseTest):
    def test_a_student_with_an_extension_never_has_less_than_a_twin_without(self):
        self.pushed = {}
        clone = self.enterContext(mock.patch.object(collection, "History"))
        clone.side_effect = lambda url, _: Line(self.pushed[int(Path(url).name)])
        self.enterContext(mock.patch.object(autograde, "solution_of", solution_of))
        gains = 0
        for seed in range(SEEDS):
            self.out = self.root / f"out-{seed}"
            for marks in self.term(random.Random(seed)):
                for pair in range(PAIRS):
                    more, less = (float(marks[f"{kind}{pair}"] or 0) for kind in "ab")
                    self.assertGreaterEqual(more, less, f"seed {seed}, pair {pair}\n{self.said}")
                    gains += more > less
        self.assertGreater(gains, 0)

    def term(self, rng):
        """Yields the marks of several runs, between which students push and the rules change."""
        times = [sorted(rng.sample(range(-12, 200), 7)) for _ in range(PAIRS)]
        work = [[(START + at * HOUR, rng.randrange(len(WORKS))) for at in one] for one in times]
        extensions, deadline = [""] * PAIRS, some_time(rng)
        for now in sorted(START + rng.randrange(240) * HOUR + 1 for _ in range(RUNS)):
            deadline = rng.choice([deadline] * 4 + [some_time(rng)] * 4 + ["none"])
            extensions = [rng.choice([old, old, some_time(rng)]) for old in extensions]
            lines = []
            for pair, commits in enumerate(work):
                is_there = rng.random() < 0.9
                self.pushed[pair] = [one for one in commits if one[0] <= now and is_there]
                lines += [f"a{pair},./a/{pair},{extensions[pair]}", f"b{pair},./b/{pair},"]
            self.roster(*lines, titles=EXTENDED)
            late = ["--late-days", rng.randrange(4), "--late-penalty", rng.choice([0, 10, 45])]
            with mock.patch("time.time", return_value=now):
                yield self.points("--deadline", deadline, *late)


class ExtensionTest(CourseTest):
    def test_the_later_deadline_of_the_class_counts(self):
        self.repository("ann", (RIGHT, DAY_2))
        self.roster("ann,./ann,2025-03-02", titles=EXTENDED)
        self.assertEqual(self.points(*DUE), {"ann": "0"})
        row = self.run_class("--deadline", "2025-03-05 12:00+01:00")["ann"]
        self.assertEqual((row["points"], row["deadline"][:10]), ("100", "2025-03-05"))
        self.assertIn("the extension of ann is ignored", self.said)

    def test_work_that_was_broken_in_the_added_time_keeps_its_points(self):
        for name in ("ann", "bob"):
            self.repository(name, (RIGHT, IN_TIME), (BROKEN, DAY_1))
        self.roster("ann,./ann,2025-03-02", "bob,./bob,", titles=EXTENDED)
        self.assertEqual(self.points(*DUE), {"ann": "100", "bob": "100"})
        self.assertEqual(self.points("--deadline", "2025-03-05"), {"ann": "100", "bob": "100"})

    def test_a_stricter_release_does_not_grade_the_same_work_again(self):
        self.repository("ann", (RIGHT, IN_TIME))
        self.roster("ann,./ann,2999-01-01", titles=EXTENDED)
        self.run_class(*DUE)
        grader = self.release / "tools/main.py"
        grader.write_text(grader.read_text().replace('"passed"', '"wrong"'))
        self.assertEqual(self.points(), {"ann": "100"})

    def test_the_better_upload_counts_and_none_after_the_extension(self):
        self.roster("ann,./ann.zip,", titles=EXTENDED)
        write(self.root, {"ann.zip": packed(HALF)})
        self.run_class(*DUE)
        self.roster("ann,./ann.zip,2025-03-04", titles=EXTENDED)
        write(self.root, {"ann.zip": packed(BROKEN)})
        self.assertIn("another upload was graded too", self.run_class()["ann"]["notes"])
        self.assertNotIn("With --collect", self.said)
        write(self.root, {"ann.zip": packed(RIGHT)})
        self.assertEqual(self.points(), {"ann": "60"})
        file = self.out / "results/ledger/students.json"
        saved = json.loads(file.read_text())  # Version 1.0.0 kept only the extension's upload.
        kept = saved["students"]["ann"]["collections"]
        del kept[min(kept)]
        file.write_text(json.dumps(saved))
        self.assertEqual(self.points(), {"ann": "0"})

    def test_collect_drops_the_work_of_an_earlier_deadline(self):
        ann = self.repository("ann", (RIGHT, IN_TIME))
        self.roster("ann")
        self.run_class(*DUE)
        shutil.rmtree(ann)
        self.repository("ann", (HALF, IN_TIME))
        self.assertEqual(self.points("--deadline", "2025-03-05"), {"ann": "100"})
        self.assertEqual(self.points("--collect", "ann"), {"ann": "60"})

    def test_an_extension_covers_the_kept_work_of_a_deleted_repository(self):
        ann = self.repository("ann", (HALF, IN_TIME), (RIGHT, DAY_1))
        self.roster("ann,./ann,", titles=EXTENDED)
        self.assertEqual(self.points(*DUE, "--late-days", 2, "--late-penalty", 10), {"ann": "90"})
        shutil.rmtree(ann)
        for extension, points in (("2025-03-02 08:00", "90"), ("2025-03-02 10:00", "100")):
            self.roster(f"ann,./ann,{extension}", titles=EXTENDED)
            self.assertEqual(self.points(), {"ann": points})

    def test_an_extension_withdraws_the_flag_for_a_date_within_it(self):
        self.repository("ann", (HALF, DAY_1), (RIGHT, IN_TIME), (BROKEN, DAY_2))
        flags = {"": True, "2025-03-02 08:00": True, "2025-03-04": False}
        for extension, is_flagged in flags.items():
            self.roster(f"ann,./ann,{extension}", titles=EXTENDED)
            row = self.run_class(*DUE)["ann"]
            self.assertEqual((row["points"], "dated" in row["notes"]), ("100", is_flagged))
