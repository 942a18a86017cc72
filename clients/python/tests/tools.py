"""Helps the tests to split regions, to see locks, and to lose messages."""

import contextvars
import json
import os
import re
import subprocess
import time
from pathlib import Path
from types import SimpleNamespace

from tinykv_client import ConflictError, Refusal, RefusedError
from tinykv_client._channels import Code, Failure

ROOT = Path(__file__).resolve().parents[3]
SOURCE = ROOT / "clients/python"
BIN = Path(os.environ.get("TINYKV_DEV", ROOT / "build/release/bin/tinykv-dev")).parent


def python_blocks(page):
    return re.findall(r"```python\n(.*?)```", page.read_text(), re.DOTALL)


def code_of(page):
    """Returns the names that the Python code of a page in docs/use defines."""
    names = SimpleNamespace()
    exec("".join(python_blocks(ROOT / "docs/use" / page)), vars(names))
    return names


def web_service(address):
    """Returns the names of the web service of the manual."""
    names = SimpleNamespace()
    [code] = python_blocks(ROOT / "docs/examples/web-service.md")
    exec(code.replace("127.0.0.1:2379", address), vars(names))
    return names


def rival(call, *arguments):
    """Makes a call as another client would, even if the function of a run() is running."""
    return contextvars.Context().run(call, *arguments)


def wait_until(holds):
    end = time.monotonic() + 60
    while not holds():
        assert time.monotonic() < end
        time.sleep(0.02)


def ctl(address, *words, check=True):
    command = [BIN / "tinykv-ctl", "--address", address, "--json", *map(str, words)]
    done = subprocess.run(command, capture_output=True, text=True, check=check)
    return [json.loads(line) for line in done.stdout.splitlines()]


def collect_garbage(db, address, timestamp):
    """Deletes old versions until `timestamp` cannot be read any more."""
    wait_until(lambda: ctl(address, "gc", "run", "--before", "0s") and is_gone(db, timestamp))


def is_gone(db, timestamp):
    try:
        db.snapshot(timestamp).get("any")
    except RefusedError as error:
        return error.code is Refusal.WRONG_STATE
    return False


def split(address, *keys):
    def is_bound(key):
        last = [one for one in ctl(address, "region", "list") if one["start"] <= key][-1]
        if last["start"] != key:
            ctl(address, "region", "split", last["region"], key, check=False)
        return last["start"] == key

    for key in keys:
        wait_until(lambda key=key: is_bound(key))


def write_both(txn, value="new"):
    """Writes two keys that a split at "m" puts into different regions."""
    txn.put("a", value)
    txn.put("z", value)


def commits(txn):
    try:
        txn.commit()
    except ConflictError:
        return False
    return True


def locked_keys(address):
    locks = ctl(address, "locks")
    return [lock["key"] for lock in locks if "key" in lock and lock["kind"] != "reservation"]


def lose_request(_send):
    raise Failure("the test", Code.UNAVAILABLE, "the request is lost")


def lose_answer(send):
    send()
    raise Failure("the test", Code.UNAVAILABLE, "the answer is lost")


class Network:
    """Stands between one database and its servers, for all blocking calls.

    A rule gets a function that sends the request, and returns the answer.
    """

    def __init__(self, db):
        self.calls = []
        self.last_requests = {}  # by the name of the call
        self.rules = {}  # by the name of the call; "*" is for all others
        channels = db._connection.cluster().channels
        self._call, channels.call = channels.call, self._intercept

    def once(self, name, rule, then=None):
        """Applies `rule` to the next such call, and `then` to all calls after it."""

        def apply(send):
            if self.rules.pop(name, None) is None:  # Another thread was faster.
                return send()
            if then:
                self.rules["*"] = then
            return rule(send)

        self.rules[name] = apply

    def _intercept(self, address, path, body, timeout):
        name = path.rpartition("/")[2]
        self.calls.append(name)
        self.last_requests[name] = body
        rule = self.rules.get(name) or self.rules.get("*") or (lambda send: send())
        return rule(lambda: self._call(address, path, body, max(timeout, 10)))
