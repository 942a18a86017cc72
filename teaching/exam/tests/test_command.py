"""Tests the files that ./tinykv exam writes."""

from unittest import mock

from teaching.exam import command, pages
from tests.tools.helpers import ScratchTest
from tinykv import cli
from tinykv.files import with_umask


class FilesTest(ScratchTest):
    def test_other_accounts_can_read_no_exam(self) -> None:
        self.enterContext(with_umask(0))
        exam = pages.Exam("ab12", "the paper", "the key")
        self.enterContext(mock.patch.object(command.Examiner, "exam", return_value=exam))
        self.file("old/final-cd34-key.html")
        for folder in ("old", "new"):
            cli.dispatch(self.workspace, ["exam", "midterm", "--out", str(self.root / folder)])
        modes = [file.stat().st_mode & 0o777 for file in self.root.glob("*/*.html")]
        self.assertEqual(modes, [0o600] * 5)
        self.assertEqual((self.root / "new").stat().st_mode & 0o777, 0o700)
