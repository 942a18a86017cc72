"""Runs the transactions of the chapter "Versions" on a real server, and compares its picture."""

import json
import re
import shutil
import unittest

from tinykv.workspace import here

from .dead_client import DeadClient, field
from .helpers import ScratchTest
from .released.servers import Servers

PICTURE = here().root / "tools/product/book/pictures/stage4/versions.txt"
NAMES = ("stage4-server", "tinyscheduler-server", "tinykv-ctl")
PROGRAMS = [here().program("release", name) for name in NAMES]
RECORD = re.compile(r'(dot|box) (\d+)[ \d]* "(?:lock: )?(\w+) ?(\d*)\\nby (\d+)"')
READ = re.compile(r'"at (\d+): (\d+)"')


def run_transactions(address):
    for start, ann, bob, commit in ((2, 100, 100, 5), (10, 90, 110, 20), (40, 70, 130, None)):
        client = DeadClient(address, start, [])
        pairs = ((b"ann", b"%d" % ann), (b"bob", b"%d" % bob))
        puts = b"".join(field(2, field(2, key) + field(3, value)) for key, value in pairs)
        client.call("KvPrewrite", puts + field(3, b"ann") + field(4, start) + field(5, 3000))
        if commit:
            keys = field(3, b"ann") + field(3, b"bob")
            client.call("KvCommit", field(2, start) + keys + field(4, commit))
    client.call("KvBatchRollback", field(2, 30) + field(3, b"ann"))


def as_drawn(record):
    """Returns the shape, the place, the kind, the value and the transaction of a record."""
    shape = "box" if record["record"] == "lock" else "dot"
    place = record.get("timestamp", record["start"])
    return shape, place, record["kind"], record.get("value", ""), record["start"]


@unittest.skipUnless(all(path.exists() for path in PROGRAMS), "needs ./tinykv build")
@unittest.skipUnless(shutil.which("curl"), "curl is not installed")
class VersionsPictureTest(ScratchTest):
    def test_a_server_has_the_records_and_the_answers_of_the_picture(self):
        servers = self.enterContext(Servers(PROGRAMS[0].parent, self.root))
        servers.start_scheduler("--cluster.new", "true", "--cluster.id", "1")
        words = ["--listen", servers.store, "--status-listen", servers.status[0]]
        words += ["--cluster.scheduler", servers.scheduler, "--txn.manual-gc", "true"]
        servers.start("stage4-server", "--data", "store", *words)
        servers.wait_until("--address", servers.store, "scan", "zzz")
        run_transactions(servers.store)
        _, ann, bob = re.split(r'row "(?:ann|bob)"', PICTURE.read_text("utf-8"))
        for key, drawn in (("ann", ann), ("bob", bob)):
            records = map(json.loads, servers.ctl("--json", "mvcc", key)[1].splitlines())
            self.assertCountEqual(RECORD.findall(drawn), map(as_drawn, records))
            reads = [(at, servers.ctl("get", key, "--at", at)[1].strip()) for at in ("15", "35")]
            self.assertEqual(READ.findall(drawn), reads)
