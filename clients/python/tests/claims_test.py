"""Tests that a living worker keeps its job, and that a job is taken outside its transaction."""

import asyncio
import copy
import dataclasses
import pickle
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest
import tinykv_client as tkv
from tinykv_client import pack

from .tools import Network, code_of, lose_answer, wait_until

page = code_of("background-work.md")


@pytest.fixture
def queue(db):
    queue = tkv.Queue(db, "q")
    db.run(queue.submit, "work")
    return queue


def wait_for_renewals(db, job, count=2):
    """Reads the job with a queue of its own, so it also works beside asyncio."""
    queue, times = tkv.Queue(db, "q"), set()
    wait_until(lambda: times.add(queue.get(db.snapshot(), job.id).due) or len(times) > count)


def wait_for_end_of_renewals():
    wait_until(lambda: all(one.name != "tinykv-claim" for one in threading.enumerate()))


def test_the_manuals_worker_renews_its_claim(db, queue):
    def handle(payload):
        wait_for_renewals(db, job, 12)
        stop.set()
        return payload

    [job], stop = queue.scan(db.snapshot()), threading.Event()
    page.work(db, queue, handle, stop, claim=0.1)
    assert db.get(pack("result", job.id)) == b"work"
    wait_for_end_of_renewals()


def test_a_job_returns_after_its_worker_has_failed(db, queue):
    with pytest.raises(ZeroDivisionError), queue.take(claim=0.1) as job:
        wait_for_renewals(db, job)
        raise ZeroDivisionError
    assert queue.take(wait=60).attempts == 2


def test_renewals_go_on_after_errors(db, connect, queue, caplog):
    own = connect(timeout=0.5)
    wait_until(lambda: list(tkv.Queue(own, "q").scan(own.snapshot())))
    job, network = tkv.Queue(own, "q").take(claim=0.1), Network(own)
    network.rules["*"] = lose_answer
    with job:
        wait_until(lambda: f"the claim of job {job.id} may expire" in caplog.text)
        network.rules.clear()
        wait_for_renewals(db, job)


def test_a_renewal_neither_shortens_a_delay_nor_revives_a_job(db, connect, queue):
    network, other = Network(db), connect()
    with queue.take(claim=0.1) as job:
        other.run(tkv.Queue(other, "q").postpone, job.id, 3600)
        network.calls.clear()
        wait_until(lambda: network.calls.count("KvGet") > 2)
        assert queue.get(db.snapshot(), job).due > job.due + timedelta(minutes=59)
        other.run(tkv.Queue(other, "q").finish, job.id)
        wait_for_end_of_renewals()
    assert list(db.snapshot().scan()) == []


@pytest.mark.parametrize("isolation", ["snapshot", "serializable"])
def test_renewals_cause_no_conflict_for_a_slow_transaction(db, queue, isolation):
    with queue.take(claim=0.1) as job, db.transaction(isolation=isolation) as txn:
        txn.put("result", txn.get("input") or "none")
        wait_for_renewals(db, job)
        queue.finish(txn, job)
        time.sleep(0.2)
    assert list(db.snapshot().scan()) == [(b"result", b"none")]


async def test_a_claim_is_renewed_while_the_event_loop_is_blocked(db, async_db, queue):
    jobs = tkv.AsyncQueue(async_db, "q")
    async with await jobs.take(claim=0.1) as job:
        wait_for_renewals(db, job)
        await async_db.run(jobs.finish, job)
    assert list(db.snapshot().scan()) == []


def test_only_the_result_of_take_has_a_claim_to_keep(db, queue):
    job = queue.take(claim=600)
    assert tkv.Job(**dataclasses.asdict(job)) == job
    for other in (pickle.loads(pickle.dumps(job)), copy.deepcopy(job), *queue.scan(db.snapshot())):
        assert (other, other.due) == (job, job.due)
        with pytest.raises(ValueError, match="needs the result of take"), other:
            pass


@pytest.mark.parametrize("name_of", [lambda job: job, lambda job: job.id], ids=["job", "id"])
def test_a_take_inside_the_transaction_is_refused(db, async_db, queue, name_of):
    def finish(txn):
        queue.finish(txn, name_of(queue.take(claim=600)))

    def postpone_and_ignore_errors(txn):
        pytest.raises(tkv.Error, queue.postpone, txn, name_of(queue.take(claim=600)), 1)

    async def finish_in_task(txn):
        jobs = tkv.AsyncQueue(async_db, "q")
        await jobs.finish(txn, name_of(await asyncio.wait_for(jobs.take(claim=600), 60)))

    db.run(lambda txn: [queue.submit(txn, "") for _ in range(4)])
    for mistake in (finish, postpone_and_ignore_errors, None):
        with pytest.raises(tkv.RefusedError, match=r"call take\(\) before run\(\)"):
            db.run(mistake) if mistake else asyncio.run(async_db.run(finish_in_task))
    assert [job.attempts for job in queue.scan(db.snapshot())] == [1, 1, 1, 0, 0]


def test_a_batch_of_ids_that_was_taken_inside_the_transaction_is_refused(db, queue):
    def finish_all(txn):
        for job_id in [job.id for job in iter(queue.take, None)]:
            queue.finish(txn, job_id)

    db.run(queue.submit, "more work")
    pytest.raises(tkv.RefusedError, db.run, finish_all)


def test_a_cancellation_is_retried_if_another_thread_takes_the_job_meanwhile(db, queue):
    def cancel(txn):
        taken.append(pool.submit(queue.take, claim=600).result())
        queue.finish(txn, taken[0].id)

    taken = []
    with ThreadPoolExecutor(1) as pool:
        db.run(cancel)
    assert (len(taken), list(db.snapshot().scan())) == (2, [])
