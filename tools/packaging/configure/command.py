"""Runs ./tinykv configure. It contacts no host.

All files are first written to a draft folder, so a failure of openssl changes nothing.
"""

import argparse
import contextlib
import dataclasses
import fcntl
import os
import re
import secrets
import shlex
import shutil
import stat
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from tinykv.cluster import installed, security
from tinykv.console import Failure, UsageError, report, say
from tinykv.files import matching, present
from tinykv.flags import Parser
from tinykv.text import read_text
from tinykv.workspace import Workspace, shown

from . import kubernetes, pkcs12, texts
from . import layout as layouts
from .layout import SCHEDULERS, Layout

CA_DAYS = 3650
CERTIFICATE_DAYS = 365
EDIT_LOCATION = 'set location = "ZONE/HOST" in /etc/tinykv/server.toml, and restart the store'

HELP = """\
Each host gets a store, and the first three also get a scheduler. All connections use mutual TLS.

  DIR/hosts/HOST     copy this folder to the host, and run its script `install` as root
  DIR/clients/admin  after `. admin.env`, tinykv-ctl reaches the cluster; admin.p12 is for browsers
  DIR/ca.key         signs all certificates; keep it secret

Run the command again with the same DIR to add hosts or users, or to renew the certificates.
It keeps the authority, the cluster's id and all settings. See docs/operate/install.md.

With --kubernetes, give no hosts. DIR/kubernetes/secret.yaml then has the files of all pods.
See docs/operate/kubernetes.md.
"""


def add_flags(parser: Parser) -> None:
    """Adds the flags of ./tinykv configure to `parser`."""
    parser.epilog = HELP
    flag = parser.add_argument
    flag("hosts", nargs="*", type=layouts.host, metavar="HOST", help="a name or an IP address")
    flag("--dir", required=True, type=Path, help="the folder for the files of this cluster")
    flag(
        "--kubernetes",
        type=layouts.namespace,
        metavar="NAMESPACE",
        help="write the secret of a cluster in this namespace of Kubernetes",
    )
    flag(
        "--data",
        type=layouts.data,
        metavar="PATH",
        help=f"where new hosts keep their data (default: as before, or {layouts.DATA_DEFAULT})",
    )
    flag("--ipv6", action="store_true", help="let new hosts that have names listen on IPv6, too")
    flag(
        "--zone",
        action="extend",
        default=[],
        type=layouts.hosts_in_zone,
        metavar="ZONE=HOST,HOST",
        help="say which new hosts can fail together; repeat it for each zone",
    )
    flag(
        "--user",
        action="append",
        default=[],
        type=layouts.user,
        metavar="NAME=ROLE",
        help="add a user with a certificate; ROLE is read, write or admin",
    )
    flag("--renew", action="store_true", help="replace the certificates of all hosts and users")


def command(_workspace: Workspace, parser: Parser, words: Sequence[str]) -> int:
    """Runs ./tinykv configure with the flags in `words`."""
    add_flags(parser)
    options = parser.parse(words, is_mixed=True)
    for names in (options.hosts, [name for name, _ in options.user]):
        if twice := [name for name in names if names.count(name) > 1]:
            raise UsageError(f"{twice[0]} is named twice")
    if not installed.ROOT and not shutil.which("openssl"):
        raise Failure("the program openssl is missing; install the package openssl")
    folder = Path(os.path.expanduser(options.dir)).resolve()
    layout_for(folder, options)  # A mistake must not even create the folder.
    with locked(folder):
        layout = layout_for(folder, options)
        with tempfile.TemporaryDirectory(prefix=".draft-", dir=folder) as scratch:
            draft = Draft(folder, Path(scratch), layout, options.renew)
            draft.add_all(options.hosts, dict(options.user))
            changed = draft.publish()
    describe(folder, layout, changed)
    if options.zone:
        describe_zones(layout, names_in(folder / "hosts"))
    return 0


@contextlib.contextmanager
def locked(folder: Path) -> Iterator[None]:
    """Creates the folder, and keeps other runs out of it. Only the user can read new files."""
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    descriptor = os.open(folder, os.O_RDONLY)
    mask = os.umask(0o077)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.umask(mask)
        os.close(descriptor)


