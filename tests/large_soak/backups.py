"""Makes backups, and deletes ranges with their history while backups and a stream read them."""

import random
import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from tinykv.console import Failure
from tinykv.soak.cluster import wait_until

from ..cluster.dead_client import curl_command, field, framed
from .clients import Clients, bounds_of
from .commands import PATIENT, CommandFailed
from .model import Batch, Method, Scan
from .shapes import SCRATCH, end_of
from .stream import Stream, reports_deletion
from .tasks import goal

DATA_AGREES = "the data agrees with the model"
RESTORES = "the last backup restores"
READERS_FAIL = "deleting a range fails its readers"

# Each round begins when this share of the data is written. It deletes a range, with or without a
# backup. Backups read the whole cluster, so they take less time in the early rounds.
ROUNDS = ((0.15, True), (0.4, True), (0.7, False), (0.9, False))

STREAM_SECONDS_MAX = 300.0
DESTROY_SECONDS_MAX = 300  # client-go waits as long.
EMPTY_RESPONSE = bytes(5)


@dataclass(frozen=True)
class Backup:
    """A complete backup."""

    folder: Path
    timestamp: int
    has_raw_keys: bool = True


class Backups:
    """The backups and the range deletions of a run. One thread at a time may use it."""

    def __init__(self, clients: Clients, folder: Path, tell: Callable[[str], None]) -> None:
        self.chain: list[Backup] = []  # The first one is full, and the others are incremental.
        # These ran beside a deletion and have succeeded. So they must have all the deleted keys.
        self.overlapped: list[Backup] = []
        self.deletions = 0
        self.failed_backups = 0
        self._clients = clients
        self._folder = folder
        self._tell = tell
        self._random = random.Random(f"deletions {clients.seed}")

    def run_rounds(self, progress: Callable[[], float]) -> None:
        """Runs all rounds. `progress` returns the share of the data that is written."""
        clients = self._clients
        batches = empty = clients.model.batches["scratch"]
        needs_backup = False
        for share, has_backup in ROUNDS:
            stream = Stream(clients, SCRATCH)
            for batch in empty:
                clients.write(batch, Method.LOAD)
            if needs_backup:
                self.make()  # It replaces the failed one, and has keys that this round deletes.
            needs_backup = has_backup
            while progress() < share:
                clients.tasks.pause()
            first = self._random.randrange(len(batches) - 1)
            empty = batches[first : first + self._random.choice([1, 2])]
            self._delete_beside_readers(empty, stream, has_backup)
            with goal(DATA_AGREES):
                for is_raw in (False, True):
                    end = bounds_of(batches[-1])[1] if is_raw else end_of(SCRATCH)
                    clients.scan(Scan(SCRATCH, end, clients.model.latest, is_raw=is_raw))

    def make(self) -> None:
        """Makes the next backup of the chain."""
        folder = self._folder / f"backup-{len(self.chain) + 1}"
        words = ["--base", str(self.chain[-1].folder)] if self.chain else []
        with goal(RESTORES):
            made = self._clients.cluster.ask("backup", "--to", str(folder), *words)[0]
        self.chain.append(Backup(folder, int(made["timestamp"])))
        self._tell(f"{folder.name} has {made['records']} records, after {made['seconds']:.0f} s")

    def _delete_beside_readers(self, batches: list[Batch], stream: Stream, backup: bool) -> None:
        clients = self._clients
        now = clients.cluster.timestamp()
        clients.model.advance(now)
        wait_until(lambda: stream.lag_behind(now), STREAM_SECONDS_MAX, clients.tasks.pause)
        folder = self._folder / f"overlapped-{self.deletions + 1}"
        reader = None
        if backup:
            past = Backup(folder, now, has_raw_keys=False)  # Raw keys have no past.
            reader = clients.tasks.start(READERS_FAIL, lambda: self._overlap(past))
            while reader.is_alive() and not folder.exists():
                clients.tasks.pause()
        stream.may_fail = True
        self._destroy(batches)
        wait_until(
            lambda: "" if stream.has_failed else "the stream of a deleted range does not fail",
            STREAM_SECONDS_MAX,
            clients.tasks.pause,
        )
        while reader and reader.is_alive():
            clients.tasks.pause()
        self.deletions += 1

    def _overlap(self, backup: Backup) -> None:
        commands = self._clients.commands
        words = [*PATIENT, "backup", "--to", str(backup.folder), "--at", str(backup.timestamp)]
        words += ["--without", "raw-keys"]

        def attempt() -> None:
            try:
                commands.objects(self._clients.cluster.address, *words)
            except CommandFailed as error:
                if not reports_deletion(error):
                    raise
                self.failed_backups += 1
                self._tell("a backup has failed because of the deleted range, as it should")
                self._check_unusable(backup.folder)
            else:
                self.overlapped.append(backup)

        commands.insist(attempt)

    def _check_unusable(self, folder: Path) -> None:
        try:
            self._clients.commands.objects(
                self._clients.cluster.address, "verify-backup", str(folder)
            )
        except CommandFailed:
            shutil.rmtree(folder, ignore_errors=True)  # The command may have created none.
        else:
            raise Failure(f"verify-backup accepts {folder}, although the backup has failed")

    def _destroy(self, batches: list[Batch]) -> None:
        """Calls UnsafeDestroyRange of rangepb.proto, for which tinykv-ctl has no command."""
        clients, cluster = self._clients, self._clients.cluster
        steps = [clients.model.begin(batch, Method.DESTROY, deletes=True) for batch in batches]
        start, end = bounds_of(batches[0])[0], bounds_of(batches[-1])[1]
        frame = framed(field(2, start) + field(3, end))

        def attempt() -> None:
            store = cluster.running_store()
            command = curl_command(store.address, "tikvpb.Tikv/UnsafeDestroyRange")
            command += ["--max-time", str(DESTROY_SECONDS_MAX)]
            response = b"".join(clients.commands.lines(command, frame))
            if response != EMPTY_RESPONSE:
                raise CommandFailed(f"UnsafeDestroyRange has answered {response!r}", "")

        # The manual says to repeat the call after an error.
        has_met_fault = cluster.watch_faults()
        clients.commands.insist(attempt, lambda _error: has_met_fault())
        now = cluster.timestamp()
        for step in steps:
            clients.model.end(step, now)
        self._tell(f"deleted {sum(len(one.indexes) for one in batches)} keys with their history")
