"""A job queue that finishes each job exactly once, although its workers are killed.

Usage: python job_queue.py [--address ADDRESS] [--jobs N]

It submits jobs that count primes, starts three workers, and kills one of them every half second.
If a worker dies, its claim expires, and another worker takes the job.

    QUEUE/result/JOB      the result of a job
    QUEUE/finished        the number of results
"""

import argparse
import contextlib
import math
import subprocess
import sys
import time
import uuid

from tinykv_client import (
    Database,
    Error,
    Job,
    JobFinishedError,
    OutcomeUnknownError,
    Queue,
    Transaction,
    UnavailableError,
)

WORKERS = 3
CLAIM_SECONDS = 2
KILL_SECONDS = 0.5


def count_primes(below: int) -> int:
    time.sleep(0.05)  # Real work takes a while.
    return sum(all(n % d for d in range(2, math.isqrt(n) + 1)) for n in range(2, below))


def work_forever(db: Database, name: str) -> None:
    def finish(txn: Transaction, job: Job, result: int) -> None:
        queue.finish(txn, job)
        txn.put(f"{name}/result/{job.id}", str(result))
        # All workers need this key, so they wait for each other instead of having conflicts.
        txn.add(f"{name}/finished")

    queue = Queue(db, name)
    while True:
        # If a claim or a result was not written, the job becomes due again.
        with contextlib.suppress(JobFinishedError, OutcomeUnknownError, UnavailableError):
            if job := queue.take(wait=60, claim=CLAIM_SECONDS):
                with job:
                    db.run(finish, job, count_primes(int(job.payload)))


def demonstrate(db: Database, address: str, jobs: int) -> None:
    name = f"queue-{uuid.uuid4().hex[:8]}"
    queue, prefix = Queue(db, name), f"{name}/result/"
    results = db.watch(prefix=prefix)
    with db.transaction() as txn:
        for job in range(1, jobs + 1):
            queue.submit(txn, str(10 * job))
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
    counts = (seen, len(list(end.scan(prefix=prefix))), int(end.get(f"{name}/finished") or 0))
    if counts != (jobs, jobs, jobs) or list(queue.scan(end)):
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
        with Database(options.address, lock_ttl=1) as db:
            if options.work_on:
                work_forever(db, options.work_on)
            else:
                demonstrate(db, options.address, options.jobs)
    except (Error, ValueError) as error:
        sys.exit(f"{parser.prog}: {error}")
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