def layout_for(folder: Path, options: argparse.Namespace) -> Layout:
    """Returns the layout that `folder` has, or a new one, with the changes of the flags."""
    if present(folder / layouts.FILE):
        old = layouts.load(folder)
        for name in ("ca.crt", "ca.key", "users"):
            if not (folder / name).is_file():
                raise Failure(f"{shown(folder / name)} is missing; restore it from a copy")
    elif any(not path.name.startswith(".draft-") for path in matching(folder, "*")):
        raise Failure(f"{shown(folder)} has files, but no {layouts.FILE}; choose another --dir")
    elif options.renew:
        raise UsageError(f"--renew: {shown(folder)} has no cluster")
    elif options.kubernetes:
        pods = kubernetes.pods(options.kubernetes, "scheduler")
        old = Layout(1 + secrets.randbelow(layouts.ID_MAX), pods, namespace=options.kubernetes)
    elif len(options.hosts) < SCHEDULERS:
        raise UsageError(f"{shown(folder)} has no cluster yet, and a new one needs three hosts")
    else:
        old = Layout(1 + secrets.randbelow(layouts.ID_MAX), options.hosts[:SCHEDULERS])
    if options.kubernetes not in (None, old.namespace):
        place = f"in the namespace {old.namespace}" if old.namespace else "outside of Kubernetes"
        raise UsageError(f"{shown(folder)} has a cluster {place}; choose another --dir")
    if old.namespace and (options.hosts or options.data or options.ipv6 or options.zone):
        raise UsageError("a cluster on Kubernetes takes no hosts, --data, --ipv6 or --zone")
    new = dataclasses.replace(old, data=options.data or old.data, ipv6=options.ipv6 or old.ipv6)
    if new != old and set(options.hosts) <= names_in(folder / "hosts"):
        raise UsageError("--data and --ipv6 are for new hosts; edit the settings of the others")
    return dataclasses.replace(new, zones=zones_for(folder, old, options))


def zones_for(folder: Path, old: Layout, options: argparse.Namespace) -> dict[str, str]:
    """Returns the zones of the earlier hosts and of the new ones."""
    earlier = names_in(folder / "hosts")
    added = [host for host in options.hosts if host not in earlier]
    given: dict[str, str] = {}
    for host, zone in options.zone:
        if given.setdefault(host, zone) != zone:
            raise UsageError(f"--zone: {host} is in two zones")
        if host in earlier and old.zones.get(host) != zone:
            raise UsageError(f"--zone is for new hosts; on {host}, {EDIT_LOCATION}")
        if host not in (*earlier, *added):
            raise UsageError(f"--zone: {host} is not among the hosts")
    zones = old.zones | given
    if zones and (missing := [host for host in added if host not in zones]):
        raise UsageError(f"other hosts have a zone, so add --zone ZONE={missing[0]}")
    used = {zones.get(host) for host in old.schedulers}
    if not present(folder / layouts.FILE) and len(used) < min(len({*zones.values()}), SCHEDULERS):
        raise UsageError("the first three hosts get the schedulers; spread them over the zones")
    return zones


def names_in(folder: Path) -> set[str]:
    """Returns the names of the subfolders, except hidden ones."""
    return {path.name for path in matching(folder, "[!.]*") if stat.S_ISDIR(path.stat().st_mode)}


