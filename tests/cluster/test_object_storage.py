"""Runs the manual's commands for encrypted copies, with SeaweedFS as the S3 server on loopback.

It needs the programs rclone and weed:
    micromamba create -p FOLDER -c conda-forge rclone seaweedfs; PATH=FOLDER/bin:$PATH
"""

import json
import os
import re
import shutil
import subprocess

from tests import harness

from .cluster import BIN, ROOT, SECONDS_MAX
from .test_undo import UndoTest

PAGE = ROOT / "docs/operate/continuous-backup.md"
SECRET_VALUE = "only-for-the-owner"
PORTS = [
    f"{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")
]


class ObjectStorageTest(UndoTest):
    def setUp(self) -> None:
        super().setUp()
        for program in ("rclone", "weed"):
            self.assertTrue(shutil.which(program), f"{program} is missing. {__doc__}")
        self.variables = {
            "PATH": f"{BIN}{os.pathsep}{os.environ['PATH']}",
            "HOME": str(self.root),
            "RCLONE_CONFIG": str(self.root / "rclone.conf"),
            "KEY_ID": "key",
            "SECRET": "secret",
            "BUCKET": "backups",
            "PASSWORD": "ThisOneLooksAlreadyObscuredToRclone",
        }
        section = PAGE.read_text().split("# Encrypted copies")[1].split("\n## ")[0]
        self.configure, self.upload, self.restore = re.findall(r"(?s)```sh\n(.*?)```", section)

    def shell(self, script: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ["sh", "-ec", script],
            cwd=self.root,
            env=self.variables,
            capture_output=True,
            text=True,
            timeout=SECONDS_MAX,
            check=False,
        )

    def type(self, script: str) -> str:
        result = self.shell(script)
        self.assertEqual(result.returncode, 0, result)
        return result.stdout

    def start_s3(self) -> None:
        data = self.root / "s3"
        data.mkdir()
        keys = {"accessKey": self.variables["KEY_ID"], "secretKey": self.variables["SECRET"]}
        user = {"name": "owner", "credentials": [keys], "actions": ["Admin", "Read", "Write"]}
        (data / "users.json").write_text(json.dumps({"identities": [user]}))
        ports = [address.port for address in harness.free_addresses(len(PORTS))]
        words = ["weed", "server", "-dir=.", "-ip=127.0.0.1", "-master.telemetry=false", "-s3"]
        words += ["-s3.config=users.json", "-s3.port.iceberg=0", "-master.volumeSizeLimitMB=16"]
        words += ["-volume.max=50", "-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock"]
        words += [f"-{name}={port}" for name, port in zip(PORTS, ports, strict=True)]
        log = self.enterContext((self.root / "s3.log").open("w"))
        server = subprocess.Popen(words, cwd=data, env=self.variables, stdout=log, stderr=log)
        self.enterContext(server)
        self.addCleanup(server.kill)
        self.variables["ENDPOINT"] = f"http://127.0.0.1:{ports[0]}"

    def test_a_lost_cluster_and_a_lost_folder_are_restored_from_the_bucket(self) -> None:
        self.start_s3()
        self.begin(stores=1)
        self.put_users(1000, SECRET_VALUE)
        self.type(self.configure)
        create = 'rclone --retries 1 --low-level-retries 1 mkdir "store:$BUCKET"'
        self.wait_until(lambda: self.shell(create).returncode == 0)
        backup = self.start_backup("--keep", "8d")
        self.type(self.upload)

        # The new file CONTINUOUS has the size of the old one.
        self.stop(backup)
        backup = self.start_backup("--keep", "9d")
        self.commit("put b 2", "delete user/00007")
        self.wait_for_backup()
        self.type(self.upload)
        data, identity = self.data(), (self.root / "backup/CONTINUOUS").read_text()
        stored = self.type('rclone lsf -R "store:$BUCKET"')
        stored += self.type('rclone cat "store:$BUCKET" | tr -cd " -~"')
        self.assertIn("RCLONE", stored)  # Each encrypted file begins with this.
        for text in (SECRET_VALUE, "CONTINUOUS", "changes-", "cluster"):
            self.assertNotIn(text, stored)

        self.stop(backup)
        shutil.rmtree(self.root / "backup")
        (self.root / "rclone.conf").unlink()
        self.replace_cluster(1)
        self.variables["NEW"] = str(self.scheduler.address)
        self.type(self.configure)
        self.type(self.restore)
        self.assertEqual(self.data(), data)
        self.assertEqual((self.root / "fetched/CONTINUOUS").read_text(), identity)

        # An emptied folder does not erase its copy.
        (self.root / "backup").mkdir()
        self.type(self.upload)
        self.type("rclone copy vault:deleted saved; cp -r saved/*/. whole")
        self.assertEqual(self.data("--backup", "whole"), data)
