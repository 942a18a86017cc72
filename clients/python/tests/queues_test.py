"""Tests queues and expiring keys, one property at a time."""

import asyncio
import random
import threading
import pickle
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest
import tinykv_client as tkv
from tinykv_client import _heads, pack
from tinykv_client import _messages as pb

from .tools import Network, code_of, collect_garbage, commits, split, wait_until

page = code_of("background-work.md")


def submit_all(db, queue, payloads):
    db.run(lambda txn: [queue.submit(txn, str(payload)) for payload in payloads])


def take_all(queue):
    return list(iter(lambda: queue.take(claim=600), None))


def test_a_single_worker_takes_the_due_jobs_in_order(db):
    queue = tkv.Queue(db, "q")
    db.run(queue.submit, "later", delay=600)
    db.run(tkv.Queue(db, "q2").submit, "another queue")
    submit_all(db, queue, range(70))
    submit_all(db, queue, range(70, 80))
    assert [int(job.payload) for job in take_all(queue)] == list(range(80))
    assert [job.attempts for job in queue.scan(db.snapshot())] == [0] + [1] * 80


def test_no_job_is_missed_in_any_order_of_commits(connect, address, monkeypatch):
    monkeypatch.setattr(_heads, "_SCANNED_KEYS_MIN", 2)
    monkeypatch.setattr(_heads, "_KEPT_KEYS_MAX", 3)
    split(address, "\\x06tinykv.queue\\x00\\x01\\x05q\\x00\\x01\\x06e")
    db, draw = connect(), random.Random(1)
    queues = [tkv.Queue(one, "q") for one in (db, connect())]
    producers, due, empty_takes = [], set(), 0
    for _ in range(300):
        if (dice := draw.random()) < 0.2:
            txn = db.transaction()
            producers.append((txn, {queues[0].submit(txn, "") for _ in range(draw.randint(1, 5))}))
        elif dice < 0.4 and producers:
            txn, ids = producers.pop(draw.randrange(len(producers)))
            txn.commit()
            due |= ids
        elif job := draw.choice(queues).take(claim=600):
            assert job.id == min(due)
            due.remove(job.id)
        else:
            assert not due
            empty_takes += 1
    assert empty_takes > 0


def test_a_late_job_is_found_after_its_change_was_collected(db, address):
    queue, late = tkv.Queue(db, "q"), db.transaction()
    queue.submit(late, "late")
    wait_until(lambda: db.snapshot().time > late.time)
    assert queue.take() is None
    collect_garbage(db, address, late.commit())
    assert queue.take().payload == b"late"


def test_the_keys_of_finished_jobs_are_scanned_once(db):
    def record(send):
        scans.append(pb.ScanRequest.FromString(network.last_requests["KvScan"]))
        answer = send()
        pairs = pb.ScanResponse.FromString(answer).pairs
        if len(pairs) == scans[-1].limit:
            scans[-1].end_key = pairs[-1].key
        return answer

    network, scans = Network(db), []
    network.rules["KvScan"] = record
    for jobs in (100, 1, 1):
        queue, late = tkv.Queue(db, "q"), db.transaction()  # A new object forgets nothing.
        queue.submit(late, "late")
        submit_all(db, queue, range(jobs))
        taken = take_all(queue)
        late.commit()
        taken += take_all(queue)
        db.run(lambda txn: [queue.finish(txn, job) for job in taken])  # noqa: B023
        assert len(taken) == jobs + 1
    assert len(scans) > 3
    assert all(one.end_key <= then.start_key for one, then in zip(scans, scans[1:], strict=False))


def test_an_abandoned_job_returns_and_only_one_worker_finishes_it(db):
    queue = tkv.Queue(db, "q")
    job_id = db.run(queue.submit, "work")
    first, second = queue.take(claim=0.1), queue.take(wait=60, claim=600)
    assert (second.id, second.payload, first.attempts, second.attempts) == (job_id, b"work", 1, 2)
    db.run(queue.postpone, second, 0)
    db.run(queue.postpone, queue.take(claim=0.1), 30 * 86_400)
    time.sleep(0.1)
    assert queue.take() is None
    both = [db.transaction(), db.transaction()]
    for txn, job in zip(both, (first, second), strict=True):
        queue.finish(txn, job)
    assert list(map(commits, both)) == [True, False]
    with pytest.raises(tkv.JobFinishedError), db.transaction() as txn:
        txn.put("result", "")
        pytest.raises(tkv.JobFinishedError, queue.finish, txn, second)
    pytest.raises(tkv.JobFinishedError, db.run, queue.postpone, second, 1)
    assert list(db.snapshot().scan()) == []


