"""Tests run() with each way in which Python can wrap an error, or delay a function."""

import asyncio
import contextlib
import dataclasses
import functools
import itertools
import threading
import weakref
from concurrent.futures import Future, ThreadPoolExecutor

import pytest
import tinykv_client as tkv

pytestmark = pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")


@pytest.fixture
def run_async(async_db):
    return lambda *call: asyncio.run(async_db.run(*call))


def throw(error, cause=None):
    raise error from cause


# Each gets the transaction and its conflict.
REACTIONS = [
    lambda txn, error: throw(RuntimeError("wrapped"), error),
    lambda txn, error: throw(KeyError("without a cause")),
    lambda txn, error: throw(ExceptionGroup("", [OSError(), ExceptionGroup("", [error])])),  # noqa: F821
    lambda txn, error: throw(tkv.ConflictError("a copy")),
    lambda txn, error: throw(tkv.UnavailableError("another error of the client")),
]


@pytest.mark.parametrize("in_commit", [False, True])
def test_a_conflict_is_retried_whatever_becomes_of_it(db, run_async, in_commit):
    def begin(txn):
        attempts.append(txn)
        txn.put("k", "1")
        if len(attempts) == 1:
            db.put("k", "0")
        return txn.commit() if in_commit else txn.add("k")

    def body(txn, react):
        try:
            begin(txn)
        except tkv.ConflictError as error:
            react(txn, error)

    async def async_body(txn, react):
        try:
            await begin(txn)
        except tkv.ConflictError as error:
            react(txn, error)

    ignoring = [] if in_commit else [lambda txn, error: None]
    for react, is_async in itertools.product(REACTIONS + ignoring, (False, True)):
        attempts = []
        run_async(async_body, react) if is_async else db.run(body, react)
        assert (len(attempts), db.get("k")) == (2, b"1" if in_commit else b"2")


async def test_the_loser_of_a_deadlock_in_a_task_group_is_retried(db, address):
    async def move(txn, first, second):
        await txn.add(first)
        has_lock[first].set()
        await has_lock[second].wait()
        async with asyncio.TaskGroup() as group:
            group.create_task(txn.add(second, wait=60))
            group.create_task(txn.add(f"own-{first}"))
            group.create_task(txn.get("price"))

    has_lock = {key: asyncio.Event() for key in "ab"}
    async with tkv.AsyncDatabase(address, isolation="serializable", timeout=60) as own:
        await asyncio.gather(own.run(move, "a", "b"), own.run(move, "b", "a"))
    assert [value for _, value in db.snapshot().scan()] == [b"2", b"2", b"1", b"1"]


def test_the_conflict_of_another_transaction_is_not_retried(db):
    def body(_txn):
        attempts.append(late := db.transaction())
        late.put("k", "1")
        db.put("k", "2")
        late.commit()

    attempts = []
    pytest.raises(tkv.ConflictError, db.run, body)
    assert len(attempts) == 1


def write(txn):
    txn.put("late", "1")


def generator(txn):
    yield write(txn)


async def coroutine(txn):
    write(txn)


async def async_generator(txn):
    yield write(txn)


class Repository:
    def __init__(self, txn=None):
        self.txn = txn

    def __call__(self, txn=None):
        yield write(txn or self.txn)


@dataclasses.dataclass
class Report:
    content: object


def half_done(txn):
    steps = (write(txn) for _ in range(2))
    next(steps)
    return steps


DELAYS = [
    *(generator, async_generator, Repository(), half_done),
    *(contextlib.contextmanager(generator), contextlib.asynccontextmanager(async_generator)),
    lambda txn: Repository(txn)(),
    lambda txn: (txn.put(key, "1") for key in "ab"),
    lambda txn: map(txn.delete, "ab"),
    lambda txn: filter(lambda key: txn.put(key, "1"), "ab"),
    lambda txn: itertools.starmap(txn.put, ["ab"]),
    lambda txn: enumerate(itertools.chain(generator(txn))),
    lambda txn: functools.partial(write, txn),
    lambda txn: lambda: write(txn),
    lambda txn: threading.Thread(target=write, args=(txn,)),
    lambda txn: [1, coroutine(txn)],
    lambda txn: {"steps": generator(txn)},
    lambda txn: Report(generator(txn)),
    lambda txn: [Report({"steps": [map(txn.delete, "ab")]})],
    lambda txn: Report(lambda: write(txn)),
]


