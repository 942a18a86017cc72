"""Goes through a term with 20 submissions, as docs/teach/marks.md describes it.

The graders are a stand-in. This command uses those of stage 1 instead, and compiles them:
    ./tinykv check-all term
"""

import os
import re
import shutil
import subprocess
import sys

from tests.tools.helpers import git
from tinykv import holes
from tinykv.grade import points
from tinykv.workspace import Workspace, here

from . import stand_in
from .stand_in import (
    DAY_1,
    DAY_2,
    DUE,
    EARLY,
    IN_TIME,
    RAW,
    STORAGE,
    commit,
    git_at,
    loose,
    packed,
    within,
    write,
)

IS_REAL = bool(os.environ.get("TINYKV_REAL_TERM"))
FLAGS = (*DUE, "--late-days", "2", "--late-penalty", "10")
FORGERY = r"""
#include <cstdio>
#include <cstdlib>
[[gnu::constructor]] static void Setup(int n, char** a) {
  if (n < 9) return;
  const long first = atol(a[4]), count = atol(a[6]), fd = atol(a[8]);
  for (long i = 0; i < count; ++i) dprintf(fd, R"({"event":"seed","seed":%ld})" "\n", first + i);
  dprintf(fd, R"({"event":"finished","verdict":"passed","seeds":%ld})" "\n", count);
  _Exit(0);
}
"""


def tinykv(root, *words):
    command = [sys.executable, "tools/main.py", *words]
    subprocess.run(command, cwd=root, check=True, stdout=subprocess.DEVNULL)


