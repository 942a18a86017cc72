"""Lets each file operation of a command fail in turn. It must do all of its work, or fail."""

import itertools
import json
import os
import shutil
import subprocess
from collections.abc import Iterator

from .cluster import SECONDS_MAX
from .test_undo import MANUAL_GC, UndoTest

FAILED = "this operation fails"
OLD_DUMP = "an\told dump\n"

# The operation number $FAIL_AT on a file in the current folder fails with EIO.
LIBRARY = r"""
#include <atomic>
#include <cerrno>
#include <cstring>
#include <dlfcn.h>
extern "C" char* getenv(const char*);
extern "C" int atoi(const char*), dprintf(int, const char*, ...), sprintf(char*, const char*, ...);
extern "C" long readlink(const char*, char*, unsigned long);
extern "C" int dirfd(void*);
static std::atomic<int> count;
static bool Fails(const char* path) {
  const bool is_here = path[0] != '/' || strstr(path, getenv("FOLDER")) == path;
  if (!is_here || ++count != atoi(getenv("FAIL_AT"))) return false;
  dprintf(2, "this operation fails: %s\n", path);
  errno = EIO;
  return true;
}
static bool Fails(int file) {
  char link[64], path[4096] = {};
  sprintf(link, "/proc/self/fd/%d", file);
  return readlink(link, path, sizeof(path) - 1) > 0 && path[0] == '/' && Fails(path);
}
static bool Fails(void* folder) { return Fails(dirfd(folder)); }
#define FAIL(name, First, result) extern "C" long name(First first, long b, long c, long d) { \
  static const auto real = (long (*)(First, long, long, long))dlsym(RTLD_NEXT, #name); \
  return Fails(first) ? result : real(first, b, c, d); }
#define PATH(name) FAIL(name, const char*, -1)
#define FILE(name) FAIL(name, int, -1)
PATH(open) PATH(open64) PATH(stat) PATH(lstat) PATH(access) PATH(mkdir) PATH(rename) PATH(unlink)
PATH(mkostemps) FILE(read) FILE(pread) FILE(write) FILE(writev) FILE(fstat) FILE(fsync)
FILE(fdatasync) FILE(flock) FAIL(readdir, void*, 0) FAIL(opendir, const char*, 0)
FAIL(fopen, const char*, 0) FAIL(fopen64, const char*, 0) FAIL(realpath, const char*, 0)
"""


class FileErrorsTest(UndoTest):
    def setUp(self) -> None:
        super().setUp()
        compiler = ["c++", "-w", "-shared", "-fPIC", "-fno-builtin", "-xc++", "-", "-o", "fail.so"]
        subprocess.run(compiler, input=LIBRARY, text=True, cwd=self.root, check=True)
        self.begin(stores=1, store_flags=MANUAL_GC)
        self.ctl.flags = [*self.ctl.flags, "--deadline=1m"]  # Only a file may make a command fail.

    def attempts(self, *words: object) -> Iterator[subprocess.CompletedProcess[str]]:
        """Runs a command once for each of its file operations, and then once without an error."""
        folder = str(self.root.resolve())
        environment = {"LD_PRELOAD": f"{folder}/fail.so", "FOLDER": folder, "TMPDIR": folder}
        for number in itertools.count(1):
            done = subprocess.run(
                self.ctl.command(*words),
                env=os.environ | environment | {"FAIL_AT": str(number)},
                cwd=self.root,
                capture_output=True,
                text=True,
                timeout=SECONDS_MAX,
                check=False,
            )
            self.assertIn(done.returncode, (0, 1, 2), done)
            yield done
            if FAILED not in done.stderr:
                self.assertGreater(number, 5, done)
                return

    def start_backup(self, *words: str) -> subprocess.Popen[str]:
        """Starts a backup that writes few files, because each of them costs several attempts."""
        backup = self.open_ctl("backup", "--follow", "--to", "backup", "--interval=3s", *words)
        self.wait_for_backup()
        return backup

    def check_dump(self, expected: str, *words: object) -> None:
        file = self.root / "dump.tsv"
        file.write_text(OLD_DUMP)
        for done in self.attempts("dump", file.name, *words):
            allowed = [expected, OLD_DUMP] if done.returncode else [expected]
            self.assertIn(file.read_text(), allowed, done)
            file.write_text(OLD_DUMP)
        self.assertEqual(done.returncode, 0, done)

    def check_restore(self, expected: str, folder: str) -> None:
        self.delete_all()
        for done in self.attempts("restore", folder):
            if done.returncode == 0 or "--resume" in done.stderr:
                if done.returncode != 0:
                    self.must("restore", folder, "--resume")
                self.assertEqual(self.must("dump"), expected, done)
                self.delete_all()
        self.assertEqual(done.returncode, 0, done)

    def test_backups_of_one_moment(self) -> None:
        self.must("backup", "--to", "full")
        self.put_users(3)
        expected = self.must("dump")
        for done in self.attempts("backup", "--to", "more", "--base", "full"):
            if done.returncode != 0 and not (self.root / "more/MANIFEST").exists():
                self.must("backup", "--to", "more", "--base", "full")
            self.assertEqual(self.must("dump", "--backup", "more"), expected, done)
            shutil.rmtree(self.root / "more")
        self.must("backup", "--to", "more", "--base", "full")
        self.check_restore(expected, "more")

        min((self.root / "full").glob("*.sst")).unlink()
        for done in self.attempts("verify-backup", "more"):
            self.assertNotEqual(done.returncode, 0, done)

    def test_dumps(self) -> None:
        self.put_users(3)
        expected = self.must("dump")
        self.check_dump(expected)
        (self.root / "dump.tsv").write_text(expected.splitlines(keepends=True)[0])
        (self.root / "latest").symlink_to("dump.tsv")
        for done in self.attempts("load", "latest"):
            self.assertEqual(done.returncode, 2, done)

    def test_a_continuous_backup(self) -> None:
        backup = self.start_backup()
        self.put_users(3)
        expected = self.must("dump")
        self.wait_for_backup()
        self.stop(backup)

        def ends(output: str) -> list[str | None]:
            return [json.loads(line).get("to") for line in output.splitlines()]

        whole = ends(self.must("--json", "verify-backup", "backup"))
        for done in self.attempts("--json", "verify-backup", "backup"):
            self.assertTrue(done.returncode != 0 or ends(done.stdout) == whole, done)
        self.check_dump(expected, "--backup", "backup")
        self.check_restore(expected, "backup")

    def test_an_undo_from_a_backup(self) -> None:
        backup = self.start_backup()
        self.put_users(3)
        expected, first = self.must("dump"), self.timestamp()
        self.must("delete", "user/", "--prefix")
        last = self.timestamp()
        self.wait_for_backup()
        self.stop(backup)
        for hold in self.objects("gc", "show")[0]["backups"]:
            self.insist("gc", "release", hold["name"])
        self.collect()
        undo = ["undo", "user/", "--prefix", "--from", first, "--to", last, "--backup", "backup"]
        for done in self.attempts(*undo, "--yes", "--overwrite"):
            if done.returncode == 0:
                self.assertEqual(self.must("dump"), expected, done)
                self.must("delete", "user/", "--prefix")
        self.assertEqual(done.returncode, 0, done)
