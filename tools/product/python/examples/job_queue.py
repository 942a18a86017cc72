"""A job queue that finishes each job exactly once, although its workers are killed.

Usage: python job_queue.py [--address ADDRESS] [--jobs N]

It submits jobs that count primes, starts three workers, and kills one of them every half second.
A worker claims a job by moving it into the future. If the worker dies, the job becomes due again.

    QUEUE/due/TIME/JOB    the job's input; workers may claim it from TIME on
    QUEUE/result/JOB      its result
    QUEUE/finished        the number of results
"""

from __future__ import annotations

import argparse
import contextlib
import math
import subprocess
import sys
import time
import uuid

from tinykv_client import Database, Error, OutcomeUnknownError, Transaction, UnavailableError

WORKERS = 3
CLAIM_MS = 2000
KILL_SECONDS = 0.5


class Queue:
    """Each method is the body of a transaction."""

    def __init__(self, name: str) -> None:
        self.due, self.results, self.finished = (
            f"{name}/{part}" for part in ("due/", "result/", "finished")
        )

    def submit(self, txn: Transaction, job: str, work: bytes, delay_ms: int = 0) -> str:
        """Adds a job, and returns its key."""
        key = f"{self._due_at(txn, delay_ms)}/{job}"
        txn.put(key, work)
        return key

    def claim(self, txn: Transaction) -> tuple[str, bytes] | None:
        """Returns the new key and the input of a due job. Two claims of one job conflict."""
        due = next(txn.scan(self.due, self._due_at(txn, 1), limit=1), None)
        if due is None:
            return None
        key, work = due
        txn.delete(key)
        return self.submit(txn, key.decode().rpartition("/")[2], work, CLAIM_MS), work

    def finish(self, txn: Transaction, key: str, result: bytes) -> None:
        """Stores a result, unless the claim has passed to another worker. It can be repeated."""
        if txn.get(key) is not None:
            txn.delete(key)
            txn.put(self.results + key.rpartition("/")[2], result)
            # All workers need this key, so they wait for each other instead of having conflicts.
            txn.add(self.finished)

    def _due_at(self, txn: Transaction, delay_ms: int) -> str:
        """Uses the time in the timestamp, so the clocks of the workers do not matter."""
        return f"{self.due}{(txn.timestamp >> 18) + delay_ms:015}"


def count_primes(below: int) -> int:
    time.sleep(0.05)  # Real work takes a while.
    return sum(all(n % d for d in range(2, math.isqrt(n) + 1)) for n in range(2, below))


def work_forever(db: Database, queue: Queue) -> None:
    while True:
        # If a claim or a result was not written, the job becomes due again.
        with contextlib.suppress(OutcomeUnknownError, UnavailableError):
            if (claimed := db.run(queue.claim)) is None:
                time.sleep(0.1)
            else:
                key, work = claimed
                db.run(queue.finish, key, b"%d" % count_primes(int(work)))


def demonstrate(db: Database, address: str, jobs: int) -> None:
    name = f"queue-{uuid.uuid4().hex[:8]}"
    queue = Queue(name)
    results = db.watch(prefix=queue.results)
    with db.transaction() as txn:
        for job in range(1, jobs + 1):
            queue.submit(txn, str(job), b"%d" % (10 * job))
    command = [sys.executable, __file__, "--address", address, "--work-on", name]
    workers = [subprocess.Popen(command) for _ in range(WORKERS)]
    seen = kills = 0
    try:
        while seen < jobs:
            # A result shows that a worker has started. Otherwise, kills could prevent all work.
            if (first := results.poll(60)) is None:
                sys.exit("no worker has finished a job for a minute")
            seen += len(first.changes)
            until = time.monotonic() + KILL_SECONDS
            while (left := until - time.monotonic()) > 0 and (commit := results.poll(left)):
                seen += len(commit.changes)
            victim = workers.pop(0)
            victim.kill()
            victim.wait()
            kills += 1
            workers.append(subprocess.Popen(command))
            print(f"{seen} of {jobs} jobs are finished; killed worker {victim.pid}")
    finally:
        for worker in workers:
            worker.kill()
            worker.wait()
    end = db.snapshot()
    counts = (seen, len(list(end.scan(prefix=queue.results))), int(end.get(queue.finished) or 0))
    if counts != (jobs, jobs, jobs) or list(end.scan(prefix=queue.due)):
        sys.exit(f"expected {jobs} commits, results and counted jobs, but found {counts}")
    print(f"each of {jobs} jobs was finished exactly once, and {kills} workers were killed")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--address", default="127.0.0.1:2379", help="of a scheduler or a store")
    parser.add_argument("--jobs", type=int, default=100, metavar="N")
    parser.add_argument("--work-on", metavar="QUEUE", help="be a worker of this queue")
    options = parser.parse_args()
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    try:
        with Database(options.address, lock_ttl=1, isolation="serializable") as db:
            if options.work_on:
                work_forever(db, Queue(options.work_on))
            else:
                demonstrate(db, options.address, options.jobs)
    except (Error, ValueError) as error:
        sys.exit(f"{parser.prog}: {error}")
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
