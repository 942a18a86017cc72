"""Runs commands in a root: a clean Debian with its own files, processes, network and cgroups.

A root keeps our commands from changing the host by accident. It is no defence against an attack.
"""

import codecs
import contextlib
import os
import shlex
import shutil
import subprocess
import time
import uuid
from collections.abc import Mapping, Sequence
from pathlib import Path

from tinykv.console import Failure
from tinykv.process import follow, output_of

from . import debian, host, pages
from .check import Check, Skipped

USER = "ann"
PASSWORD = "only-in-this-root"
PASSWORD_PROMPT = f"[sudo] password for {USER}: "
CHECKOUT = f"/home/{USER}/my work/tinykv"
USER_PATH = "/usr/local/bin:/usr/bin:/bin"
ROOT_PATH = f"/usr/local/sbin:/usr/sbin:/sbin:{USER_PATH}"
NAMESPACES = ("--ipc", "--uts", "--net", "--cgroup")
COMMAND_SECONDS_MAX = 4 * 3600
WAIT_SECONDS_MAX = 180
IDLE = ("bash", "-c", "while :; do sleep infinity; done")  # A shell collects ended orphans.
SYSTEMD = ("setpriv", "--bounding-set=-sys_module,-sys_time,-audit_control,-audit_read,-syslog")
PACKAGE = pages.Block("docs/operate/install.md", "./tinykv package")
TOOLCHAIN = pages.Block("docs/book/setup.md", "export PATH=")


