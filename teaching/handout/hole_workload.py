"""Uses the default cluster in all ways that its holes need. Each step checks its answers.

No step depends on the speed of the machine. A step that can miss its moment is repeated.
"""

import contextlib
import io
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tinykv.cluster import server, state, up
from tinykv.console import Failure, Step
from tinykv.workspace import Workspace, here

from tests.cluster.dead_client import curl_command, framed
from tests.harness import CTL, Ctl, leader_address

# A leader ends a transfer after one second. This only decides when the next attempt begins.
TRANSFER_SECONDS = 4.0
TRANSFERS_MAX = 10

# The keys of the rows of table 1 begin like this, and end with a number of 8 bytes.
ROWS = r"t\x80\0\0\0\0\0\0\x01_r\x80\0\0\0\0\0\0"
EMPTY_ROW = r"\x80\0\0\0\0\0"

# These plans are in the text format of tipb.DAGRequest. They read the column id, and leave out 0.
ID = r'{ tp: ColumnRef val: "\x80\0\0\0\0\0\0\0" }'
SELECT = f"""
    executors {{ tbl_scan {{ columns {{ column_id: 1 tp: 8 pk_handle: true }} }} }}
    executors {{ tp: TypeSelection selection {{ conditions {ID} }} }}
    output_offsets: 0"""
COUNT_BY_ID = (
    f"tp: TypeAggregation aggregation {{ group_by {ID} agg_func {{ tp: Count children {ID} }} }}"
)
TWO_LARGEST = f"tp: TypeTopN topN {{ order_by {{ expr {ID} desc: true }} limit: 2 }}"