def body_with(txn, delay):
    txn.put("early", "1")
    return delay(txn)


async def async_body_with(txn, delay):
    return body_with(txn, delay)


def test_a_function_whose_body_has_not_run_is_refused(db, run_async):
    @functools.wraps(coroutine)
    async def without_await(txn):
        return body_with(txn, coroutine)

    hidden = (functools.partial(generator), functools.cache(generator), Repository())
    for function in (generator, coroutine, async_generator, *hidden):
        pytest.raises(TypeError, db.run, function)
    pytest.raises(TypeError, db.run, body_with, coroutine)
    for call in ([without_await], [async_body_with, lambda txn: txn.get("a")]):
        with pytest.raises(TypeError, match="nothing is committed"):
            run_async(*call)
    for plain in (write, lambda txn: (coroutine(txn), None)[1]):
        with pytest.raises(TypeError, match="needs a function with `async def`"):
            run_async(plain)
    assert list(db.snapshot().scan()) == []


def failed_future(_txn):
    future = Future()
    future.set_exception(KeyError("an outcome that the caller wants to see"))
    return future


def test_work_that_may_need_the_transaction_is_refused(db, run_async):
    right = [lambda txn: Future(), failed_future, lambda txn: (txn.timestamp for _ in "ab")]
    only_async = [coroutine, lambda txn: asyncio.get_running_loop().create_future()]
    calls = [functools.partial(db.run, body_with, one) for one in DELAYS + right]
    calls += [
        functools.partial(run_async, async_body_with, one) for one in DELAYS + right + only_async
    ]
    for call in calls:
        pytest.raises(TypeError, call)
        assert db.get("early") is None


def test_a_task_or_a_thread_that_still_has_the_transaction_is_refused(db, run_async):
    def start_thread(txn, argument):
        threading.Thread(target=lambda _: is_over.wait(60), args=(argument(txn),)).start()

    async def wait(_argument):
        await asyncio.sleep(60)

    async def start_task(txn, argument):
        txn.put("early", "1")
        tasks.append(asyncio.create_task(wait(argument(txn))))
        kept.append(txn)

    is_over, tasks, kept = threading.Event(), [], []
    try:
        pytest.raises(TypeError, db.run, start_thread, lambda txn: txn).match("unfinished Thread")
        pytest.raises(TypeError, run_async, start_task, lambda txn: txn).match("Task")
        assert db.get("early") is None
        db.run(start_thread, kept.append)
        run_async(start_task, lambda txn: txn.timestamp)
        assert db.get("early") == b"1"
    finally:
        is_over.set()


def test_a_call_in_a_pool_that_still_has_the_transaction_is_refused(db, run_async):
    def late(_argument):
        is_over.wait(60)

    def submit(txn):
        pool.submit(late, txn)

    def submit_indirectly(txn):
        pool.map(lambda _: late(Repository(txn)), "a")

    def forget_await(txn):
        asyncio.get_running_loop().run_in_executor(pool, late, Repository(txn))

    is_over = threading.Event()
    with ThreadPoolExecutor(2) as pool:
        try:
            pool.submit(int).result()
            # The pool has an idle thread, then starts one, and then has to queue the calls.
            for delay in (submit, submit, submit, submit_indirectly):
                pytest.raises(TypeError, db.run, body_with, delay).match("unfinished Future")
            pytest.raises(TypeError, run_async, async_body_with, forget_await)
            assert db.get("early") is None
        finally:
            is_over.set()


def test_calls_in_a_pool_that_are_done_or_foreign_are_no_obstacle(db):
    def hold_the_worker(txn):
        future = pool.submit(lambda same: (has_callback.wait(60), write(same)), txn)
        future.add_done_callback(lambda _: is_over.wait(60))
        has_callback.set()
        future.result()

    def use_own_pool(txn):
        with ThreadPoolExecutor() as own:
            own.submit(write, txn)

    def keep(txn):
        service.txn = txn
        pool.submit(is_over.wait, 60)
        write(txn)

    has_callback, is_over, service = threading.Event(), threading.Event(), Repository()
    with ThreadPoolExecutor(8) as pool:
        try:
            pool.submit(lambda _: is_over.wait(60), service)
            for body in (hold_the_worker, use_own_pool, keep, lambda t: list(pool.map(write, [t]))):
                db.delete("late")
                pool.submit(db.run, body).result()
                assert db.get("late") == b"1"
        finally:
            is_over.set()