class Root:
    """A running system, which is removed when the scenario ends. `path` is its folder on the host.

    If `packages` include systemd, it boots with that. `release` overrides the scenario's Debian.
    """

    def __init__(
        self, check: Check, packages: Sequence[str] = (), name: str = "debian", release: int = 0
    ) -> None:
        self.check, self.name = check, name
        self._has_systemd = "systemd" in packages
        image = debian.image(check, release or check.debian, packages)
        self.path = check.cleanup.enter_context(host.folder(check.scratch))
        self._running = check.cleanup.enter_context(contextlib.ExitStack())
        self._online = check.cleanup.enter_context(contextlib.ExitStack())
        output_of(["tar", "--numeric-owner", "-xf", image, "-C", self.path])
        self.write("/etc/hostname", f"{name}\n")
        self.write("/etc/hosts", f"127.0.0.1 localhost {name}\n")
        self.write("/etc/resolv.conf", "nameserver 10.0.2.3\n")  # slirp4netns answers there.
        self.write("/etc/ccache.conf", "cache_dir = /var/cache/ccache\numask = 0\n")
        self.boot()
        self._go_online()
        if self._has_systemd:
            check.cleanup.callback(self.attempt, "journalctl -n 300 -u 'tinykv-*'", seconds=20)

    def boot(self) -> None:
        """Starts the system, without a network. If it runs, all its processes are killed first."""
        self.go_offline()
        self._running.close()
        groups = self._running.enter_context(host.cgroups())
        self._groups = {**groups, "": groups[""] / "init.scope"}
        cache = self.check.cache / "ccache"
        cache.mkdir(exist_ok=True)
        cache.chmod(0o777)
        # With cgroups of version 1, systemd would create further hierarchies for the whole host.
        controllers = "" if self._has_systemd else " ".join(groups).strip()
        words = [*host.UNSHARE, *host.joining(groups), "unshare", *NAMESPACES, "sh"]
        words += [str(Path(__file__).with_name("boot.sh")), str(self.path), str(cache), controllers]
        words += [*SYSTEMD, "/sbin/init"] if self._has_systemd else IDLE
        env = {"PATH": ROOT_PATH, "container": "other"}
        child = self._running.enter_context(
            host.process(words, env=env, stdout=subprocess.PIPE, stderr=self.check.log)
        )
        assert child.stdout is not None
        self.pid = child.stdout.readline().strip()
        if not self.pid:
            raise Skipped("this machine refuses a namespace or a mount of the root")
        if self._has_systemd:
            self.wait_for("systemctl is-active basic.target")

    def _go_online(self) -> None:
        """Lets the root download packages. It cannot reach the host's loopback addresses."""
        words = ["slirp4netns", "--configure", "--mtu=65520", "--disable-host-loopback"]
        log = self.check.log
        child = self._online.enter_context(
            host.process([*words, self.pid, "tap0"], stdout=log, stderr=log)
        )
        while "tap0\t00000000" not in Path(f"/proc/{self.pid}/net/route").read_text():
            if child.poll() is not None:
                raise Skipped("this machine refuses a network device for the root")
            time.sleep(0.1)

    def go_offline(self) -> None:
        """Removes the way to the outside, so that no packet of a test can leave."""
        self._online.close()

    def file(self, name: str) -> Path:
        """Returns the host's path of a file of the root, and creates its folder."""
        path = self.path / name.lstrip("/")
        if not path.parent.resolve().is_relative_to(self.path):
            raise Failure(f"on the host, a link would lead {name} out of its root")
        path.parent.mkdir(parents=True, exist_ok=True)
        return path

    def write(self, name: str, text: str) -> None:
        """Replaces a file of the root."""
        self.file(name).unlink(missing_ok=True)
        self.file(name).write_text(text, encoding="utf-8")

    def copy_in(self, source: Path, name: str) -> None:
        """Copies a file or a folder of the host to a new place in the root."""
        output_of(["cp", "-rHT", "--remove-destination", source, self.file(name)])

    def lend_micromamba(self) -> None:
        """Copies the host's micromamba, if it has one. Then toolchain.sh need not download it."""
        if program := shutil.which("micromamba"):
            self.copy_in(Path(program).resolve(), "/usr/local/bin/micromamba")

    def add_user(self) -> None:
        """Adds USER as Debian's installer does: sudo asks for a password."""
        self.run(f"useradd --create-home --shell /bin/bash --groups sudo {USER}")
        self.run(f"echo {USER}:{PASSWORD} | chpasswd")

    def waive_password(self) -> None:
        """Lets USER use sudo without a password."""
        self.write(f"/etc/sudoers.d/{USER}", f"{USER} ALL=(ALL) NOPASSWD: ALL\n")

    def clone(self, name: str = CHECKOUT, commit: str = "") -> None:
        """Gives the root a clone of a commit, or of the working tree with its changes."""
        source, origin = self.check.workspace.root, self.file("/srv/tinykv.git")
        output_of(["git", "init", "--bare", "--initial-branch=main", origin])
        git = ["git", f"--git-dir={origin}", "-c", "user.name=Ann", "-c", "user.email=ann@invalid"]
        output_of([*git, "fetch", "--update-shallow", source, "+HEAD:main"])
        if commit:
            output_of([*git, "update-ref", "HEAD", commit])
        else:
            for words in ("read-tree HEAD", "add --all", "commit --allow-empty -m Changes"):
                output_of([*git, f"--work-tree={source}", *words.split()], source)
        output_of(["git", "clone", origin, self.file(name)])
        output_of(["git", "remote", "set-url", "origin", "/srv/tinykv.git"], self.file(name))

    def words(self, script: str, user: str, seconds: int = COMMAND_SECONDS_MAX) -> list[str]:
        """Returns the command of the host that runs a script of bash in the root."""
        home, path = ("/root", ROOT_PATH) if user == "root" else (f"/home/{user}", USER_PATH)
        env = {**debian.variables(), "HOME": home, "PATH": path, "USER": user, "LANG": "C.UTF-8"}
        return [
            *host.joining(self._groups),
            *("nsenter", "--target", self.pid, "--mount", "--pid", *NAMESPACES),
            *("/usr/bin/env", "-i", *(f"{name}={value}" for name, value in env.items())),
            *("setsid", "setpriv", "--reuid", user, "--regid", user, "--init-groups"),
            *("timeout", "--verbose", "--kill-after=10", str(seconds), "bash", "-ec", script),
        ]

    def attempt(
        self, script: str, user: str = "root", seconds: int = COMMAND_SECONDS_MAX
    ) -> tuple[int, str]:
        """Runs a script. Returns its exit status and its output, which the log gets, too."""
        lines: list[str] = []

        def keep(line: str) -> None:
            lines.append(line)
            print(line, file=self.check.log)

        print(time.strftime("%T"), f"[{self.name}]", script.splitlines()[-1], file=self.check.log)
        return follow(self.words(script, user, seconds), keep), "\n".join(lines)

    def run(self, script: str, user: str = "root") -> str:
        """Runs a script, and returns its output. Errors: Failure unless it succeeds."""
        status, output = self.attempt(script, user)
        if status != 0:
            raise Failure(f"status {status} on {self.name}: {script}", output)
        return output

    def wait_for(self, script: str, user: str = "root") -> str:
        """Repeats a script until it succeeds, and returns its output. Errors: Failure."""
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        while (result := self.attempt(script, user, WAIT_SECONDS_MAX))[0] != 0:
            if time.monotonic() > deadline:
                raise Failure(f"this keeps failing on {self.name}: {script}", result[1])
            time.sleep(1)
        return result[1]


