"""Lets ./tinykv clients call the clients for Python. ../README.md describes the commands.

Usage: driver.py tinykv-client|tikv-client|tikv-python raw|txn ADDRESS [FOLDER_OF_CERTIFICATES]
"""

import os
import sys

NONE = b"-"  # Stands for a missing value or for the open end of a range.


def tinykv_database(address, folder=None):
    """Returns a database of our own package."""
    from tinykv_client import Database, Tls

    names = ("ca.crt", "writer.crt", "writer.key")
    return Database(address, tls=folder and Tls(*(f"{folder}/{name}" for name in names)))


def tinykv_raw(*where):
    """Returns the raw commands of our own package. It has no calls for batches."""
    raw = tinykv_database(*where).raw

    def swap(key, expected, value):
        result = raw.compare_and_swap(key, expected, value)
        return [result.is_swapped, result.previous]

    def batch_put(*words):
        for key, value in paired(words).items():
            raw.put(key, value)

    def batch_delete(*keys):
        for key in keys:
            raw.delete(key)

    return {
        "get": lambda key: [raw.get(key)],
        "put": raw.put,
        "delete": raw.delete,
        "batch-get": lambda *keys: flat((k, v) for k in keys if (v := raw.get(k)) is not None),
        "batch-put": batch_put,
        "batch-delete": batch_delete,
        "scan": lambda start, end, limit: flat(raw.scan(start, end, limit=int(limit))),
        "swap": swap,
        "put-ttl": lambda key, value, seconds: raw.put(key, value, ttl=int(seconds)),
        "ttl": lambda key: [raw.ttl(key)],
    }


def tinykv_txn(*where):
    """Returns the transactional commands of our own package."""
    database = tinykv_database(*where)

    def begin(pessimistic):
        txn = database.transaction(isolation="snapshot")  # The checks are those of TiKV's clients.

        def lock(*keys):
            for key in keys:
                (txn.get_for_update if pessimistic else txn.lock)(key)

        def commit():
            txn.commit()

        def scan(start, end, limit, reverse=False):
            return flat(txn.scan(start, end, limit=int(limit), reverse=reverse))

        commands.update(put=txn.put, delete=txn.delete, lock=lock, scan=scan)
        commands.update(get=lambda key: [txn.get(key)], commit=commit, rollback=txn.rollback)
        commands["batch-get"] = lambda *keys: flat(txn.get_many(keys).items())
        commands["scan-reverse"] = lambda *words: scan(*words, reverse=True)

    commands = {"begin": lambda: begin(False), "begin-pessimistic": lambda: begin(True)}
    return commands


def tikv_python(address):
    """Returns the commands of the package tikv-python."""
    import tikv

    client = tikv.RawClient(address)
    atomic = tikv.RawClient(address, atomic=True)  # Can swap, but cannot delete ranges.

    def ttl(key):
        try:
            return [client.ttl(key) or 0]
        except KeyError:
            return [None]

    return {
        "get": lambda key: [client.get(key)],
        "put": client.put,
        "delete": client.delete,
        "batch-get": lambda *keys: flat(client.get_many(keys).items()),
        "batch-put": lambda *words: client.put_many(paired(words)),
        "batch-delete": lambda *keys: client.delete_many(keys),
        "delete-range": client.delete_range,
        "scan": lambda start, end, limit: flat(client.scan(start, end, limit=int(limit))),
        "scan-reverse": lambda start, end, limit: flat(
            client.scan(start, end, limit=int(limit), reverse=True)
        ),
        "scan-keys": lambda start, end, limit: client.scan_keys(start, end, limit=int(limit)),
        "swap": atomic.compare_and_swap,
        "put-ttl": lambda key, value, seconds: client.put(key, value, ttl=int(seconds)),
        "ttl": ttl,
        "checksum": client.checksum,
    }


def tikv_client_raw(address):
    """Returns the raw commands of the package tikv-client."""
    from tikv_client import RawClient

    client = RawClient.connect([address])
    return shared_commands(client) | {
        "batch-put": lambda *words: client.batch_put(paired(words)),
        "batch-delete": lambda *keys: client.batch_delete(list(keys)),
        "delete-range": client.delete_range,
    }


def tikv_client_txn(address):
    """Returns the transactional commands of the package tikv-client."""
    from tikv_client import TransactionClient

    client = TransactionClient.connect([address])
    # The package panics if an unfinished transaction is freed, and a rollback can fail.
    transactions = []

    def begin(pessimistic):
        txn = client.begin(pessimistic)
        transactions.append(txn)
        commands.update(shared_commands(txn), insert=txn.insert, commit=txn.commit)
        commands.update(rollback=txn.rollback, lock=lambda *keys: txn.lock_keys(list(keys)))

    commands = {"begin": lambda: begin(False), "begin-pessimistic": lambda: begin(True)}
    return commands


def shared_commands(target):
    """Returns the commands that raw clients and transactions of tikv-client have in common."""
    return {
        "get": lambda key: [target.get(key)],
        "put": target.put,
        "delete": target.delete,
        "batch-get": lambda *keys: flat(target.batch_get(list(keys))),
        "scan": lambda start, end, limit: flat(target.scan(start, end, int(limit))),
        "scan-keys": lambda start, end, limit: target.scan_keys(start, end, int(limit)),
    }


def flat(pairs):
    return [word for pair in pairs for word in pair]


def paired(words):
    return dict(zip(words[::2], words[1::2]))


def as_word(value):
    if value is None:
        return NONE
    return value if isinstance(value, bytes) else str(value).lower().encode()


def answer(words):
    sys.stdout.buffer.write(b" ".join(words) + b"\n")
    sys.stdout.buffer.flush()


def main(package, mode, *where):
    connect = {
        ("tinykv-client", "raw"): tinykv_raw,
        ("tinykv-client", "txn"): tinykv_txn,
        ("tikv-python", "raw"): tikv_python,
        ("tikv-client", "raw"): tikv_client_raw,
        ("tikv-client", "txn"): tikv_client_txn,
    }
    commands = connect[package, mode](*where)
    answer([b"ok"])
    for line in sys.stdin.buffer:
        name, *words = line.removesuffix(b"\n").split(b" ")
        command = commands[name.decode()]
        try:
            result = command(*(None if word == NONE else word for word in words))
            answer([b"ok", *map(as_word, result or [])])
        except Exception as error:  # tikv-client raises no more specific class.
            answer([b"error", repr(error).encode()])
    os._exit(0)  # With tikv-client, a normal exit can crash the interpreter.


if __name__ == "__main__":
    main(*sys.argv[1:])
