"""Installs a cluster with TLS on three machines with systemd, and disturbs it under a writer."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from tinykv.process import output_of

from . import backups
from .check import OLD_RELEASE, Check, Scenario
from .one_machine import INSTALL, STEP_SECONDS_MAX, UNITS, machine
from .pages import Block
from .roots import USER, Root, Terminal, newcomer, packages_of

CONFIGURE = Block(INSTALL, "my-cluster db1 db2 db3")
START = Block(INSTALL, "scp build/packages")
EXAMINE = Block(INSTALL, "until tinykv-ctl doctor")
RENEW = Block(INSTALL, "--renew")
CAN_STOP = Block("docs/operate/upgrading.md", "can-stop")
# These addresses exist only on a bridge between the roots.
ADDRESSES = {"db1": "10.0.0.1", "db2": "10.0.0.2", "db3": "10.0.0.3"}
WRITER = """cd; touch acknowledged failed
for n in $(seq 20000); do
  [ ! -e stop ] || break
  if tinykv-ctl --deadline 30s put w/$n $n; then echo $n >>acknowledged; else echo $n >>failed; fi
  sleep 0.2
done >writer.log 2>&1 &"""


class Site:
    """Three machines, and the computer of their administrator, which also is their switch."""

    def __init__(self, check: Check, packages: Sequence[Path]) -> None:
        """Downloads what these folders of packages need. No server ever has a way outside."""
        self.check, self.admin = check, newcomer(check)
        self.admin.seconds_max = STEP_SECONDS_MAX
        self.hosts = {name: machine(check, name).root for name in ADDRESSES}
        own = self.admin.root
        for root in (own, *self.hosts.values()):
            root.run("apt-get update")
            for number, folder in enumerate(packages):
                root.copy_in(folder, f"/srv/{number}")
                root.run(f"apt-get install -y --download-only /srv/{number}/*.deb")
            if root is own:
                root.run("apt-get install -y --no-install-recommends openssh-client python3")
            root.go_offline()
            # Debian's installer gives a machine's own name this loopback address.
            known = {**ADDRESSES, root.name: "127.0.1.1", "localhost": "127.0.0.1"}
            root.write("/etc/hosts", "".join(f"{known[name]} {name}\n" for name in known))
        self.admin.run("mkdir build && ln -s /srv/0 build/packages")
        key = own.run("ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519; cat ~/.ssh/*.pub", USER)
        own.write(f"/home/{USER}/.ssh/config", "StrictHostKeyChecking accept-new\n")
        ip(own, "link add br0 up address 02:00:00:00:00:09 type bridge")
        ip(own, "address add 10.0.0.9/24 dev br0")
        for root in self.hosts.values():
            root.write(f"/home/{USER}/.ssh/authorized_keys", f"{key}\n")
            self.connect(root)

    def connect(self, root: Root) -> None:
        """Gives a machine that has booted its cable and its address."""
        cable = f"to{root.pid} up master br0 type veth peer name eth0 netns {root.pid}"
        ip(self.admin.root, f"link add {cable}")
        ip(root, f"address add {ADDRESSES[root.name]}/24 dev eth0")
        ip(root, f"link set eth0 address 02:00:00:00:00:0{root.name[-1]} up")

    def start(self, fill: Mapping[str, str] | None = None) -> None:
        """Follows the manual from the written settings to a healthy cluster. Starts the writer."""
        self.admin.follow(START, fill)
        self.admin.follow(EXAMINE)
        self.admin.root.run(self.admin.script(WRITER), USER)
        self.expect_writes("in the new cluster")

    def numbers(self, name: str) -> list[str]:
        """Returns the numbers of the writes that were "acknowledged", or have "failed"."""
        return self.admin.root.file(f"/home/{USER}/{name}").read_text().split()

    def expect_writes(self, when: str) -> None:
        """Waits for ten more acknowledged writes."""
        goal = len(self.numbers("acknowledged")) + 10
        self.admin.root.wait_for(f"test $(wc -l <~/acknowledged) -ge {goal}", USER)
        self.check.note(f"ok: writes succeed {when}")

    def expect_health(self, when: str) -> None:
        """Waits until doctor is content, and writes succeed."""
        self.admin.root.wait_for(self.admin.script("tinykv-ctl doctor"), USER)
        self.expect_writes(f"and doctor finds no problem {when}")

    def expect_probe(self, root: Root, page: str, status: int) -> None:
        """Waits until both servers of a machine give this answer, without a client certificate."""
        for port in (2381, 20180):
            url = f"https://{ADDRESSES[root.name]}:{port}{page}"
            curl = f"curl -sk --noproxy '*' -m 10 -o /dev/null -w '%{{http_code}}' {url}"
            root.wait_for(f"{curl} | grep {status}")
        self.check.note(f"ok: {page} of both servers of {root.name} gives {status}")

    def cut_each(self) -> None:
        """Cuts off one machine after the other, so that each leader is hit."""
        for name, root in self.hosts.items():
            ip(self.admin.root, f"link set to{root.pid} nomaster")
            self.expect_writes(f"while {name} is cut off")
            self.expect_probe(root, "/readyz", 503)
            self.expect_probe(root, "/livez", 200)
            ip(self.admin.root, f"link set to{root.pid} master br0")
            self.expect_probe(root, "/readyz", 200)
            self.expect_health(f"after {name} has returned")

    def expect_no_loss(self) -> None:
        """Stops the writer, and looks for each of its acknowledged writes."""
        written = {f"w/{number}\t{number}" for number in self.numbers("acknowledged")}
        found = self.admin.run("touch ~/stop && tinykv-ctl dump ~/all.tsv && cat ~/all.tsv")
        lost = sorted(written - set(found.splitlines()))
        self.check.note(f"{len(self.numbers('failed'))} writes have reported a failure")
        claim = f"none of {len(written)} acknowledged writes is lost"
        self.check.expect(not lost, claim, "\n".join(lost))


def ip(root: Root, words: str) -> None:
    """Runs the host's program ip in the network of a root."""
    output_of(["nsenter", "--target", root.pid, "--net", "ip", *words.split()])