class Terminal:
    """A shell in a root, which keeps its folder, variables and functions between commands.

    If `is_attended`, the commands read from a terminal, at which USER types the password.
    """

    def __init__(
        self, root: Root, user: str = "root", folder: str = "/root", *, is_attended: bool = False
    ) -> None:
        self.root, self.user, self._is_attended = root, user, is_attended
        self.typed_passwords = 0
        self.seconds_max = COMMAND_SECONDS_MAX
        self._state = f"/var/tmp/terminal-{uuid.uuid4().hex[:8]}"
        root.run(f"cd {shlex.quote(folder)}; export -p >{self._state}", user)

    def script(self, text: str) -> str:
        """Returns a script that runs `text` as this terminal would, without changing its state."""
        return f'. {self._state}; cd "$PWD"\n{text}'

    def run(self, text: str, statuses: Sequence[int] = (0,)) -> str:
        """Shows and runs a command. Returns its output. Errors: Failure for another status."""
        self.root.check.note(f"{self.user}@{self.root.name}$ {text.splitlines()[0]}")
        saving = f"set -a; trap '(export -p; declare -f) >{self._state}' EXIT\n{text}"
        if self._is_attended:
            status, output = self._attend(self.script(saving))
        else:
            status, output = self.root.attempt(self.script(saving), self.user, self.seconds_max)
        if status not in statuses:
            raise Failure(f"status {status} on {self.root.name}: {text}", output)
        return output

    def _attend(self, script: str) -> tuple[int, str]:
        """Works like Root.attempt(), but types the password whenever sudo asks for it."""
        # The output goes past the terminal. So it has no colours and no lines that are redrawn.
        inner = f"exec bash -ec {shlex.quote(script)} >&3 2>&3 3>&-"
        outer = f"script -qec {shlex.quote(inner)} /dev/null 3>&1"
        words = self.root.words(outer, self.user, self.seconds_max)
        decoder, output = codecs.getincrementaldecoder("utf-8")("replace"), ""
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        with host.process(words, **pipes) as child:
            assert child.stdout is not None
            while piece := os.read(child.stdout.fileno(), 1 << 16):
                text = decoder.decode(piece)
                print(text, end="", file=self.root.check.log, flush=True)
                output += text
                if PASSWORD_PROMPT in output:
                    output = output.replace(PASSWORD_PROMPT, "")
                    print(PASSWORD, file=child.stdin, flush=True)
                    self.typed_passwords += 1
            return child.wait(), "\n".join(output.splitlines())

    def type(
        self,
        command: pages.Command,
        fill: Mapping[str, str] | None = None,
        statuses: Sequence[int] = (0,),
    ) -> str:
        """Runs a command of a page, with placeholders filled in, and compares its output."""
        text = command.text
        for placeholder, value in (fill or {}).items():
            text = text.replace(placeholder, value)
        output = self.run(text, statuses)
        self.compare(command, output)
        return output

    def compare(self, command: pages.Command, output: str) -> None:
        """Records that a command has run. Errors: Failure if the page shows another output."""
        if command.shown is not None and not pages.matches(command.shown, output):
            details = f"{output}\n--- but the page shows:\n{command.shown}"
            raise Failure(f"the page shows another output for: {command.text}", details)
        self.root.check.typed.add(command)

    def follow(
        self,
        block: pages.Block,
        fill: Mapping[str, str] | None = None,
        statuses: Sequence[int] = (0,),
    ) -> str:
        """Types each command of a block, and returns all their output."""
        return "\n".join(self.type(command, fill, statuses) for command in block.commands())


def newcomer(
    check: Check, commit: str = "", release: int = 0, *, is_bare: bool = False
) -> Terminal:
    """Returns the terminal of a user with a password, in a clone whose path has a space.

    The user has installed the toolchain, unless `is_bare`.
    """
    root = Root(check, ("bzip2", "curl", "git", "sudo"), "localhost", release)
    root.add_user()
    root.clone(CHECKOUT, commit)
    root.run(f"chown -R {USER}: /home/{USER} /srv")
    terminal = Terminal(root, USER, CHECKOUT, is_attended=True)
    if not is_bare:
        root.lend_micromamba()
        terminal.follow(TOOLCHAIN)
    return terminal


def packages_of(check: Check, commit: str = "") -> Path:
    """Returns a folder with packages for Debian 12. Builds them, unless the user has given some."""
    if commit not in check.packages:
        builder = newcomer(check, commit, release=12)
        builder.follow(PACKAGE)
        built = builder.root.file(f"{CHECKOUT}/build/packages")
        check.packages[commit] = built.rename(check.scratch / f"packages-{commit}")
        builder.run("rm -r build")
    return check.packages[commit]
