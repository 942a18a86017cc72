"""Runs the transactions of the chapter "Versions" on a real server, and compares its picture."""

import re
import shutil
import unittest

from tests.cluster.cluster import ClusterTest
from tests.cluster.dead_client import DeadClient, field
from tinykv.workspace import here

PICTURE = here().root / "teaching/book/pictures/stage4/versions.txt"
RECORD = re.compile(r'(dot|box) (\d+)[ \d]* "(?:lock: )?(\w+) ?(\d*)\\nby (\d+)"')
READ = re.compile(r'"at (\d+): (\d+)"')
# tinykv-ctl takes small timestamps for mistakes, so this is added to those of the picture.
BASE = 1 << 58


def run_transactions(address):
    for start, ann, bob, commit in ((2, 100, 100, 5), (10, 90, 110, 20), (40, 70, 130, None)):
        start += BASE
        client = DeadClient(address, start, [])
        pairs = ((b"ann", b"%d" % ann), (b"bob", b"%d" % bob))
        puts = b"".join(field(2, field(2, key) + field(3, value)) for key, value in pairs)
        client.call("KvPrewrite", puts + field(3, b"ann") + field(4, start) + field(5, 3000))
        if commit:
            keys = field(3, b"ann") + field(3, b"bob")
            client.call("KvCommit", field(2, start) + keys + field(4, BASE + commit))
    client.call("KvBatchRollback", field(2, BASE + 30) + field(3, b"ann"))


def as_drawn(record):
    """Returns the shape, the place, the kind, the value and the transaction of a record."""
    shape = "box" if record["record"] == "lock" else "dot"
    start = int(record["start"]) - BASE
    place = int(record.get("timestamp", record["start"])) - BASE
    return shape, str(place), record["kind"], record.get("value", ""), str(start)


@unittest.skipUnless(shutil.which("curl"), "curl is not installed")
class VersionsPictureTest(ClusterTest):
    has_faults = False

    def test_a_server_has_the_records_and_the_answers_of_the_picture(self):
        self.begin_scheduler()
        store = self.add_store("--txn.manual-gc", "true")
        self.insist("scan", "zzz")
        run_transactions(store.address)
        _, ann, bob = re.split(r'row "(?:ann|bob)"', PICTURE.read_text("utf-8"))
        for key, drawn in (("ann", ann), ("bob", bob)):
            records = self.objects("mvcc", key)
            self.assertCountEqual(RECORD.findall(drawn), map(as_drawn, records))
            reads = [
                (str(at), self.insist("get", key, "--at", BASE + at).strip()) for at in (15, 35)
            ]
            self.assertEqual(READ.findall(drawn), reads)
