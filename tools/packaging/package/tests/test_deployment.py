"""Runs the units, the compose file, the alert rules and the dashboard with the release build.

The servers are plain processes. They get free ports and temporary folders instead of the configured ones.
"""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import time
import unittest
import urllib.parse
import urllib.request
import zlib
from collections.abc import Callable, Sequence
from pathlib import Path

from tools.packaging.package import debs
from tests.tools.helpers import ScratchTest
from tinykv.console import Failure
from tinykv.ports import free_ports
from tinykv.process import capture
from tinykv.workspace import here

from . import prometheus

DOCS = here().root / "docs"
PACKAGING = here().tools / "packaging"
ALERTS = DOCS / "prometheus-alerts.yml"
COMPOSE = (PACKAGING / "compose.yaml").read_text()
PROGRAMS = {name: here().program("release", target) for name, target in debs.PROGRAMS.items()}

ADDRESS = re.compile(r"(?:127\.0\.0\.1|0\.0\.0\.0):(\d+)")
SELECTOR = re.compile(r"\b(?:tinykv_\w+|up)\b(?:\{[^}]*\})?")
TIMEOUT_SECONDS = 120
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))

needs_build = unittest.skipUnless(
    all(path.exists() for path in PROGRAMS.values()), "needs ./tinykv build"
)


def compose_commands() -> list[list[str]]:
    """Returns the words of each command in the compose file."""
    return [text.split() for text in re.findall(r"command: >\n((?: {6}.*\n)+)", COMPOSE)]


def alert_queries() -> list[str]:
    """Returns the expression of each alert."""
    return re.findall(r"expr: \|?(.*?)\n +for:", ALERTS.read_text(), re.DOTALL)


def panel_queries() -> list[str]:
    """Returns the queries of all panels."""
    panels = json.loads((DOCS / "grafana-dashboard.json").read_text())["panels"]
    return [target["expr"] for panel in panels for target in panel.get("targets", [])]


def selectors(queries: Sequence[str]) -> set[str]:
    """Returns the metric selectors in queries, with one for each alternative of `label=~"a|b"`."""
    found = {selector for query in queries for selector in SELECTOR.findall(query)}
    for selector in list(found):
        if match := re.search(r'=~"([\w|]+)"', selector):
            found.update(selector.replace(match[0], f'="{one}"') for one in match[1].split("|"))
    return found


class AlertRulesTest(unittest.TestCase):
    def promtool(self, *words: str | Path) -> None:
        status, output = capture([prometheus.program("promtool"), *words])
        self.assertEqual(status, 0, output)

    def test_the_files_are_valid(self) -> None:
        self.promtool("check", "rules", "--lint-fatal", ALERTS)
        self.promtool("check", "config", DOCS / "prometheus.yml")

    def test_each_alert_fires_when_it_should(self) -> None:
        cases = Path(__file__).with_name("prometheus-alerts-test.yml")
        self.promtool("test", "rules", cases)
        names = re.findall(r"alert: (\w+)", ALERTS.read_text())
        self.assertEqual(set(re.findall(r'alertname="(\w+)"', cases.read_text())), set(names))
        self.assertEqual(len(alert_queries()), len(names))


class SettingsTest(unittest.TestCase):
    def test_they_are_the_released_files(self) -> None:
        # After any change, even of a comment, dpkg stops an upgrade to ask about an edited file.
        sums = {file.stem: zlib.crc32(file.read_bytes()) for file in PACKAGING.glob("*.toml")}
        self.assertEqual(sums, {"scheduler": 2776492119, "server": 3267857606})


class PackagesTest(unittest.TestCase):
    def test_folders_are_left_to_dh_install_which_accepts_spaces_in_paths(self) -> None:
        lists = [*PACKAGING.glob("debian/*.docs"), *PACKAGING.glob("debian/*.examples")]
        names = [name for file in lists for name in file.read_text().split()]
        self.assertIn("docs/changelog.md", names)
        self.assertEqual([name for name in names if not (here().root / name).is_file()], [])