class Workload:
    """The steps for a new cluster of `workspace`. `has_run` tells whether a hole has run."""

    def __init__(self, workspace: Workspace, store: Path, has_run: Callable[[str], bool]) -> None:
        """`store` is the program of the stores, and tinykv-ctl is next to it."""
        self._workspace = workspace
        self._store = store
        self._has_run = has_run
        self._ctl = Ctl(store.with_name(CTL), lambda: ",".join(s.address for s in self._stores()))

    def run(self) -> None:
        """Runs all steps. Errors: Failure."""
        steps = {
            "keys and a split": self._use_keys,
            "a conflict": self._conflict,
            "the lock of a dead client": self._abandon_a_lock,
            "SQL plans": self._select,
            "a transfer": self._transfer,
            "a transfer to a paused store": self._fail_a_transfer,
            "a move to a fourth store": self._move,
            "a compaction of the logs": lambda: self._ctl.insist("compact"),
        }
        for title, step in steps.items():
            with Step(title):
                step()

    def _use_keys(self) -> None:
        self._ctl.insist("raw", "put", "a", "raw")
        self._ctl.insist("put", "a", "1")
        self._ctl.split("m")
        self._ctl.insist("txn", typed="begin\nput a 2\nput n 2\ncommit\n")
        expect("the scan", [one.get("value") for one in self._ctl.objects("scan")][:2], ["2", "2"])
        expect("the raw key", self._ctl.objects("raw", "get", "a")[0]["value"], "raw")

    def _conflict(self) -> None:
        """Lets a transaction lose in its second region, so that it must roll back."""

        def has_lost() -> bool:
            with self._ctl.spawn("--json", "txn", stderr=subprocess.STDOUT) as session:
                assert session.stdin and session.stdout
                print("begin", file=session.stdin, flush=True)
                session.stdout.readline()  # The session answers, or reports an error.
                self._ctl.insist("put", "n", "4")
                return '"ABORTED"' in session.communicate("put a 3\nput n 3\ncommit\n")[0]

        self._ctl.until("a transaction has a conflict", has_lost)
        expect("the key of the loser", self._ctl.objects("get", "a")[0]["value"], "2")

    def _abandon_a_lock(self) -> None:
        def is_locked() -> bool:
            put = 'mutations { key: "a" value: "lost" } primary_lock: "a" lock_ttl: 1'
            request = f"{put} start_version: {self._ctl.timestamp()}"
            return self._call("a", "KvPrewrite", "kvrpcpb.PrewriteRequest", request) == b""

        self._ctl.until("a key is locked", is_locked)
        # The database calls the student's Scan() only if a lock is in the way.
        expect("the locked key", self._ctl.objects("scan")[0]["value"], "2")

    def _select(self) -> None:
        for id_ in range(4):
            self._ctl.insist("put", rf"{ROWS}\x0{id_}", EMPTY_ROW)
        # In a result, the byte 8 precedes a small number, which is doubled.
        for last, rows in ((COUNT_BY_ID, b"\x08\x02" * 3), (TWO_LARGEST, b"\x08\x06\x08\x04")):
            plan = encoded("tipb.DAGRequest", f"{SELECT} executors {{ {last} }}")
            data = "".join(f"\\x{byte:02x}" for byte in plan)
            request = rf'tp: 103 data: "{data}" ranges {{ start: "{ROWS}\0" end: "{ROWS}\x09" }}'
            request += f" start_ts: {self._ctl.timestamp()}"

            def has_rows(request: str = request, rows: bytes = rows) -> bool:
                answer = self._call("t", "Coprocessor", "coprocessor.Request", request)
                return answer is not None and rows in answer

            self._ctl.until("a plan returns the right rows", has_rows)

    def _transfer(self) -> None:
        """Hands a leadership over. The scheduler may hand it back at once."""

        def is_accepted() -> bool:
            region = self._ctl.region_of("a")
            words = map(str, (region["region"], follower_of(region)["store"]))
            return self._ctl("region", "transfer", *words).returncode == 0

        self._ctl.until("a leader accepts a transfer", is_accepted)

    def _fail_a_transfer(self) -> None:
        """Asks for a transfer before the leader notices that its target is paused."""

        def has_given_up() -> bool:
            region = self._ctl.region_of("a")
            target = follower_of(region)
            member = next(one for one in self._stores() if one.address == target["address"])
            change = f"transfer_to: {target['store']}"
            request = encoded("kvrpcpb.ChangeRegionRequest", f"{context_of(region)} {change}")
            self._ctl.insist("put", "a", "2")  # This wakes the region.
            server.send(member, signal.SIGSTOP)
            try:
                self._send(region, "ChangeRegion", request)
                time.sleep(TRANSFER_SECONDS)
            finally:
                server.send(member, signal.SIGCONT)
            return self._has_run("3A-transfer-end")

        # If the hole never runs, the caller names it together with the others.
        any(has_given_up() for _ in range(TRANSFERS_MAX))

    def _move(self) -> None:
        old = {peer["store"] for peer in self._ctl.region_of("a")["peers"]}
        with contextlib.redirect_stdout(io.StringIO()):
            up.add_store(self._workspace, self._store)

        def has_moved() -> bool:
            region = self._ctl.region_of("a")
            stores = {peer["store"] for peer in region["peers"]}
            known = {one["store"] for one in self._ctl.objects("store", "list")}
            for new in known - old - stores:
                move = (region["region"], follower_of(region)["store"], new)
                self._ctl("region", "move", *map(str, move))
            return not old <= stores

        self._ctl.until("a region has left a store", has_moved)
        expect("the moved key", self._ctl.objects("get", "a")[0]["value"], "2")

    def _stores(self) -> list[state.Member]:
        cluster = state.load(self._workspace)
        assert cluster is not None
        if dead := [member for member in cluster.members if not member.alive()]:
            raise Failure(f"{dead[0].name} has died", server.tail(Path(dead[0].log)))
        return cluster.stores

    def _call(self, key: str, name: str, type_: str, request: str) -> bytes | None:
        """Sends a request in protobuf's text format to the leader for a key."""
        region = self._ctl.region_of(key)
        return self._send(region, name, encoded(type_, f"{context_of(region)} {request}"))

    def _send(self, region: dict[str, Any], name: str, request: bytes) -> bytes | None:
        """Makes one call of gRPC at the leader of a region. Returns the response, if it has one."""
        words = curl_command(leader_address(region), f"tinykvpb.TinyKv/{name}")
        words += ["--max-time", "20"]
        done = subprocess.run(words, input=framed(request), capture_output=True, check=False)
        self._ctl.last = done  # A timeout shows it.
        return done.stdout[5:] if done.stdout else None


def follower_of(region: dict[str, Any]) -> Any:
    """Returns a peer that does not lead."""
    return next(peer for peer in region["peers"] if peer["store"] != region["leader"])


def context_of(region: dict[str, Any]) -> str:
    """Returns the context of a request, in protobuf's text format."""
    epoch = f"conf_ver: {region['conf_ver']} version: {region['version']}"
    return f"context {{ region_id: {region['region']} region_epoch {{ {epoch} }} }}"


def encoded(type_: str, text: str) -> bytes:
    """Converts a message from protobuf's text format."""
    command = ["protoc", f"--encode={type_}", f"{type_.partition('.')[0]}.proto"]
    folder = here().root / "proto"
    done = subprocess.run(
        command, input=text.encode(), capture_output=True, cwd=folder, check=False
    )
    if done.returncode != 0:
        raise Failure(f"protoc refuses a {type_}; see above", done.stderr.decode(errors="replace"))
    return done.stdout


def expect(what: str, found: object, wanted: object) -> None:
    """Raises a Failure if an answer is wrong."""
    if found != wanted:
        raise Failure(f"{what}: the cluster answers {found!r}, and not {wanted!r}")