def test_the_check_runs_no_code_of_a_result(db):
    class Lazy(list):
        def __iter__(self):
            raise AssertionError

    dead = weakref.proxy(Repository())
    for result in (Lazy([1]), [dead], (one for one in (dead,))):
        assert db.run(lambda txn, same: same, result) is result


def test_a_function_that_ends_its_transaction_after_a_conflict_is_not_retried(db, run_async):
    def body(txn):
        txn.put("k", "1")
        db.put("k", "0")
        try:
            txn.commit()
        except tkv.ConflictError:
            return "taken"

    async def async_body(txn):
        txn.put("k", "1")
        db.put("k", "0")
        try:
            await txn.add("k")
        except tkv.ConflictError:
            await txn.rollback()
            return "taken"

    for call in (lambda: db.run(body), lambda: run_async(async_body)):
        with pytest.warns(tkv.UnfinishedWorkWarning, match="not retried"):
            assert call() == "taken"


def test_a_lock_that_is_cancelled_before_it_began_is_not_needed(db, run_async):
    async def body(txn, lock, waits):
        txn.put("a", str(next(numbers)))
        task = asyncio.create_task(lock(txn))
        task.cancel()
        if waits:
            await asyncio.wait([task])

    numbers = itertools.count()
    locks = (lambda txn: txn.get_for_update("b"), lambda txn: txn.get_many_for_update(["b"]))
    for number, call in enumerate(itertools.product(locks, (False, True))):
        run_async(body, *call)
        assert db.get("a") == b"%d" % number


@pytest.mark.filterwarnings("error")
def test_lazy_results_that_do_not_need_the_transaction_are_returned(db, async_db):
    async def scan(txn):
        return txn.scan()

    async def main():
        assert await async_db.run(lambda txn: txn.get("a")) == b"1"
        return [pair async for pair in await async_db.run(scan)]

    db.put("a", "1")
    assert list(db.run(lambda txn: txn.scan())) == asyncio.run(main()) == [(b"a", b"1")]
    assert list(db.run(lambda txn: (key for key, _ in txn.scan()))) == [b"a"]
    assert list(db.run(lambda txn: map(int, [txn.get("a")]))) == [1]
    assert db.run(lambda txn: txn).commit_timestamp
    assert db.run(lambda txn: Report([Repository(txn), txn, txn.scan(), Future()])).content


async def test_a_forgotten_await_commits_nothing(db, async_db):
    queue, keys = tkv.AsyncQueue(async_db, "q"), tkv.AsyncExpiringKeys(async_db, "e")
    await async_db.run(queue.submit, "job")
    job = await queue.take()
    for call in [
        lambda txn: txn.rollback(),
        lambda txn: txn.get("a"),
        lambda txn: txn.get_many(["a"]),
        lambda txn: txn.get_for_update("a"),
        lambda txn: txn.get_many_for_update(["a"]),
        lambda txn: txn.read_and_lock(["b"], ["a"]),
        lambda txn: queue.submit(txn, ""),
        lambda txn: queue.finish(txn, job),
        lambda txn: queue.postpone(txn, job, 1),
        lambda txn: keys.put(txn, "a", "", ttl=1),
        lambda txn: keys.delete(txn, "a"),
    ]:
        with pytest.raises(TypeError, match="was not awaited"):
            async with async_db.transaction() as txn:
                txn.put("a", "1")
                call(txn)
    assert db.get("a") is None


def test_a_call_that_was_cancelled_before_it_began_commits_nothing(db, run_async):
    async def body(txn):
        txn.put("a", "1")
        task = asyncio.create_task(txn.add("b"))
        task.cancel()
        await asyncio.wait([task])

    with pytest.raises(TypeError, match="cancelled before it began"):
        run_async(body)
    assert db.get("a") is None


def test_the_function_may_end_its_transaction(db):
    db.run(lambda txn: (txn.put("a", "1"), txn.rollback()))
    db.run(lambda txn: (txn.put("b", "1"), txn.commit()))
    assert list(db.snapshot().scan()) == [(b"b", b"1")]