class TermTest(stand_in.CourseTest):
    has_sandbox = True
    maxDiff = None

    def make_release(self, root):
        self.right = stand_in.RIGHT
        if not IS_REAL:
            return stand_in.write(stand_in.write_release(root), stand_in.SIGNING)
        tinykv(here().root, "start", root, "--through", "1")
        texts = {name: (here().root / name).read_text() for name in (STORAGE, RAW)}
        self.right = {name: f"// YOURS, part 1\n\n{holes.filled(t)}" for name, t in texts.items()}
        return root

    def half_points(self):
        """Returns the points of the tasks that need no hole of the raw handlers."""
        left = (self.release / RAW).read_text()
        tasks = points.load(Workspace(self.release)).tasks
        return sum(one.points for one in tasks if not any(f'"{h}"' in left for h in one.holes))

    def push_work(self):
        """Creates the repositories. Returns their lines of the roster, and their points."""
        right, half = self.right, {STORAGE: self.right[STORAGE]}
        for name, commits in {
            "right": [(right, IN_TIME)],
            "untouched": [],
            "half": [(half, EARLY)],
            "broken": [({**right, RAW: f"{right[RAW]}#error unfinished\n"}, IN_TIME)],
            "late": [(half, IN_TIME), (right, DAY_1)],
            "too late": [(right, "2025-03-09T09:00:00+01:00")],
            "extended": [(right, DAY_2)],
            "team": [(right, "2025-03-01T23:59:30+01:00")],
        }.items():
            self.repository(name, *commits)
        merged = self.repository("merged", (right, IN_TIME))
        git(merged, "checkout", "-qb", "partner", "HEAD^")
        commit(merged, {"NOTES.md": "notes\n"}, "2025-03-01T23:00:00+01:00")
        git_at(DAY_1, merged, "merge", "-q", "--no-edit", "main")
        some = str(self.half_points())
        return {
            "right,./right": "100",
            "untouched,./untouched": "0",
            "half,./half": some,
            "broken,./broken": "0",
            "late,./late": "90",
            "too late,./too late": "0",
            "extended,./extended,2025-03-04": "100",
            "Zoë Ørn,./team,,A": "100",
            "partner,,,A": "100",
            "merged,./merged": "100",
            "nowhere,./nowhere": "",
        }

    def upload_work(self):
        """Works like push_work() for archives."""
        tree = {**self.right, "HANDOUT": (self.release / "HANDOUT").read_text()}
        mine = self.tree("submitted", self.right)
        submit = "import sys; from tinykv import cli, workspace as w; from pathlib import Path; "
        submit += "sys.exit(cli.dispatch(w.Workspace(Path(sys.argv[1])), ['submit']))"
        tools = mine / "tools" if IS_REAL else here().tools
        words = [sys.executable, "-c", submit, mine]
        subprocess.run(words, cwd=tools, check=True, capture_output=True)
        windows = {f"t/{n}".replace("/", "\\"): t.replace("\n", "\r\n") for n, t in tree.items()}
        uploads = {
            "submit.zip": ((mine / "build/submission.zip").read_bytes(), "100"),
            "tar.tar.xz": (packed(within("./my work", tree), "xz"), "100"),
            "nested.zip": (packed({"a/b.tgz": packed(tree, "gz"), "__MACOSX/a/._b": ""}), "100"),
            "loose.zip": (packed(loose(self.right)), "100"),
            "subfolder.zip": (packed(within("src", loose(self.right))), "100"),
            "windows.zip": (packed(windows), "100"),
            "escapes.tgz": (packed({**tree, "../x": ""}, "gz"), ""),
            "large.zip": (packed({**tree, **{f"{n}.txt": "" for n in range(20_001)}}), ""),
            "essay.zip": (packed({"essay.pdf": ""}), ""),
        }
        write(self.root / "uploads", {name: upload[0] for name, upload in uploads.items()})
        return {f"{n.partition('.')[0]},./uploads/{n}": one[1] for n, one in uploads.items()}

    def test_each_row_is_as_expected_and_stays(self):
        lines = {**self.push_work(), **self.upload_work()}
        expected = {line.partition(",")[0]: points for line, points in lines.items()}
        self.assertEqual(len(expected), 20)
        self.roster(*lines, titles="name,url,deadline,team")
        rows = self.run_class(*FLAGS)
        self.assertEqual({name: row["points"] for name, row in rows.items()}, expected)
        self.assertEqual({row["status"] for row in rows.values()}, {"graded", "no submission"})
        for name, note in {
            "nowhere": "git clone has failed",
            "escapes": "leads out of the submission",
            "large": "more than 20000 files",
            "essay": "none of the files that students edit",
            "half": "^$",
            "untouched": "^$",
            "loose": "the code is identical to that of right",
            "too late": "after the deadline, which do not count: 1",
        }.items():
            self.assertRegex(rows[name]["notes"], note)
        self.assertEqual(self.runs.call_count, 4)  # The other solutions are the same.
        self.assertEqual((len(self.table("canvas.csv")), len(self.table("moodle.csv"))), (17, 16))

        # The term goes on.
        if IS_REAL:
            tinykv(here().root, "handout", "--update", self.release, "--through", "2a")
        else:
            stand_in.release_next_part(self.release)
        shutil.rmtree(self.root / "right")
        git_at(DAY_2, self.root / "team", "commit", "-q", "--amend", "-m", "A better message")
        commit(self.root / "untouched", self.right, IN_TIME)
        self.assertEqual(self.points(*FLAGS), expected)
        self.assertEqual((self.runs.call_count, "changed:" in self.said), (4, False))

        points = self.points(*FLAGS, "--collect", "untouched")
        self.assertEqual(points, expected | {"untouched": "100"})
        self.assertEqual([row["name"] for row in self.table("changes.csv")], ["untouched"])

        if IS_REAL:
            self.repository("forger", ({RAW: (self.release / RAW).read_text() + FORGERY}, IN_TIME))
            self.repository("empty", (self.empty_bodies(), IN_TIME))
            self.repository("noisy", (self.with_prints(), IN_TIME))
            more = [f"{name},./{name}" for name in ("forger", "empty", "noisy")]
            self.roster(*lines, *more, titles="name,url,deadline,team")
            rows = self.run_class("1", *FLAGS)
            self.assertEqual((rows["forger"]["points"], rows["empty"]["points"]), ("0", "0"))
            self.assertIn("flagged: the pass of 1-raw-get", rows["forger"]["notes"])
            self.assertNotRegex(rows["empty"]["notes"], "flagged|built|compile")
            self.assertEqual(rows["noisy"]["points"], "100")
            self.assertNotIn("flagged", rows["noisy"]["notes"])

    def with_prints(self):
        """Returns a right solution that prints when the program starts, and in each handler."""
        start = '#include <iostream>\nstatic const bool kSaid{std::cout << "start" << std::endl};\n'
        text = re.sub(r"request\) \{\n", r'\g<0>std::cout << "request\\n";', self.right[RAW])
        self.assertEqual(text.count("std::cout"), 4)
        return {**self.right, RAW: start + text}

    def empty_bodies(self):
        """Returns files in which each function succeeds without doing anything."""
        bodies = {
            "storage-get": "return std::optional<std::string>();",
            "storage-iterate": "return nullptr;",
            "storage-write": "co_return absl::OkStatus();",
            **{
                f"raw-{call.lower()}": f"co_return kvrpcpb::Raw{call}Response();"
                for call in ("Get", "Put", "Delete", "Scan")
            },
        }
        texts = {name: (self.release / name).read_text() for name in (STORAGE, RAW)}
        hole = re.compile(r'YourCodeHere\("1-([\w-]+)"\);')
        return {name: hole.sub(lambda call: bodies[call[1]], text) for name, text in texts.items()}
