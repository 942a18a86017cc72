"""Installs the packages and the archive on one machine with systemd."""

from .check import Check, Scenario
from .pages import Block
from .roots import PACKAGE, USER, Root, Terminal, newcomer, packages_of

INSTALL = "docs/operate/install.md"
ONE_MACHINE = Block(INSTALL, "replicas 1")
ARCHIVE_UP = Block("tools/packaging/archive/README.md", "tinykv up")
ARCHIVE_UNITS = Block("tools/packaging/archive/README.md", "useradd")
SYSTEM = ("systemd", "systemd-sysv", "dbus", "sudo", "openssh-server", "curl")
UNITS = "tinykv-scheduler tinykv-server"
HAS_GREETING = 'test "$(tinykv-ctl get greeting)" = hello'
STEP_SECONDS_MAX = 1200  # The pages have loops that never end if the cluster is broken.


def machine(check: Check, name: str = "localhost") -> Terminal:
    """Boots a machine, and returns the terminal of its administrator."""
    root = Root(check, SYSTEM, name)
    root.add_user()
    terminal = Terminal(root, USER, f"/home/{USER}", is_attended=True)
    terminal.seconds_max = STEP_SECONDS_MAX
    return terminal


def package(check: Check) -> None:
    """Builds the packages on this release of Debian, and installs them."""
    terminal = newcomer(check)
    terminal.follow(PACKAGE)
    terminal.type(ONE_MACHINE.commands()[0])
    terminal.run("tinykv-server --check-config --config /etc/tinykv/server.toml")


def units(check: Check) -> None:
    """Takes the packages from their installation to their purge."""
    packages, terminal = packages_of(check), machine(check)
    root = terminal.root
    root.copy_in(packages, f"/home/{USER}/build/packages")
    root.run("apt-get update")
    terminal.follow(ONE_MACHINE)
    root.boot()
    root.wait_for(HAS_GREETING)
    check.note("ok: the cluster serves after a new boot")
    for command in (f"systemctl kill -s KILL {UNITS}", f"systemctl reload {UNITS}"):
        terminal.run(f"sudo {command}")
        root.wait_for(HAS_GREETING)
    fail_to_start(terminal)
    terminal.run("sudo apt-get install -y --reinstall ./build/packages/*.deb")
    terminal.run(f"sudo systemctl restart {UNITS}")
    root.wait_for(HAS_GREETING)
    lose_scheduler(terminal)
    terminal.run(f"sudo apt-get purge -y {UNITS}")
    terminal.run("test ! -e /etc/tinykv && sudo test -d /var/lib/tinykv/server")
    terminal.run(f"pidof {UNITS}", [1])


def fail_to_start(terminal: Terminal) -> None:
    """Checks that systemctl reports a wrong setting and a read-only disk, and repairs both."""
    terminal.run("sudo sed -i '1i lisen = 1' /etc/tinykv/server.toml")
    terminal.run("sudo systemctl restart tinykv-server", [1])
    terminal.root.wait_for("journalctl -u tinykv-server | grep lisen")
    terminal.run("sudo sed -i 1d /etc/tinykv/server.toml")
    terminal.run("echo TINYKV_DATA=/usr/read-only | sudo tee /etc/default/tinykv-scheduler")
    terminal.run("sudo systemctl restart tinykv-scheduler", [1])
    terminal.run("sudo rm /etc/default/tinykv-scheduler")
    terminal.root.check.note("ok: a unit's start fails if its server's does")


def lose_scheduler(terminal: Terminal) -> None:
    """Deletes the data of the only scheduler, and rebuilds it."""
    terminal.run("sudo systemctl stop tinykv-scheduler && sudo rm -r /var/lib/tinykv/scheduler")
    terminal.run("sudo systemctl start tinykv-scheduler")
    terminal.root.wait_for("tinykv-ctl doctor | grep 'recover scheduler'")
    terminal.run("tinykv-ctl put greeting lost", [2])
    terminal.run("tinykv-ctl recover scheduler --yes")
    terminal.root.wait_for(HAS_GREETING)
    terminal.root.check.note("ok: a scheduler without its data serves only after a recovery")


def archive(check: Check) -> None:
    """Follows the archive's README, on a machine without Python and without a network."""
    found = list(packages_of(check).glob("tinykv*.tar.gz"))
    check.expect(len(found) == 1, "the folder of the packages has one archive")
    terminal = machine(check)
    root = terminal.root
    root.go_offline()
    root.copy_in(found[0], "/srv/tinykv.tar.gz")
    terminal.run("command -v python3", [1])
    terminal.run("mkdir 'my work' && cd 'my work' && tar -xf /srv/tinykv.tar.gz && cd tinykv*")
    terminal.follow(ARCHIVE_UP)
    terminal.run('sudo mv ~/"my work"/tinykv* /opt/tinykv && PATH="/opt/tinykv/bin:$PATH"')
    Terminal(root, "root", "/opt/tinykv").follow(ARCHIVE_UNITS)
    terminal.run("cd && tinykv configure --dir my-cluster db1 db2 db3")
    for command in ONE_MACHINE.commands()[1:]:
        terminal.type(command)


SCENARIOS = [
    Scenario("package", "build the packages (compiles)", package, [PACKAGE], (12, 13)),
    Scenario("archive", "the archive's README", archive, [ARCHIVE_UP, ARCHIVE_UNITS], (12, 13)),
    Scenario("systemd", "the packages on one machine; failing starts", units, [ONE_MACHINE]),
]
