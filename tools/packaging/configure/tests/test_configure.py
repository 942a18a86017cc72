"""Tests ./tinykv configure, the script that it writes, and a cluster with its files."""

import base64
import contextlib
import io
import json
import os
import re
import shutil
import tomllib
from functools import partial

from tests.tools.helpers import run_tinykv
from tools.packaging.package.tests.test_deployment import (
    PACKAGING,
    PROGRAMS,
    ServersTest,
    needs_build,
)
from tinykv.console import Failure
from tinykv.ports import free_ports
from tinykv.process import capture


class ConfigureTest(ServersTest):
    def setUp(self):
        super().setUp()
        self.folder = self.root / "ann's cluster"

    def configure(self, words=""):
        return run_tinykv(self.workspace, "configure", "--dir", self.folder, *words.split())

    def contents(self):
        files = [path for path in self.folder.rglob("*") if path.is_file()]
        return {str(path.relative_to(self.folder)): path.read_bytes() for path in files}

    def changed_by(self, words):
        before = self.contents()
        self.configure(words)
        return {name for name, _ in before.items() ^ self.contents().items()}

    def settings(self, host, role):
        return tomllib.loads((self.folder / "hosts" / host / f"{role}.toml").read_text())

    def install(self, host, machine, *words):
        """Runs the script of a host as this user, with the folder `machine` as the root."""
        copy = self.root / "copy"
        shutil.copytree(self.folder / "hosts" / host, copy, dirs_exist_ok=True)
        for file in (copy / "install", *copy.glob("*.toml")):
            paths = r"/(etc|var/lib|run|srv)/"
            text = re.sub(paths, lambda m: f"{self.root / machine}{m[0]}", file.read_text())
            file.write_text(re.sub(r" -o \S+", "", text))
        script = 'id() { echo 0; }; . "$0"'
        return capture(["sh", "-c", script, copy / "install", *words])

    def test_names_listen_everywhere_and_only_three_hosts_have_a_scheduler(self):
        self.configure("DB1. [fd00:0::2] 10.0.0.3 db4")
        first = self.settings("db1", "server")
        self.assertEqual(first["listen"], "0.0.0.0:20160")
        self.assertEqual(first["cluster"]["address"], "db1:20160")
        self.assertEqual(self.settings("db1", "scheduler")["cluster"]["address"], "db1:2379")
        self.assertEqual(first["cluster"]["scheduler"], "db1:2379,[fd00::2]:2379,10.0.0.3:2379")
        self.assertEqual(self.settings("fd00::2", "scheduler")["listen"], "[fd00::2]:2379")
        self.assertNotIn("hosts/db4/scheduler.toml", self.contents())
        self.assertEqual([p for p in self.folder.rglob("*") if p.stat().st_mode & 0o077], [])
        self.assertEqual(list(self.folder.rglob("ca.key")), [self.folder / "ca.key"])

    def test_later_runs_change_only_what_they_are_asked_to(self):
        self.configure("a b c --data /srv/disk --ipv6")
        (self.folder / "hosts/a/server.toml").write_text("# edited")
        self.assertEqual(self.changed_by("c b a"), set())
        self.assertEqual({os.path.dirname(name) for name in self.changed_by("d")}, {"hosts/d"})
        added = self.settings("d", "server")
        self.assertEqual((added["data"], added["listen"]), ("/srv/disk/server", "[::]:20160"))
        owners = ["clients/admin/admin", *(f"hosts/{host}/store" for host in "abcd")]
        renewed = {f"{owner}.{suffix}" for owner in owners for suffix in ("crt", "key")}
        self.assertEqual(self.changed_by("--renew"), {*renewed, "clients/admin/admin.p12"})

    def locations(self, hosts):
        return [self.settings(host, "server")["cluster"]["location"] for host in hosts.split()]

    def test_a_store_knows_its_host_and_its_zone(self):
        words = "a b fd00::3 d --zone East=A,d --zone west=b --zone north=[fd00:0::3]"
        self.assertNotIn("zone", self.configure(words))
        expected = ["east/a", "west/b", "north/fd00::3", "east/d"]
        self.assertEqual(self.locations("a b fd00::3 d"), expected)
        self.assertEqual(self.changed_by(words), set())
        self.assertRaisesRegex(Failure, "add --zone ZONE=e", self.configure, "e")
        self.assertRaisesRegex(Failure, "for new hosts; on a", self.configure, "--zone west=a")
        shutil.rmtree(self.folder / "hosts/b")
        self.configure("e --zone west=e")
        self.assertEqual(self.locations("b e"), ["west/b", "west/e"])

    def test_zones_that_do_not_protect_the_cluster_are_named(self):
        self.assertIn("its loss would stop", self.configure("a b c --zone x=a,b --zone y=c"))
        shutil.rmtree(self.folder)
        self.configure("a b c")
        self.assertNotIn(b"zones", self.contents()["cluster.json"])
        self.assertIn("without a zone: a, b, c", self.configure("d --zone x=d"))
        self.assertEqual(self.locations("a d"), ["a", "x/d"])

    def test_wrong_zones_create_nothing(self):
        for zones, message in (
            ("x", "give a zone and its hosts"),
            ("x=a,b,c,d,", "give a zone and its hosts"),
            ("=a,b,c,d", "is no zone"),
            ('x"=a,b,c,d', "is no zone"),
            ("x=a,b,c", "ZONE=d"),
            ("x=a,b,c,d,e", "e is not among"),
            ("x=a,b,c,d y=a", "a is in two zones"),
            ("x=a,b y=c z=d", "spread them"),
        ):
            flags = "".join(f" --zone {one}" for one in zones.split())
            self.assertRaisesRegex(Failure, message, self.configure, f"a b c d{flags}")
        self.assertRaisesRegex(Failure, "takes no", self.configure, "--kubernetes a --zone x=a")
        self.assertFalse(self.folder.exists())

    def assert_pkcs12_is_current(self, user):
        folder = self.folder / "clients" / user
        words = f"openssl pkcs12 -in {user}.p12 -passin file:p12-password -info -noenc"
        status, output = capture(words.split(), cwd=folder)
        self.assertEqual(status, 0, output)
        for suffix in ("crt", "key"):
            self.assertIn((folder / f"{user}.{suffix}").read_text().strip(), output)
        self.assertEqual(output.count("BEGIN CERTIFICATE"), 1)  # The authority is not in it.
        self.assertEqual(output.count("TripleDES"), 2)
        self.assertIn("MAC: sha1", output)

    def test_each_user_gets_a_file_for_browsers_and_the_url(self):
        output = self.configure("fd00::1 b c --user ann=read")
        self.assertIn("https://[fd00::1]:2381/", output)
        for user in ("admin", "ann"):
            self.assertIn(f"clients/{user}/{user}.p12", output)
            self.assert_pkcs12_is_current(user)
        passwords = {file.read_text().strip() for file in self.folder.rglob("p12-password")}
        self.assertEqual([len(one) for one in passwords if one not in output], [32, 32])
        self.assertRegex(self.configure(), r"\A.* is up to date\n\Z")
        words = ["openssl", "x509", "-in", "hosts/b/store.crt", "-ext", "extendedKeyUsage"]
        self.assertIn("Server Authentication", capture(words, cwd=self.folder)[1])

    def test_a_missing_damaged_or_outdated_file_for_browsers_is_replaced_alone(self):
        self.configure("a b c")
        file, password = "clients/admin/admin.p12", "clients/admin/p12-password"
        outdated = self.contents()[file]
        self.configure("--renew")
        self.assert_pkcs12_is_current("admin")
        for content in (outdated, b"damaged"):
            (self.folder / file).write_bytes(content)
            self.assertEqual(self.changed_by(""), {file})
            self.assert_pkcs12_is_current("admin")
        for missing in ([password], [file, password]):  # Version 1.0.0 wrote neither.
            for name in missing:
                (self.folder / name).unlink()
            self.assertEqual(self.changed_by(""), {file, password})
            self.assert_pkcs12_is_current("admin")

    def test_an_unusable_key_of_a_user_stops_nothing_else(self):
        self.configure("a b c")
        (self.folder / "clients/admin/admin.p12").unlink()
        (self.folder / "clients/admin/admin.key").write_text("damaged")
        with contextlib.redirect_stderr(io.StringIO()) as errors:
            self.assertEqual({os.path.dirname(name) for name in self.changed_by("d")}, {"hosts/d"})
        self.assertIn("skipped admin.p12", errors.getvalue())

    def test_a_scheduler_is_never_skipped_and_a_second_role_is_refused(self):
        self.configure("a b c")
        shutil.rmtree(self.folder / "hosts/b")
        self.assertIn("hosts/b/store.crt", self.changed_by("--renew"))
        (self.folder / "users").write_text("admin admin\neve read write\n")
        with self.assertRaisesRegex(Failure, "users:2: only the hash"):
            self.configure()

    def test_mistakes_create_nothing(self):
        hosts = ("", "A", "c:2379", "c,d", "../c", "10.0.0.256", "0.0.0.0", "fe80::1")
        flags = ("--data disk", "--data /home/ann", "--user store=read", "--user ann", "--renew")
        for words in (*hosts, *(f"c {flag}" for flag in flags)):
            with self.subTest(words), self.assertRaises(Failure):
                self.configure(f"a b {words}")
        self.assertFalse(self.folder.exists())

    def test_a_damaged_folder_gets_no_new_authority_and_no_new_id(self):
        self.configure("a b c")
        for name in ("ca.key", "ca.crt", "cluster.json", "users"):
            file, whole = self.folder / name, self.contents()
            for text in ("damaged", ""):
                file.write_text(text)
                self.assertRaises(Failure, self.configure, "a b c d")
            file.unlink()
            self.assertRaisesRegex(Failure, name, self.configure, "a b c d")
            file.write_bytes(whole[name])
            self.assertEqual(self.contents(), whole)

    def secret(self):
        text = (self.folder / "kubernetes/secret.yaml").read_text()
        return {name: base64.b64decode(one) for name, one in re.findall(r'  (\S+): "(.*)"', text)}

    def test_the_secret_has_the_newest_files_and_keeps_the_id(self):
        self.assertIn("kubectl apply", self.configure("--kubernetes 123"))
        self.assertIn(b'namespace: "123"', self.contents()["kubernetes/secret.yaml"])
        self.assertEqual([p for p in self.folder.rglob("*") if p.stat().st_mode & 0o077], [])
        self.assertFalse((self.folder / "hosts").exists())
        self.assertEqual(self.changed_by("--kubernetes 123"), set())
        own = {"store.crt", "store.key"}
        for words, expected in (("--user ann=read", {"users"}), ("--renew", own)):
            before = self.secret()
            self.assertIn("kubectl apply", self.configure(words))
            self.assertEqual({name for name, _ in before.items() ^ self.secret().items()}, expected)
        files = self.contents()
        wanted = {name: files[f"kubernetes/{name}"] for name in ("ca.crt", *own)}
        wanted["cluster-id"] = str(json.loads(files["cluster.json"])["id"]).encode()
        self.assertEqual(self.secret(), {**wanted, "users": files["users"]})

    def test_hosts_and_namespaces_do_not_mix(self):
        for words in ("Shop", "a.b", "x" * 64, "a b c d", "a --ipv6", "a --data /srv", "a --renew"):
            with self.subTest(words), self.assertRaises(Failure):
                self.configure(f"--kubernetes {words}")
        self.assertFalse(self.folder.exists())
        self.configure("a b c")
        self.assertNotIn(b"namespace", self.contents()["cluster.json"])
        self.assertRaisesRegex(Failure, "outside of Kubernetes", self.configure, "--kubernetes a")
        shutil.rmtree(self.folder)
        self.configure("--kubernetes a")
        self.assertRaisesRegex(Failure, "in the namespace a", self.configure, "--kubernetes b")
        self.assertRaisesRegex(Failure, "takes no hosts", self.configure, "db4")

    def pod(self, role, number):
        """Returns the variables that the manifest gives to a pod in the namespace shop."""
        text = (PACKAGING / "kubernetes.yaml").read_text()
        own = text.split(f"serviceName: tinykv-{role}")[1].split("---")[0]
        found = {"POD": f"tinykv-{role}-{number}", "NAMESPACE": "shop", "ZONE": "", "NODE": "n.1"}
        found |= dict(re.findall(r"(?m)^  (TINYKV_\w+): (.*)", text))
        for name, value in re.findall(r'name: (\w+),?\s+value: "?([^"\n]+)', own):
            found[name] = re.sub(r"\$\((\w+)\)", lambda match: found[match[1]], value)
        if key := re.search(r"TINYKV_CLUSTER_ID, .*name: tinykv, key: ([\w-]+)", own):
            found["TINYKV_CLUSTER_ID"] = self.secret()[key[1]].decode()
        return found

    def test_the_certificate_names_all_pods_of_the_manifest_and_no_others(self):
        self.configure("--kubernetes shop")
        addresses = [self.pod(role, 2)["TINYKV_CLUSTER_ADDRESS"] for role in ("scheduler", "store")]
        self.assertIn(addresses[1], (self.folder / "clients/admin/admin.env").read_text())
        addresses += [self.pod("store", 17)[f"TINYKV_{n}ADDRESS"] for n in ("", "CLUSTER_")]
        verify = ["openssl", "verify", "-CAfile", "ca.crt", "-verify_hostname"]
        for address in (*addresses, addresses[0].replace("shop", "other")):
            words = [*verify, address.partition(":")[0], "kubernetes/store.crt"]
            self.assertEqual(capture(words, cwd=self.folder)[0] == 0, address in addresses, address)

    @needs_build
    def test_the_servers_accept_the_settings_of_the_manifest(self):
        self.configure("--kubernetes shop")
        for name, content in self.secret().items():
            (self.root / name).write_bytes(content)
        for role, program in (("scheduler", "tinykv-scheduler"), ("store", "tinykv-server")):
            pod = self.pod(role, 1)
            env = {name: re.sub("/etc/tinykv", str(self.root), pod[name]) for name in pod}
            self.assertEqual(capture([PROGRAMS[program], "--check-config"], env=env), (0, ""))

    def test_install_needs_the_disk_and_keeps_edited_settings(self):
        self.configure("a b c --data /srv/disk")
        self.assertIn("mount its disk first", self.install("a", "m")[1])
        self.assertFalse((self.root / "m").exists())
        (self.root / "m/srv/disk").mkdir(parents=True)
        self.assertEqual(self.install("a", "m")[0], 0)
        unit = self.root / "m/etc/systemd/system/tinykv-server.service.d/data.conf"
        self.assertRegex(unit.read_text(), "RequiresMountsFor=.*/srv/disk/server")
        self.assertEqual((self.root / "m/etc/tinykv/store.key").stat().st_mode & 0o777, 0o600)
        settings = self.root / "m/etc/tinykv/server.toml"
        settings.write_text(settings.read_text() + "# edited\n")
        self.file("m/srv/disk/server/table")
        self.assertEqual(self.install("a", "m")[0], 0)
        self.assertIn("not those of b", self.install("b", "m")[1])
        self.assertIn("# edited", settings.read_text())
        self.assertEqual(self.install("b", "m", "--force")[0], 0)

    def as_user(self, user, words):
        variables = self.root / "moved" / user / f"{user}.env"
        script = f'. "$1" && "$2" {words}'
        return capture(["bash", "-c", script, "bash", variables, PROGRAMS["tinykv-ctl"]])

    def problems_of(self, user, words):
        status, output = self.as_user(user, words)
        return [output] if status != 0 else []

    @needs_build
    def test_three_hosts_form_a_cluster(self):
        hosts = ["127.0.0.2", "127.0.0.3", "127.0.0.4"]
        self.configure(" ".join([*hosts, "--user ann=read"]))
        ports = {port: str(free_ports(2)) for port in ("2379", "2381", "20160", "20180")}
        for file in (*self.folder.rglob("*.toml"), *self.folder.rglob("*.env")):
            file.write_text(re.sub(r"(?<=\d:)\d+", lambda m: ports[m[0]], file.read_text()))
        (self.folder / "clients").rename(self.root / "moved")
        for host in hosts:
            self.assertEqual(self.install(host, host)[0], 0)
            for role in ("scheduler", "server"):
                link = self.root / f"{host}-{role}.toml"
                link.symlink_to(self.root / host / f"etc/tinykv/{role}.toml")
                self.start(PROGRAMS[f"tinykv-{role}"], ["--config", str(link)])
            if host == hosts[0]:
                run = partial(self.as_user, "admin", f"--address {host}:{ports['2379']} doctor")
                self.wait_for_text("member 2 of the scheduler does not work", run)
                self.assertNotEqual(self.problems_of_health(), [])
        self.wait_until_none(lambda: self.problems_of("admin", "doctor"))
        stores = self.as_user("admin", "--json store list")[1].splitlines()
        self.assertCountEqual([json.loads(one)["location"] for one in stores], hosts)
        self.wait_until_none(lambda: self.problems_of("admin", "put a 1"))
        self.assertIn("needs the role write", self.as_user("ann", "--deadline 1m put a 2")[1])
        store = f"{hosts[0]}:{ports['20160']}"
        self.wait_for_text("give --tls-ca", lambda: self.ctl(store, "doctor"))
        if shutil.which("curl"):
            self.wait_until_none(self.problems_of_health)

    def wait_for_text(self, text, run):
        self.wait_until_none(lambda: [] if text in (output := run()[1]) else [output])

    def problems_of_health(self):
        results = [capture([PACKAGING / "healthcheck", str(one.pid)]) for one in self.servers]
        return [output for status, output in results if status != 0]
