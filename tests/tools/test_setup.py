"""Tests the installation of packages with fake versions of dpkg-query, apt-get and sudo."""

from __future__ import annotations

import os
from unittest import mock

from tinykv import git, packages, setup
from tinykv.console import Failure

from .helpers import ScratchTest, printed

# This fake dpkg-query lists the packages in $FAKE_INSTALLED. It exits with 1 if one is unknown.
DPKG_QUERY = """#!/bin/sh
shift 3
status=0
for name in "$@"; do
  if grep -qx "$name" "$FAKE_INSTALLED"; then echo "$name installed"
  elif [ "$name" = removed ]; then echo "$name config-files"
  else status=1; echo "no packages found matching $name" >&2; fi
done
exit $status
"""

# This fake apt-get logs its arguments. Only the installation of the package "broken" fails.
APT_GET = """#!/bin/sh
echo "$*" >> "$FAKE_LOG"
seen=
for word in "$@"; do
  if [ "$word" = broken ]; then echo "E: Unable to locate package broken"; exit 100; fi
  if [ -n "$seen" ]; then echo "$word" >> "$FAKE_INSTALLED"; fi
  if [ "$word" = --no-install-recommends ]; then seen=1; fi
done
"""

# This fake apt-cache knows the packages in $FAKE_OFFERED after an update. It never fails.
APT_CACHE = """#!/bin/sh
grep -q update "$FAKE_LOG" && for name in $FAKE_OFFERED; do echo "Package: $name"; done
exit 0
"""

SUDO_THAT_ASKS = "#!/bin/sh\necho 'sudo: a password is required' >&2\nexit 1\n"
SUDO_THAT_WORKS = '#!/bin/sh\nshift\nexec "$@"\n'