def test_a_pickled_job_with_an_expired_claim_can_be_postponed(db):
    queue = tkv.Queue(db, "q")
    db.run(queue.submit, "work")
    late = pickle.loads(pickle.dumps(queue.take(claim=0.1)))
    assert queue.take(wait=60, claim=600).attempts == 2
    db.run(queue.postpone, late, 0)
    assert queue.take().attempts == 3


def test_a_job_is_moved_and_cancelled_by_its_id(db):
    queue = tkv.Queue(db, "q")
    db.put("reminder", job_id := db.run(queue.submit, "call"))
    with db.transaction() as txn:
        queue.postpone(txn, txn.get("reminder"), 600)
    assert queue.take() is None
    assert queue.get(db.snapshot(), job_id).due == txn.time + timedelta(seconds=600)
    with pytest.raises(tkv.JobFinishedError, match="not from this queue"):
        db.run(tkv.Queue(db, "another").finish, job_id)
    assert [db.run(page.cancel, queue, job_id) for _ in range(2)] == [True, False]
    assert list(db.snapshot().scan(prefix=pack("tinykv.queue"))) == []


def test_eight_workers_work_at_once_and_seldom_collide(db, connect):
    def handle(payload):
        if all_work.wait() == 0:  # The next claims begin together, which is the worst case.
            rounds.append(payload)
        return payload

    def work(own):
        page.work(own, tkv.Queue(own, "q"), handle, stop, claim=600)

    jobs, rounds, stop = 200, [], threading.Event()
    all_work, workers = threading.Barrier(8, timeout=60), [connect() for _ in range(8)]
    networks = list(map(Network, workers))
    submit_all(db, tkv.Queue(db, "q"), range(jobs))
    with ThreadPoolExecutor(8) as pool:
        running = pool.map(work, workers)
        try:
            wait_until(lambda: len(rounds) == jobs // 8)
        finally:
            stop.set()
            list(running)
    results = [int(value) for _, value in db.snapshot().scan(prefix=pack("result"))]
    assert results == list(range(jobs))
    # If all chose the oldest job, each job would need up to 4.5 claims on average.
    claims = sum(network.calls.count("KvPrewrite") for network in networks) - jobs
    assert claims < 2 * jobs


def test_a_key_expires_by_the_time_of_its_reader(db, monkeypatch):
    keys = tkv.ExpiringKeys(db, "e")
    monkeypatch.setattr(time, "time", lambda real=time.time: real() + 10**8)  # A wrong clock.
    with db.transaction() as txn:
        keys.put(txn, "a", "1", ttl=600)
        keys.put(txn, "a", "2", ttl=0.2)
        keys.put(txn, "b", "", ttl=30 * 86_400)
        assert dict(keys.scan(txn)) == {b"a": b"2", b"b": b""}
    end = txn.time + timedelta(seconds=0.2)
    wait_until(lambda: db.snapshot().time > end)
    expiry = ((txn.timestamp >> 18) + 200) << 18
    assert keys.get(db.snapshot(expiry), "a") is None
    just_before = b"2" if txn.commit_timestamp < expiry else None
    assert keys.get(db.snapshot(expiry - 1), "a") == just_before
    assert (db.run(keys.get, "a"), list(keys.scan(db.snapshot()))) == (None, [(b"b", b"")])
    assert (list(keys.scan(db.snapshot(), prefix="a")), keys.sweep(), keys.sweep()) == ([], 1, 0)
    db.run(keys.delete, "b")
    assert list(db.snapshot().scan()) == []


def test_a_put_with_the_remaining_ttl_keeps_the_expiry(db):
    def count(txn):
        keys.put(txn, "a", "2", ttl=keys.ttl(txn, "a"))

    keys = tkv.ExpiringKeys(db, "e")
    with db.transaction() as txn:
        keys.put(txn, "a", "1", ttl=600)
        keys.put(txn, "b", "1", ttl=0.001)
    wait_until(lambda: db.snapshot().time > txn.time)
    db.run(count)
    now = db.snapshot()
    assert now.time + timedelta(seconds=keys.ttl(now, "a")) == txn.time + timedelta(seconds=600)
    assert (keys.get(now, "a"), keys.ttl(now, "b"), keys.ttl(now, "c")) == (b"2", None, None)


def test_only_an_older_session_is_renewed(db):
    sessions = tkv.ExpiringKeys(db, "sessions")
    young, old = (db.run(page.log_in, sessions, "ann", ttl) for ttl in (1800, 1600))
    network = Network(db)
    assert db.run(page.user_of, sessions, young) == b"ann"
    assert "KvPrewrite" not in network.calls
    assert db.run(page.user_of, sessions, old) == b"ann"
    assert sessions.ttl(db.snapshot(), old) > 1600


def test_sweepers_delete_each_expired_key_once_and_spare_a_renewed_one(db, connect):
    def sweep(own):
        return tkv.ExpiringKeys(own, "e").sweep()

    def renew_meanwhile(send):
        db.run(keys.put, "000", "new", ttl=600)
        answer = send()
        others.extend(pool.submit(sweep, own) for own in sweepers[1:])
        return answer

    keys, sweepers = tkv.ExpiringKeys(db, "e"), [connect(timeout=60) for _ in range(3)]
    with db.transaction() as txn:
        for number in range(600):
            keys.put(txn, f"{number:03}", "old", ttl=0.001)
    wait_until(lambda: db.snapshot().time > txn.time)
    others = []
    Network(sweepers[0]).once("KvPrewrite", renew_meanwhile)
    with ThreadPoolExecutor(2) as pool:
        assert sweep(sweepers[0]) + sum(other.result() for other in others) == 599
    assert list(keys.scan(db.snapshot())) == [(b"000", b"new")]
    assert len(list(db.snapshot().scan())) == 2


async def test_asyncio_shares_jobs_and_keys_with_threads(db, address):
    async def work(own, queue):
        while job := await queue.take(claim=600):
            await own.run(queue.postpone, job, 600)
            await own.run(queue.finish, job)
            done.append(int(job.payload))

    done = []
    submit_all(db, tkv.Queue(db, "q"), range(50))
    async with tkv.AsyncDatabase(address, isolation="serializable", timeout=60) as own:
        queue, keys = tkv.AsyncQueue(own, "q"), tkv.AsyncExpiringKeys(own, "e")
        assert (await own.run(queue.get, await own.run(queue.submit, "50"))).payload == b"50"
        assert len([job async for job in queue.scan(await own.snapshot())]) == 51
        await asyncio.gather(*(work(own, queue) for _ in range(20)))
        assert await queue.take(wait=0.15) is None
        for key, ttl in [("a", 600), ("b", 600), ("c", 0.001)]:
            await own.run(keys.put, key, "1", ttl=ttl)
        await own.run(keys.delete, "b")
        assert 0 < await own.run(keys.ttl, "a") <= 600
        while await own.run(keys.get, "c"):
            pass
        assert [pair async for pair in keys.scan(await own.snapshot())] == [(b"a", b"1")]
        assert await keys.sweep() == 1
    assert sorted(done) == list(range(51))
    assert db.run(tkv.ExpiringKeys(db, "e").get, "a") == b"1"


def test_wrong_arguments_are_refused(db):
    queue, keys, txn = tkv.Queue(db, "q"), tkv.ExpiringKeys(db, "e"), db.transaction()
    db.run(queue.submit, "")
    job = queue.take()
    for kind, call in [
        (TypeError, lambda: tkv.AsyncQueue(db, "q")),
        (TypeError, lambda: tkv.ExpiringKeys(tkv.AsyncDatabase(), "e")),
        (TypeError, lambda: queue.submit(db, "")),
        (TypeError, lambda: queue.submit(txn, {})),
        (TypeError, lambda: queue.finish(txn, None)),
        (TypeError, lambda: queue.get(db, job)),
        (TypeError, lambda: keys.get(db, "a")),
        (TypeError, lambda: keys.ttl(db, "a")),
        (TypeError, lambda: keys.put(db.snapshot(), "a", "", ttl=1)),
        (TypeError, lambda: keys.put(txn, "a", "", ttl=None)),
        (ValueError, lambda: tkv.Queue(db, "")),
        (ValueError, lambda: queue.submit(txn, "", delay=-1)),
        (ValueError, lambda: queue.take(claim=0)),
        (ValueError, lambda: queue.take(wait=-1)),
        (ValueError, lambda: tkv.Queue(db, "another").finish(txn, job)),
        (ValueError, lambda: queue.finish(txn, job.payload)),
        (ValueError, lambda: keys.put(txn, "a", "", ttl=0)),
    ]:
        pytest.raises(kind, call)
    assert txn.commit() == txn.timestamp
