"""Tests that any usual way of packing gives the same solution, or a message with the cause."""

import random
import tarfile
import tempfile
from pathlib import Path
from unittest import mock

from tinykv import ignored
from tinykv.classroom import archives, autograde
from tinykv.console import Failure
from tinykv.files import walked
from tinykv.workspace import Workspace

from .stand_in import (
    EARLY,
    HALF,
    LATER,
    RAW,
    RIGHT,
    STORAGE,
    CourseTest,
    loose,
    packed,
    release_next_part,
    run_command,
    source,
    within,
    write,
)

TREE = {**RIGHT, "HANDOUT": "made from 1\n"}
OWN = "stage1-standalone/own/helper.h"


class PackingTest(CourseTest):
    def solution(self, student):
        """Returns the files that count, and the notes. Bytes are an archive."""
        scratch = Path(tempfile.mkdtemp(dir=self.root))
        if isinstance(student, bytes):
            student = write(scratch, {"upload.zip": student}) / "upload.zip"
        found = autograde.solution_of(Workspace(self.release), student, scratch)
        return {name: (found.files / name).read_text() for name in walked(found.files)}, found.notes

    def test_each_packing_gives_the_same_solution_without_notes(self):
        finder = {f"__MACOSX/t/{STORAGE}": "\0", "t/stage1-standalone/._raw_handlers.cc": "\0"}
        forms = {
            **{form: packed(within("./t", TREE), form) for form in ("tar", "gz", "bz2", "xz")},
            "deep": packed(within("home/zoë/a b/c/d/e", TREE)),
            "named build": packed(within("build", TREE)),
            "hidden": packed(within(".work", TREE)),
            "with a build": packed({**TREE, **within("build/kit", {**TREE, RAW: "old"})}),
            "macOS": packed({**within("t", TREE), **finder, "t/.DS_Store": ""}),
            "Windows": packed({f"t/{n}".replace("/", "\\"): t for n, t in TREE.items()}),
            "nested": packed({"a/b.tar-1.gz": packed({"c.zip": packed(TREE)}, "gz"), "x.pdf": ""}),
            "twice": packed({**within("a", TREE), "a.zip": packed(TREE), **within("b", TREE)}),
            "loose": packed(loose(RIGHT)),
            "renamed folder": packed(within("src", loose(RIGHT))),
            "spread": packed({f"a/{STORAGE}": RIGHT[STORAGE], f"b/{RAW}": RIGHT[RAW]}),
            "numbered": packed({n.replace(".cc", " (1).cc"): t for n, t in loose(RIGHT).items()}),
            "folder": write(self.root / "a", loose(RIGHT)),
            "archive in a folder": write(self.root / "b", {"work.TGZ": packed(TREE, "gz")}),
        }
        for name, student in forms.items():
            with self.subTest(name):
                self.assertEqual(self.solution(student), (RIGHT, []))

    def test_own_files_follow_their_folder_and_given_files_replace_nothing(self):
        write(self.release, {"stage1-standalone/own/README.md": ""})
        given = {"lsm/raft_log.cc": "// GIVEN: restored by the grader\n"}
        files = {**loose(RIGHT), "own/helper.h": "int h;\n", "stray.h": "", **given}
        found, notes = self.solution(packed(files))
        self.assertEqual(found, {**RIGHT, OWN: "int h;\n"})
        self.assertEqual([note.partition(":")[0] for note in notes], ["stray.h"])

    def test_a_message_names_the_cause(self):
        deep = packed(TREE)
        for _ in range(6):
            deep = packed({"a.zip": deep})
        other = {**TREE, RAW: source("1-raw", "return 3;")}
        for student, message in (
            (b"", "it is empty"),
            (b"Rar!\x1a\x07\x00", "neither a zip nor a tar file"),
            (packed({"work.7z": b"7z\xbc\xaf"}), "work.7z: the archive cannot be read"),
            (packed(TREE, "gz")[:-30], "the tar file cannot be read"),
            (packed({"essay.pdf": ""}), f"none of the files that students edit, such as {RAW}"),
            (packed({**within("a", TREE), **within("b", other)}), "several trees: a, b"),
            (packed({"a/raw_handlers.cc": "1", "b/raw_handlers.cc": "2"}), "several versions"),
            (packed({**TREE, "../x": ""}, "gz"), "leads out of the submission"),
            (packed({"in.zip": packed({"/etc/x": ""})}), "leads out of the submission"),
            (packed({"C:\\x": ""}), "leads out of the submission"),
            (packed({**TREE, "a/" * 200 + "x": ""}), "too long"),
            (deep, "nested more than"),
        ):
            with self.subTest(message), self.assertRaisesRegex(Failure, message):
                self.solution(student)

    def test_large_archives_are_refused(self):
        large = {**TREE, **{f"{number}.bin": bytes(5000) for number in range(5)}}
        for limit, value, message in (
            ("UNPACKED_BYTES_MAX", 20_000, "unpacks to more than"),
            ("ENTRIES_MAX", 5, "unpacks to more than"),
            ("TREE_BYTES_MAX", 20_000, "it has more than"),
            ("INNER_BYTES_MAX", 100, "has more than"),
        ):
            for form in ("zip", "gz"):
                with self.subTest(limit), mock.patch.object(archives, limit, value):
                    student = packed({"in.zip": packed(large, form)})
                    self.assertRaisesRegex(Failure, message, self.solution, student)

    def test_a_damaged_archive_is_a_failure_and_no_crash(self):
        numbers, failures = random.Random(1), 0
        for form in ("zip", "tar", "gz", "xz") * 100:
            content = bytearray(packed(TREE, form))
            content[numbers.randrange(min(len(content), 1500))] = numbers.randrange(256)
            try:
                archives.Files().add_path(write(self.root, {"a.zip": bytes(content)}) / "a.zip")
            except Failure:
                failures += 1
        self.assertGreater(failures, 100)

    def test_links_are_named_and_never_followed(self):
        secret = self.file("secret", RIGHT[RAW])
        folder = write(self.root / "linked", HALF)
        (folder / RAW).symlink_to(secret)
        with tarfile.open(self.root / "linked.tar", "w") as archive:
            archive.add(folder, "t")
        for student in (folder, self.root / "linked.tar"):
            found, notes = self.solution(student)
            self.assertEqual(found, HALF)
            self.assertIn("raw_handlers.cc: ignored, since it is a link", notes[0])

    def test_a_tree_that_is_not_updated_gets_one_note_and_a_pin_none(self):
        workflow = ".github/workflows/classroom.yml"
        write(self.release, {workflow: 'env:\n  RELEASE_COMMIT: "0"\n'})
        student = self.tree("ann", {**RIGHT, workflow: 'env:\n  RELEASE_COMMIT: "1"\n'})
        self.assertEqual(self.solution(student)[1], [])
        (student / LATER).unlink()
        release_next_part(self.release)
        found = autograde.solution_of(Workspace(self.release), student, self.root / "s", ["1"])
        self.assertEqual(len(found.notes), 1)
        self.assertIn("another version of the hand-out", found.notes[0])

    def test_downloads_of_moodle_and_canvas_have_a_row_for_each_student(self):
        moodle = {
            "Zoë Ørn_4711_assignsubmission_file_/tinykv.zip": packed(TREE),
            "Zoë Ørn_4711_assignsubmission_onlinetext_/onlinetext.html": "",
            **{f"Bo_12_assignsubmission_file_{name}": t for name, t in loose(RIGHT).items()},
            "Cy_13_assignsubmission_file/standalone_storage.cc": HALF[STORAGE],
        }
        write(self.root / "moodle", moodle)
        self.assertEqual(self.points(source="moodle"), {"Bo": "100", "Cy": "60", "Zoë Ørn": "100"})
        found = [(row["Identifier"], row["Grade"]) for row in self.table("moodle.csv")]
        self.assertEqual(found[2], ("Participant 4711", "100"))
        canvas = {
            "ørnzoë_31_900_work.tar.gz": packed(TREE, "gz"),
            "ørnzoë_31_901_essay.pdf": "",
            "libo_LATE_32_902_raw_handlers-1.cc": RIGHT[RAW],
            "libo_LATE_32_903_standalone_storage.cc": RIGHT[STORAGE],
            "wucy_33_904_standalone_storage.cc": HALF[STORAGE],
            "didi_34_text.html": "",
        }
        write(self.root / "canvas", canvas)
        self.out = self.root / "out-2"
        rows = self.run_class(source="canvas")
        self.assertEqual([row["points"] for row in rows.values()], ["", "100", "60", "100"])
        self.assertIn("Canvas marks it as late", rows["libo"]["notes"])
        self.assertEqual([row["ID"] for row in self.table("canvas.csv")], ["", "32", "33", "31"])
        self.assertEqual({row["SIS User ID"] for row in self.table("canvas.csv")}, {""})

    def test_names_that_only_look_like_those_of_canvas_are_different_students(self):
        write(self.root / "class", {f"cs_101_{n}_lab.zip": packed(TREE) for n in (7, 8)})
        self.assertEqual(list(self.points(source="class")), ["cs_101_7_lab", "cs_101_8_lab"])
        write(self.root / "dated", {f"{name}_2027_03_lab.zip": packed(TREE) for name in "ab"})
        self.assertEqual(list(self.points(source="dated")), ["a_2027_03_lab", "b_2027_03_lab"])

    def submit(self, root):
        status, said = run_command(Workspace(root), "submit")
        self.assertEqual(status, 0)
        return said

    def test_submit_packs_what_the_tree_would_give_and_names_the_rest(self):
        digests = ignored.digests_text({"lsm/given.h": (self.release / "lsm/given.h").read_bytes()})
        write(self.release, {"stage1-standalone/own/README.md": "", ignored.DIGESTS: digests})
        root = self.repository("ann", ({"lsm/given.h": "int Changed();\n"}, EARLY))
        write(root, {STORAGE: HALF[STORAGE].encode("utf-16"), OWN: "int h;\r\n", "lsm/new.h": ""})
        said = self.submit(root)
        self.assertRegex(said, r"(?s)lsm/given.h is not one.*lsm/new.h is not one.*such as 1-raw")
        expected = {**HALF, OWN: "int h;\n"}
        self.assertEqual(self.solution(root / "build/submission.zip"), (expected, []))
        self.assertEqual(self.solution(root)[0], expected)
        release_next_part(root)
        write(root, {"graders/handout-files.txt": f"{LATER}\n{RAW}\n"})
        self.assertIn("open: 2, such as 1-raw", self.submit(root))
        (root / RAW).unlink()
        self.assertRaisesRegex(Failure, f"{RAW} is missing", self.submit, root)
