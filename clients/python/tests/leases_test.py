"""Tests the waits of leases. serializable_test.py tests what a lease protects."""

import asyncio
import os
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import tinykv_client as tkv


def test_a_candidate_can_wait_and_ask_for_the_holder(db):
    first, second = db.lease("l", ttl=600, label="the first"), db.lease("l", ttl=600)
    assert (second.holder(), first.acquire(), second.holder()) == (None, True, "the first")
    assert not second.acquire(wait=0.2)
    with ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(second.acquire, wait=60)
        first.release()
        assert waiting.result() and first.holder().endswith(f":{os.getpid()}")
    db.put("l/holder", "older-client")
    assert first.holder() == "older-client"


def test_with_statements_exclude_each_other_even_on_one_object(db, async_db):
    def in_thread(lease):
        with lease:
            steps.append("in")
            time.sleep(0.05)
            steps.append("out")

    async def in_task(lease):
        async with lease:
            steps.append("in")
            assert await lease.holder() == "task"
            steps.append("out")

    async def main():
        await asyncio.gather(*map(in_task, [async_db.lease("l", ttl=600, label="task")] * 2))

    steps, shared = [], db.lease("l", ttl=600)
    with ThreadPoolExecutor(3) as pool:
        threads = pool.map(in_thread, [shared, shared, db.lease("l", ttl=600)])
        asyncio.run(main())
        list(threads)
    assert (steps, shared.holder()) == (["in", "out"] * 5, None)


def test_the_end_of_a_with_statement_reports_a_lost_lease(db):
    lease = db.lease("l", ttl=600)
    with pytest.raises(tkv.LeaseLostError), lease:
        db.put("l/expiry", "1")
    with pytest.raises(KeyError), lease:
        raise KeyError
    assert lease.holder() is None
