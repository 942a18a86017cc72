"""Tests that a backlog of changes is read in one pass if the disk has space."""

import random
import tempfile

import pytest
from tinykv_client import _backlog


def passes_over_a_backlog(disk_bytes_max: int) -> int:
    rng = random.Random(1)
    changes = [
        (timestamp, b"%03d" % key, rng.choice([None, b"", b"value"]))
        for key in range(100)
        for timestamp in rng.sample(range(1, 200), 3)
    ]
    received, after, passes = list[tuple[int, bytes, bytes | None]](), 0, 0
    while after < 200:
        passes += 1
        backlog = _backlog.Backlog(200, disk_bytes_max)
        for change in changes:
            if change[0] > after:
                backlog.add(*change)
        while after < backlog.until:
            commits, after = backlog.take()
            batch = [(at, *pair) for at, writes in commits for pair in writes.items()]
            assert len(batch) < 30
            received += batch
    assert received == sorted(changes)
    return passes


def test_a_backlog_needs_more_passes_only_without_space(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_backlog, "_MEMORY_BYTES_MAX", 2000)
    assert passes_over_a_backlog(1 << 20) == 1
    assert passes_over_a_backlog(4000) > 1
    monkeypatch.setattr(tempfile, "tempdir", "/nonexistent")
    assert passes_over_a_backlog(1 << 20) > 1
