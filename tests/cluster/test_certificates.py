"""Lets certificates expire, and replaces them with right and wrong ones."""

import datetime
import json
import os
import re
import shutil
import ssl
import subprocess
import urllib.error
from unittest import mock

from .cluster import ROOT, ClusterTest

DAY = 86_400
LATER = """
#include <ctime>
extern "C" time_t time(time_t* result) noexcept {
  timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  const time_t later = now.tv_sec + 2 * 86400;
  return result ? *result = later : later;
}
"""
SETTINGS = """
[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = names
copy_extensions = copy
unique_subject = no
[names]
commonName = supplied
"""


def date_in(seconds):
    date = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)
    return date.strftime("%Y%m%d%H%M%SZ")


class CertificateTest(ClusterTest):
    def setUp(self):
        super().setUp()
        self.file("openssl.cnf", SETTINGS)
        self.file("index", "")
        files = {"CA": "trusted.crt", "CERTIFICATE": "ann.crt", "KEY": "ann.key"}
        variables = {f"TINYKV_TLS_{name}": str(self.root / file) for name, file in files.items()}
        self.enterContext(mock.patch.dict(os.environ, variables))

    def openssl(self, line):
        subprocess.run(["openssl", *line.split()], cwd=self.root, check=True, capture_output=True)

    def issue(self, name, ca=None, begins=-60, ends=365 * DAY):
        """Creates a certificate, or without `ca` a CA. The times are seconds from now."""
        use = "subjectAltName=IP:127.0.0.1" if ca else "basicConstraints=critical,CA:TRUE"
        subject = "store" if name.startswith("store") else name
        self.openssl(
            "req -new -config /dev/null -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
            f"-subj /CN={subject} -addext {use} -keyout {name}.key -out request"
        )
        signer = f"-cert {ca}.crt -keyfile {ca}.key" if ca else f"-selfsign -keyfile {name}.key"
        self.openssl(
            f"ca -batch -notext -config openssl.cnf {signer} -in request -out {name}.crt "
            f"-startdate {date_in(begins)} -enddate {date_in(ends)}"
        )

    def install(self, name):
        for suffix in ("crt", "key"):
            shutil.copy(self.root / f"{name}.{suffix}", self.root / f"used.{suffix}")

    def trust(self, *names):
        text = "".join((self.root / f"{name}.crt").read_text() for name in names)
        self.file("next", text).rename(self.root / "trusted.crt")

    def start(self, ca_ends=365 * DAY, ends=365 * DAY, more_flags=()):
        self.issue("ca", ends=ca_ends)
        self.issue("ann", "ca")
        self.issue("store", "ca", ends=ends)
        self.trust("ca")
        self.install("store")
        flags = ["--security.ca", self.root / "trusted.crt", "--security.store-names", "store"]
        flags += ["--security.certificate", self.root / "used.crt"]
        flags += ["--security.key", self.root / "used.key", *more_flags]
        self.begin_scheduler(flags=flags)
        self.store = self.add_store(*flags)
        self.insist("put", "a", "1")

    def page(self, path, server=None, user="ann"):
        context = ssl.create_default_context(cafile=self.root / "trusted.crt")
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        if user:
            context.load_cert_chain(self.root / f"{user}.crt", self.root / f"{user}.key")
        return (server or self.store).page(path, context)

    def test_a_failure_of_tls_is_explained(self):
        self.start()
        by_name = self.store.address.replace("127.0.0.1", "localhost")
        for words in (["doctor"], ["cluster"], ["get", "a"], ["store", "list"]):
            flags = ("--address", by_name, "--deadline", "2s")
            self.wait_for_text("does not name this address", *flags, *words)

    def test_only_users_see_the_load(self):
        self.start(more_flags=["--security.users-file", self.file("users", "ann write\n")])
        self.wait_until(lambda: json.loads(self.page("/load", self.scheduler))["stores"])
        self.assertIn(str(self.scheduler.status), self.page("/pages", self.scheduler))
        self.issue("stranger", "ca")
        for path in ("/load", "/load-history", "/pages"):
            with self.assertRaisesRegex(urllib.error.HTTPError, "40[13]"):
                self.page(path, self.scheduler, "stranger")
        self.assertEqual(self.page("/livez", user=None), "ok\n")
        with self.assertRaisesRegex(urllib.error.HTTPError, "403"):
            self.page("/status", user=None)

    def test_servers_warn_weeks_ahead_until_both_are_renewed(self):
        self.start(ca_ends=25 * DAY, ends=20 * DAY)
        for name in ("a certificate", "a CA certificate"):
            self.wait_for_text(f"scheduler 1 has {name} that expires", "doctor")
            self.assertRegex(self.last.stdout, rf"note: +store \d+ has {name} that expires on 2")
            self.assertIn(f"has {name} that expires", self.store.log())
        metric = re.search(
            r"expr: (tinykv_cert\w+)", (ROOT / "docs/prometheus-alerts.yml").read_text()
        )
        left = re.findall(rf'(?m)^{metric[1]}{{file="(\w+)"}} (\S+)', self.page("/metrics"))
        days = {file: round(float(seconds) / DAY) for file, seconds in left}
        self.assertEqual(days, {"ca": 25, "certificate": 20})

        def has_renewed(times):
            servers = self.scheduler, self.store
            return all(one.log().count("uses new certificates") >= times for one in servers)

        self.issue("next-ca")
        self.trust("ca", "next-ca")
        self.wait_until(lambda: has_renewed(1))
        self.issue("store-2", "next-ca")
        self.issue("ann", "next-ca")
        self.install("store-2")
        self.wait_until(lambda: has_renewed(2))
        self.trust("next-ca")
        self.wait_until(lambda: has_renewed(3))
        self.restart_scheduler_and_put()
        self.assertNotIn("certificate", self.ctl("doctor").stdout)

    def restart_scheduler_and_put(self):
        """Makes the store open new connections."""
        self.scheduler.restart()
        self.insist("put", "a", "2")

    def test_a_wrong_certificate_does_not_replace_a_working_one(self):
        self.start()
        # After its restart, the scheduler must have files that work.
        words = self.scheduler.flags
        for suffix in ("crt", "key"):
            words[words.index(self.root / f"used.{suffix}")] = self.root / f"store.{suffix}"
        self.issue("other-ca")
        self.issue("store-other", "other-ca")
        self.issue("store-early", "ca", begins=DAY)
        for name, reason in (
            ("store-other", "does not verify"),
            ("store-early", "not valid before"),
        ):
            self.install(name)
            self.wait_until(lambda reason=reason: reason in self.store.log())
            self.wait_for_doctor(reason)
            self.assertIn(reason, json.loads(self.page("/status"))["security"]["error"])
        self.restart_scheduler_and_put()

    def test_ctl_says_that_a_certificate_has_expired(self):
        self.start(ends=DAY)
        # OpenSSL reads the date with time(), so the client can live two days later.
        compiler = ["c++", "-w", "-shared", "-fPIC", "-xc++", "-", "-o", self.root / "later.so"]
        subprocess.run(compiler, input=LATER, text=True, check=True)
        with mock.patch.dict(os.environ, LD_PRELOAD=str(self.root / "later.so")):
            self.wait_for_text("verify failed", "--deadline", "2s", "get", "a")
        lines = self.last.stderr.splitlines()
        self.assertRegex(
            lines[0], 'tinykv-ctl: the certificate of the server "store" has expired on'
        )
        self.assertLessEqual(len(lines), 2, lines)