@dataclasses.dataclass(frozen=True)
class Draft:
    """Collects the new files for `folder` in `root`."""

    folder: Path
    root: Path
    layout: Layout
    renews: bool

    def add_all(self, hosts: Sequence[str], users: dict[str, str]) -> None:
        """Writes the files of these hosts and users, and of those that the folder has."""
        if not present(self.folder / layouts.FILE):
            security.make_authority(self.root, CA_DAYS)
            self.write("users", "# NAME ROLE\n")
            self.write(".gitignore", "*\n")
            users = {"admin": "admin", **users}
        self.write(layouts.FILE, self.layout.text())
        listed = self.add_users(users)
        if self.layout.namespace:
            self.add_secret()
        else:
            for host in {*hosts, *self.earlier_hosts(), *self.layout.schedulers}:
                self.add_host(host)
        for name in listed & {*users, *names_in(self.folder / "clients")}:
            place = f"clients/{name}"
            self.add_certificate(place, name, "extendedKeyUsage=clientAuth")
            variables = texts.environment(self.layout, name, self.folder / place)
            self.write(f"{place}/{name}.env", variables)
            self.add_pkcs12(place, name)

    def earlier_hosts(self) -> list[str]:
        """Returns the hosts that the folder has."""
        try:
            return [*map(layouts.host, names_in(self.folder / "hosts"))]
        except UsageError as error:
            raise Failure(
                f"each folder in {shown(self.folder / 'hosts')} must be that of a host", str(error)
            ) from None

    def add_users(self, users: dict[str, str]) -> set[str]:
        """Appends the new users to the list, and returns all names in it."""
        file = self.newest("users")
        lines = read_text(file).splitlines()
        listed = {}
        for number, line in enumerate(lines, 1):
            match re.findall(r"\S+", line.partition("#")[0], re.ASCII):
                case [name, "read" | "write" | "admin" as old, *token] if name not in listed:
                    if not re.fullmatch(r"([0-9a-f]{64})?", " ".join(token)):
                        raise Failure(
                            f"{shown(file)}:{number}: only the hash of a token may follow the role"
                        )
                    listed[name] = [old, *token]
                case [_, *_]:
                    raise Failure(f"{shown(file)}:{number}: want a new name, and then its role")
        for name, role in users.items():
            if name not in listed:
                lines.append(f"{name} {role}")
            elif listed[name] != [role]:
                raise UsageError(f"the user {name} exists; to change it, edit {shown(file)}")
        if "admin" not in (*users.values(), *(words[0] for words in listed.values())):
            raise Failure(f"{shown(file)} would have no administrator; add --user NAME=admin")
        self.write("users", "\n".join([*lines, ""]))
        return {*listed, *users}

    def add_host(self, host: str) -> None:
        """Writes the files of a host. Its settings stay, because the user may have edited them."""
        place = f"hosts/{host}"
        self.add_server_certificate(place, [host])
        shutil.copyfile(self.newest("users"), self.root / place / "users")
        self.write(f"{place}/install", texts.install_script(self.layout, host))
        (self.root / place / "install").chmod(0o700)
        for role in texts.roles_of(self.layout, host):
            if not present(self.folder / place / f"{role}.toml"):
                self.write(f"{place}/{role}.toml", texts.settings(self.layout, host, role))

    def add_secret(self) -> None:
        """Writes the secret for Kubernetes. The pods of a StatefulSet cannot have one each."""
        place = kubernetes.FOLDER
        self.add_server_certificate(place, kubernetes.certified_names(self.layout.namespace))
        names = ("ca.crt", "users", *(f"{place}/{security.STORE}.{end}" for end in ("crt", "key")))
        files = {Path(name).name: self.newest(name).read_bytes() for name in names}
        self.write(kubernetes.SECRET, kubernetes.secret(self.layout, files))

    def add_server_certificate(self, place: str, hosts: Sequence[str]) -> None:
        """Does what add_certificate() does, for servers with these names."""
        names = f"subjectAltName={','.join(map(security.alternative_name, hosts))}"
        # Apple's systems accept a server only if its certificate names this purpose.
        self.add_certificate(place, security.STORE, names, "extendedKeyUsage=serverAuth,clientAuth")

    def add_certificate(self, place: str, name: str, *extensions: str) -> None:
        """Creates a subfolder with the CA's certificate, and with its own if it needs a new one."""
        (self.root / place).mkdir(parents=True)
        shutil.copyfile(self.newest("ca.crt"), self.root / place / "ca.crt")
        old = [self.folder / place / f"{name}.{suffix}" for suffix in ("crt", "key")]
        if self.renews or not all(map(present, old)):
            more = ["-CA", str(self.newest("ca.crt")), "-CAkey", str(self.newest("ca.key"))]
            for extension in extensions:
                more += ["-addext", extension]
            security.make_certificate(self.root / place, name, more, CERTIFICATE_DAYS)

    def add_pkcs12(self, place: str, name: str) -> None:
        """Writes a user's file for browsers, unless it has the user's certificate already."""
        if not present(self.folder / place / "p12-password"):
            # The keychain of macOS refuses an empty password.
            self.write(f"{place}/p12-password", secrets.token_hex(16) + "\n")
        password = self.newest(f"{place}/p12-password")
        certificate, key = self.newest(f"{place}/{name}.crt"), self.newest(f"{place}/{name}.key")
        file = f"{place}/{name}.p12"
        # Each export has a new salt, so publish() could not tell that nothing has changed.
        if pkcs12.contains(self.folder / file, certificate=certificate, password=password):
            return
        label = f"{name} in TinyKV cluster {self.layout.id}"
        try:
            pkcs12.write(
                self.root / file, certificate=certificate, key=key, password=password, label=label
            )
        except Failure as failure:
            report(failure)  # The cluster does not need this file, so the run continues.

    def newest(self, name: str) -> Path:
        """Returns the file of the draft, or else that of the folder."""
        return (self.root if present(self.root / name) else self.folder) / name

    def write(self, name: str, text: str) -> None:
        """Adds a file to the draft."""
        (self.root / name).write_text(text, encoding="utf-8", errors="surrogateescape")

    def publish(self) -> set[Path]:
        """Moves the files that differ into the folder. Returns the subfolders that have changed."""
        changed = set()
        files = [path for path in self.root.rglob("*") if path.is_file()]
        # The authority comes first, so that no certificate exists without it.
        for file in sorted(files, key=lambda path: (len(path.parts), path)):
            target = self.folder / file.relative_to(self.root)
            if not target.exists() or target.read_bytes() != file.read_bytes():
                target.parent.mkdir(parents=True, exist_ok=True)
                file.replace(target)
                changed.add(target.parent)
        return changed - {self.folder}