class SetupTest(ScratchTest):
    def setUp(self) -> None:
        super().setUp()
        self.program("dpkg-query", DPKG_QUERY)
        self.apt = self.program("apt-get", APT_GET)
        self.installed = self.file("installed", "here\n")
        self.log = self.file("log")
        for tool in ("sh", "grep", "env", "true"):
            (self.root / "bin" / tool).symlink_to(f"/bin/{tool}")
        environment = {
            "PATH": str(self.root / "bin"),
            "FAKE_INSTALLED": str(self.installed),
            "FAKE_LOG": str(self.log),
        }
        self.enterContext(mock.patch.dict(os.environ, environment))
        self.become(user=0)
        self.enterContext(mock.patch.object(setup, "has_terminal", return_value=False))

    def become(self, user: int) -> None:
        self.enterContext(mock.patch("os.geteuid", return_value=user))

    def ensure(self, *names: str) -> str:
        return printed(setup.ensure, {name: f"what {name} is for" for name in names})

    def test_git_is_installed_when_a_command_needs_it(self) -> None:
        def install(names: list[str]) -> None:
            self.program(*names, "#!/bin/sh\necho $1\n")

        self.enterContext(mock.patch.object(setup, "install", install))
        self.assertEqual(git.git(self.root, "status").stdout, "status\n")

    def ensure_linters(self, offered: str) -> str:
        self.program("apt-cache", APT_CACHE)
        os.environ["FAKE_OFFERED"] = offered
        return printed(setup.ensure_linters)

    def test_the_linters_are_found_although_the_lists_are_empty_at_first(self) -> None:
        self.assertNotIn("skip", self.ensure_linters(" ".join(["clang", *packages.LINT])))
        self.assertEqual(setup.missing(packages.LINT), [])

    def test_a_linter_that_the_system_lacks_is_skipped(self) -> None:
        text = self.ensure_linters("clang clang-22 clang-tidy-22 clang-format-22")
        self.assertIn("this system has no clang-format-16\n", text)
        self.assertEqual(setup.missing(packages.LINT), ["clang-format-16"])

    def test_packages_that_dpkg_does_not_list_are_missing(self) -> None:
        self.assertEqual(setup.missing(["a", "here", "removed", "b"]), ["a", "removed", "b"])
        self.assertEqual(setup.missing(["here"]), [])

    def test_if_nothing_is_missing_it_does_nothing(self) -> None:
        self.assertEqual(self.ensure("here"), "")
        self.assertEqual(self.log.read_text(), "")

    def test_root_installs_and_lists_missing_packages(self) -> None:
        text = self.ensure("here", "new")
        self.assertRegex(text, r"new +what new is for")
        update, install = self.log.read_text().splitlines()
        self.assertTrue(update.endswith(" update"))
        self.assertTrue(install.endswith("install -y --no-install-recommends new"))

    def test_a_user_installs_with_sudo_if_it_needs_no_password(self) -> None:
        self.become(user=1000)
        self.program("sudo", SUDO_THAT_WORKS)
        self.ensure("new")
        self.assertIn("new", self.installed.read_text())

    def test_a_user_without_sudo_gets_the_command(self) -> None:
        self.become(user=1000)
        for sudo, shell in ((None, "su -l"), (SUDO_THAT_ASKS, "sudo sh")):
            if sudo:
                self.program("sudo", sudo)
            with self.assertRaisesRegex(Failure, f":\n  {shell} -c 'apt-get update; .* new'$"):
                self.ensure("new")
        self.assertEqual(self.log.read_text(), "")

    def test_in_a_terminal_sudo_may_ask_but_not_for_an_optional_package(self) -> None:
        self.become(user=1000)
        self.enterContext(mock.patch.object(setup, "has_terminal", return_value=True))
        self.program("sudo", "#!/bin/sh\nexit 1\n")
        self.assertRaisesRegex(Failure, "installing needs root", self.ensure, "new")
        self.program("sudo", '#!/bin/sh\n[ "$1" != -n ] && exec "$@"\n')
        self.assertEqual(self.ensure("mold"), "")
        self.ensure("new")
        self.assertEqual(self.installed.read_text().split(), ["here", "new"])

    def test_a_user_without_sudo_needs_no_optional_package(self) -> None:
        self.become(user=1000)
        self.assertEqual(self.ensure("here", "mold", "ccache"), "")

    def test_libraries_from_another_place_are_not_installed_again(self) -> None:
        self.program("grpc_cpp_plugin", "#!/bin/sh\n")
        self.ensure("libgrpc-dev", "new")
        self.assertEqual(self.installed.read_text().split(), ["here", "new"])

    def test_grpc_in_a_conda_environment_for_another_purpose_does_not_count(self) -> None:
        self.program("grpc_cpp_plugin", "#!/bin/sh\n")
        self.file("conda-meta/history")
        self.ensure("libgrpc-dev")
        self.assertEqual(self.installed.read_text().split(), ["here", "libgrpc-dev"])

    def test_an_old_system_is_sent_to_micromamba_and_then_needs_no_libraries(self) -> None:
        mint = {"PRETTY_NAME": "Mint 21", "VERSION_CODENAME": "vera", "UBUNTU_CODENAME": "jammy"}
        self.enterContext(mock.patch("platform.freedesktop_os_release", return_value=mint))
        with self.assertRaisesRegex(Failure, "Mint 21 are too old.*micromamba"):
            self.ensure("libgrpc-dev")
        self.assertEqual(self.log.read_text(), "")
        self.program("grpc_cpp_plugin", "#!/bin/sh\n")
        self.ensure("libgrpc-dev", "gdb")
        self.assertEqual(self.installed.read_text().split(), ["here", "gdb"])

    def test_without_apt_the_missing_packages_are_listed(self) -> None:
        self.apt.unlink()
        with self.assertRaisesRegex(Failure, "install these packages by hand: new"):
            self.ensure("here", "new")

    def test_without_dpkg_a_build_goes_on_and_setup_lists_all_packages(self) -> None:
        (self.root / "bin" / "dpkg-query").unlink()
        self.assertEqual(self.ensure("here", "new"), "")
        with self.assertRaisesRegex(Failure, "dpkg-query is missing.* here new"):
            setup.missing(["here", "new"])

    def test_a_failed_installation_shows_the_output_of_apt(self) -> None:
        with self.assertRaisesRegex(Failure, "apt-get failed") as caught:
            self.ensure("broken")
        self.assertIn("Unable to locate package", caught.exception.details)
