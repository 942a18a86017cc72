"""Tests whole programs: their exit, signals and forks, and those of the manual."""

import os
import re
import signal
import subprocess
import sys

import pytest

from .tools import ROOT, SOURCE, locked_keys, python_blocks, split

BEGINNING = """
import asyncio, multiprocessing, os, sys, threading, time
import tinykv_client as tkv
db = tkv.Database(sys.argv[1], lock_ttl=600)
def write(txn, name=""):
    txn.put(f"a{name}", "1")
    txn.put(f"z{name}", "1")
"""


def start(code, address):
    command = [sys.executable, "-c", BEGINNING + code, address]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def output_of(*words, **settings):
    done = subprocess.run(
        [sys.executable, *words], capture_output=True, text=True, timeout=120, **settings
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.parametrize(
    "code",
    [
        "db.run(write)",
        "async def body(txn): write(txn)\nasyncio.run(tkv.AsyncDatabase(sys.argv[1]).run(body))",
        "threading.Thread(target=lambda: (time.sleep(0.2), db.run(write))).start()",
    ],
    ids=["blocking", "asyncio", "a thread after the main one"],
)
def test_an_exit_without_close_is_silent_and_leaves_no_locks(db, address, code):
    split(address, "m")
    program = start(f"db.snapshot().get_many(['a', 'z'])\n{code}", address)
    assert (program.communicate(timeout=60), program.returncode) == (("", ""), 0)
    assert locked_keys(address) == []
    assert db.get("z") == b"1"


def test_ctrl_c_ends_a_wait_and_releases_the_locks(db, address):
    code = """
import signal
signal.signal(signal.SIGINT, signal.default_int_handler)
with db.transaction() as txn:
    txn.get_for_update("a")
    print("waiting", flush=True)
    txn.get_for_update("b", wait=600)
"""
    with db.transaction() as txn:
        txn.get_for_update("b")
        program = start(code, address)
        assert program.stdout.readline() == "waiting\n"
        program.send_signal(signal.SIGINT)
        errors = program.communicate(timeout=60)[1]
        assert (program.returncode, locked_keys(address)) == (-signal.SIGINT, ["b"]), errors


def test_a_forked_child_has_its_own_connections_and_spares_the_locks_of_its_parent(db, address):
    code = """
with db.transaction() as txn:
    txn.get_for_update("a")
    if (child := os.fork()) == 0:
        db.run(write, "-child")
        try:
            txn.commit()
        except tkv.ClosedError:
            txn.rollback()
            db.close()
            os._exit(7)
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 7
    write(txn)
"""
    output_of("-c", BEGINNING + code, address)
    assert [key for key, _ in db.snapshot().scan(prefix="z")] == [b"z", b"z-child"]


def test_forks_work_beside_cleanups_and_busy_threads(db, address):
    code = """
import signal
async def read():
    other = tkv.AsyncDatabase(sys.argv[1])
    while True:
        await asyncio.gather(other.get("a"), other.get("z"), other.put("big", bytes(20_000)))
for work in (lambda: list(db.watch()), lambda: asyncio.run(read())):
    threading.Thread(target=work, daemon=True).start()
for number in range(int(sys.argv[2])):
    db.run(write)
    if (child := os.fork()) == 0:
        signal.alarm(60)
        db.put(f"child/{number}", "1")
        os._exit(0)
    assert os.waitpid(child, 0)[1] == 0
os._exit(0)
"""
    split(address, "m")
    forks = 200 if os.environ.get("TINYKV_EACH_GRPCIO") else 15
    output_of("-c", BEGINNING + code, address, str(forks))
    assert len(list(db.snapshot().scan(prefix="child/"))) == forks


@pytest.mark.parametrize("is_preloaded", [False, True])
def test_greenlets_that_wait_for_a_lock_let_its_owner_run(db, address, is_preloaded):
    patch = "import gevent.monkey\ngevent.monkey.patch_all()\n"
    # gunicorn --preload imports the application, forks, and applies the patches in the child.
    fork = "db.get('n')\nif child := os.fork(): sys.exit(os.waitpid(child, 0)[1] != 0)\n"
    code = """
attempts = []
def count(txn):
    attempts.append(txn.add("n", wait=60))
    time.sleep(0.01)
gevent.joinall([gevent.spawn(db.run, count) for _ in range(30)], raise_error=True)
assert attempts == list(range(1, 31)), attempts
"""
    beginning = BEGINNING + fork + patch if is_preloaded else patch + BEGINNING
    output_of("-c", beginning + code, address)
    assert db.get("n") == b"30"


def test_the_programs_of_the_manual_work(address, tmp_path):
    def blocks(page):
        return [block.replace("127.0.0.1:2379", address) for block in python_blocks(page)]

    *guide, test = blocks(ROOT / "docs/use/python.md")
    for program in ("".join(guide), *blocks(SOURCE / "README.md")):
        promised = re.findall(r"# prints (.*)", program)
        assert promised and output_of("-c", program).splitlines() == promised
    [short] = blocks(ROOT / "README.md")
    assert output_of("-c", short) == "b'Suzhou'\n"
    (tmp_path / "test_it.py").write_text(test)
    assert "1 passed" in output_of("-m", "pytest", cwd=tmp_path)
    with pytest.raises(AssertionError, match="set TINYKV_DEV to its path"):
        output_of("-m", "pytest", cwd=tmp_path, env=os.environ | {"TINYKV_DEV": "missing"})


def test_the_job_queue_finishes_each_job_once(address):
    output = output_of(SOURCE / "examples/job_queue.py", "--address", address, "--jobs", "30")
    assert "each of 30 jobs was finished exactly once" in output