def describe(folder: Path, layout: Layout, changed: set[Path]) -> None:
    """Prints what the user must do with the subfolders that have changed."""
    if not changed:
        say(f"{shown(folder)} is up to date")
    if layout.namespace:
        describe_secret(folder, changed)
        return
    if hosts := sorted(path for path in changed if path.parent.name == "hosts"):
        say("Copy each of these folders to its host, and run its script `install` there as root:")
    for path in hosts:
        say(f"  {shown(path)}  ({'scheduler and ' if path.name in layout.schedulers else ''}store)")
    if hosts and not {path.name for path in hosts} >= set(layout.schedulers):
        say(f"The schedulers stay on {', '.join(layout.schedulers)}. For others, use a new --dir.")
    users = sorted(changed - set(hosts))
    for path in users:
        say(f"To use tinykv-ctl as the user {path.name}:")
        say(f"  . {shlex.quote(shown(path / f'{path.name}.env'))}")
    if files := [file for path in users if (file := path / f"{path.name}.p12").exists()]:
        say(f"The dashboard is at {texts.dashboard(layout)}")
        say("A browser needs one of these files; its password is in p12-password beside it:")
        for file in files:
            say(f"  {shown(file)}")
        say("For the steps, see 'The dashboard with TLS' in docs/operate/monitoring.md.")


def describe_zones(layout: Layout, hosts: set[str]) -> None:
    """Says so if the cluster may not survive the loss of a zone."""
    if unknown := sorted(hosts - set(layout.zones)):
        say(f"These hosts were added without a zone: {', '.join(unknown)}")
        say(f"Unless you have done so, {EDIT_LOCATION}.")
    elif len({layout.zones[host] for host in layout.schedulers}) < SCHEDULERS:
        say("Most schedulers share a zone, so its loss would stop the cluster.")


def describe_secret(folder: Path, changed: set[Path]) -> None:
    """Does the same for a cluster on Kubernetes."""
    if folder / kubernetes.FOLDER in changed:
        say("Give the secret to Kubernetes, as docs/operate/kubernetes.md shows:")
        say(f"  kubectl apply -f {shlex.quote(shown(folder / kubernetes.SECRET))}")
    for path in sorted(changed - {folder / kubernetes.FOLDER}):
        say(f"The files of the user {path.name} are in {shown(path)}")