def machines(check: Check) -> None:
    """Follows the manual word for word, and then lets networks, a volume and machines fail."""
    site = Site(check, [packages_of(check)])
    site.admin.follow(CONFIGURE)
    site.start()
    site.admin.follow(RENEW)
    as_shop = ". ~/my-cluster/clients/shop/shop.env; tinykv-ctl put order 1"
    site.admin.root.wait_for(site.admin.script(as_shop), USER)
    site.admin.follow(backups.COPY_FILES, {"vault": "db3"})
    vault = Terminal(site.hosts["db3"], USER, f"/home/{USER}", is_attended=True)
    vault.seconds_max = STEP_SECONDS_MAX
    vault.follow(backups.UNIT)
    lose = "systemctl stop tinykv-scheduler; rm -r /var/lib/tinykv/scheduler"
    site.hosts["db1"].run(f"{lose}; systemctl start tinykv-scheduler")
    site.expect_probe(site.hosts["db1"], "/readyz", 200)
    site.expect_health("after the scheduler of db1 has lost its volume")
    site.cut_each()  # Two of these cuts need the vote of that scheduler.
    for root in site.hosts.values():
        root.boot()
    for root in site.hosts.values():
        site.connect(root)
    site.expect_health("after all machines were killed")
    backups.undo_deletion(vault, "/var/lib/tinykv-backup", "sudo systemctl kill tinykv-backup")
    site.expect_no_loss()


def upgrade(check: Check) -> None:
    """Upgrades a cluster of the last release. It has IP addresses, and another folder for data."""
    site = Site(check, [packages_of(check, OLD_RELEASE), packages_of(check)])
    for root in site.hosts.values():
        root.run("mkdir -p /srv/disk/lost+found")
    site.admin.follow(CONFIGURE, {"--dir": "--data /srv/disk --dir", **ADDRESSES})
    site.start(ADDRESSES)
    roll(site)
    site.cut_each()
    late = site.hosts["db3"]
    late.boot()
    for unit in UNITS.split():
        late.wait_for(f"test $(systemctl show --value -p NRestarts {unit}) -gt 0")
    site.connect(late)
    site.expect_probe(late, "/readyz", 200)
    site.expect_health("after db3 has got its address too late for the first start of its units")
    site.expect_no_loss()


def roll(site: Site) -> None:
    """Takes the steps of the page on upgrading."""
    failed = site.numbers("failed")
    for address in ADDRESSES.values():
        site.admin.run(f"ssh -t {address} 'sudo apt-get install -y /srv/1/*.deb'")
    site.admin.run("sudo apt-get install -y /srv/1/tinykv-ctl_*.deb")
    site.admin.run("tinykv-ctl backup --to ~/backup")
    for unit, port in (("tinykv-scheduler", 2379), ("tinykv-server", 20160)):
        is_new = f"test /proc/$(systemctl show --value -p MainPID {unit})/exe -ef /usr/bin/{unit}"
        for name, root in site.hosts.items():
            site.check.expect(root.attempt(is_new)[0] == 1, f"{name} still runs the old {unit}")
            site.admin.follow(CAN_STOP, {"SERVER": f"{ADDRESSES[name]}:{port}"})
            root.run(f"systemctl restart {unit}; {is_new}")
    site.expect_health("after the upgrade")
    site.check.expect(site.numbers("failed") == failed, "no write has failed during the upgrade")


STEPS = [CONFIGURE, START, EXAMINE]
LATER_STEPS = [RENEW, backups.COPY_FILES, backups.UNIT]
SCENARIOS = [
    Scenario("machines", "three machines with TLS, under faults", machines, STEPS + LATER_STEPS),
    Scenario("upgrade", "their rolling upgrade; a late address", upgrade, [*STEPS, CAN_STOP]),
]