class ServersTest(ScratchTest):
    """A test that starts servers."""

    def setUp(self) -> None:
        super().setUp()
        self.ports: dict[str, int] = {}
        self.servers: list[subprocess.Popen[bytes]] = []

    def moved(self, text: str) -> str:
        """Returns `text` with free ports on the loopback address, and with temporary folders."""
        for port in set(ADDRESS.findall(text)) - set(self.ports):
            self.ports[port] = free_ports(2)  # The scheduler's raw port follows its main port.
        text = ADDRESS.sub(lambda match: f"127.0.0.1:{self.ports[match[1]]}", text)
        return re.sub(r"(/etc|/var/lib)/tinykv", lambda _: str(self.root), text)

    def start(self, program: Path, words: Sequence[str]) -> None:
        """Starts a server in a folder of its own."""
        log = self.file(f"{len(self.servers)}/log")
        with log.open("w") as output:
            command = [program, *map(self.moved, words)]
            server = subprocess.Popen(command, cwd=log.parent, stdout=output, stderr=output)
        self.servers.append(server)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

    def ctl(self, address: str, *words: str) -> tuple[int, str]:
        return capture([PROGRAMS["tinykv-ctl"], "--address", self.moved(address), *words])

    def problems_of_put(self, address: str) -> list[str]:
        """Writes and reads a key. Returns the errors."""
        put, get = self.ctl(address, "put", "greeting", "hello"), self.ctl(address, "get", "greeting")
        return [] if put[0] == 0 and get == (0, "hello") else [put[1], get[1]]

    def wait_until_none(self, problems: Callable[[], list[str]]) -> None:
        """Fails unless `problems` returns an empty list in time. No server may end."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while found := problems():
            if time.monotonic() > deadline or any(s.poll() is not None for s in self.servers):
                logs = [log.read_text()[-1000:] for log in sorted(self.root.glob("*/log"))]
                self.fail("\n".join([*found, *logs]))
            time.sleep(0.5)


@needs_build
class UnitsTest(ServersTest):
    def start_units(self, store: str) -> None:
        """Starts the command of each unit, with the one edit that the settings ask for."""
        for role, program in (("scheduler", "tinykv-scheduler"), ("server", store)):
            settings = (PACKAGING / f"{role}.toml").read_text().replace("new = false", "new = true")
            self.file(f"{role}.toml", self.moved(settings))
            unit = (PACKAGING / f"debian/tinykv-{role}.service").read_text()
            words = re.findall(rf"(?m)^ExecStart=/usr/bin/tinykv-{role} (.*)", unit)[0].split()
            self.start(PROGRAMS[program], words)

    def test_they_serve_and_the_backups_of_systemd_and_kubernetes_follow_them(self) -> None:
        self.start_units("tinykv-server")
        self.wait_until_none(lambda: self.problems_of_put("127.0.0.1:20160"))
        unit = (PACKAGING / "debian/tinykv-server.tinykv-backup.service").read_text()
        pod = (PACKAGING / "kubernetes-backup.yaml").read_text()
        for name, line in (
            ("unit", re.findall(r"(?m)^ExecStart=/usr/bin/tinykv-ctl (.*) \$FLAGS", unit)[0]),
            ("pod", re.findall(r"command: \[tinykv-ctl, (.*)]", pod)[0].replace(",", "")),
        ):
            folder = str(self.root / name)
            words = re.sub(r"\${FOLDER}|/backup/tinykv", folder, line).split()
            self.start(PROGRAMS["tinykv-ctl"], ["--address", "127.0.0.1:20160", *words])
            dump = [PROGRAMS["tinykv-ctl"], "dump", "--backup", folder]
            self.wait_until_none(lambda d=dump: [] if "greeting\thello" in capture(d)[1] else [str(d)])

    def test_they_serve_raw_keys_with_the_other_program(self) -> None:
        self.start_units("tinykv-raw-server")
        self.wait_until_none(lambda: self.problems_of_put("127.0.0.1:20160"))

    @unittest.skipUnless(shutil.which("dpkg-parsechangelog"), "dpkg-dev is not installed")
    def test_the_changelog_must_have_the_version_of_the_programs(self) -> None:
        shutil.copytree(PACKAGING / "debian", self.root / "debian")
        program = self.program("tinykv-server", f'#!/bin/sh\n"{PROGRAMS["tinykv-server"]}" "$@"')
        debs.check_version(self.root)
        program.write_text("#!/bin/sh\necho stage4-server 99.0")
        with self.assertRaisesRegex(Failure, "add an entry for 99.0"):
            debs.check_version(self.root)


@needs_build
class ComposeTest(ServersTest):
    def test_the_commands_are_valid_and_their_ports_are_published_only_locally(self) -> None:
        commands = compose_commands()
        self.assertEqual(len(commands), 4)
        for name, *words in commands:
            self.assertEqual(capture([PROGRAMS[name], "--check-config", *words]), (0, ""))
        used = set(ADDRESS.findall(str(commands)))
        published = set(re.findall(r'(?m)^ +- "?(\S*\d)"?$', COMPOSE))
        self.assertEqual(published, {f"127.0.0.1:{port}:{port}" for port in {*used, "2380"}})

    def test_prometheus_has_data_for_each_panel_and_alert(self) -> None:
        program = prometheus.program("prometheus")
        for name, *words in compose_commands():
            self.start_service(name, words)
        shutil.copy(ALERTS, self.root)
        settings = self.moved((DOCS / "prometheus.yml").read_text()).replace("15s", "1s")
        config = self.file("prometheus.yml", settings)
        words = ["--web.listen-address=127.0.0.1:9090", "--storage.tsdb.path=data"]
        self.start(program, [f"--config.file={config}", *words])

        self.wait_until_none(self.problems_of_health_check)
        wanted = {*panel_queries(), *selectors(panel_queries() + alert_queries())}
        wanted.remove("tinykv_certificate_expiry_seconds")  # Only servers with TLS have it.
        wanted.remove("tinykv_scheduler_backup_lag_seconds")  # cluster_tests has a backup.
        # Only a sick cluster has findings. The tests in cluster_tests check this metric.
        wanted = {query for query in wanted if "tinykv_scheduler_finding" not in query}
        self.assertGreater(len(wanted), 80)
        self.wait_until_none(lambda: self.problems_of_queries(wanted))
        # Errors of the start remain in the rates for minutes, so check only the other alerts.
        quiet = [query for query in alert_queries() if "rate(" not in query]
        self.wait_until_none(lambda: [f"fires: {query}" for query in quiet if self.values(query)])

        self.servers.pop(1).kill()
        alert = 'ALERTS{alertname="TinyKVServerDown"}'
        self.wait_until_none(lambda: self.problems_of_queries({alert}))

    def test_a_scheduler_without_data_begins_no_second_cluster(self) -> None:
        self.file("cluster/begun")
        name, *words = compose_commands()[0]
        self.start_service(name, words)
        self.assertEqual(self.servers[0].wait(TIMEOUT_SECONDS), 1)
        self.assertIn("there is no store in it", (self.root / "0/log").read_text())

    def start_service(self, name: str, words: Sequence[str]) -> None:
        if name != "tinykv-scheduler":
            self.start(PROGRAMS[name], words)
            return
        script = re.findall(r"- -c\n +- (.*)", COMPOSE)[0].replace("$$", "$")
        script = script.replace("/var/lib/tinykv-cluster", "/var/lib/tinykv/cluster")
        self.start(Path("/bin/sh"), ["-c", script, str(PROGRAMS[name]), *words])

    def problems_of_health_check(self) -> list[str]:
        address, *words = re.findall(r"- tinykv-ctl --address (\S+) (\w+) &&", COMPOSE)[0]
        status, output = self.ctl(address, *words)
        return [output] if status != 0 else []

    def problems_of_queries(self, queries: set[str]) -> list[str]:
        """Uses the cluster, and removes the queries that have a result. Describes the others."""
        problems = self.problems_of_put("127.0.0.1:20162,127.0.0.1:20163")
        queries -= {query for query in queries if self.values(query)}
        return problems + [f"no result: {query}" for query in sorted(queries)]

    def values(self, query: str) -> list[str]:
        """Returns the numbers that a query yields. There are none while Prometheus starts."""
        url = self.moved("http://127.0.0.1:9090/api/v1/query?query=") + urllib.parse.quote(query)
        try:
            with HTTP.open(url, timeout=TIMEOUT_SECONDS) as answer:
                series = json.load(answer)["data"]["result"]
        except OSError as error:
            self.assertNotEqual(getattr(error, "code", None), 400, f"invalid query: {query}")
            return []
        return [one["value"][1] for one in series if one["value"][1] != "NaN"]
