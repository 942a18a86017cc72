"""Tests the loads of ./tinykv bench overload that run on slow servers."""

from contextlib import ExitStack
from pathlib import Path

import pytest

from benchmarks.apps import stress
from benchmarks.apps.job import GENERATOR
from benchmarks.apps.rounds import default_cluster
from benchmarks.tests.test_apps_servers import JOB
from tests.cluster.cluster import BIN
from tinykv.workspace import Workspace


def test_the_rate_is_normal_only_after_its_last_collapse() -> None:
    assert stress.seconds_until_normal([90, 90, 30, 30], 30) == 0
    assert stress.seconds_until_normal([90, 90, 1, 2, 30, 30, 30], 30) == 5
    assert stress.seconds_until_normal([1, 1, 1], 30) == 3


@pytest.mark.skipif(not (BIN / GENERATOR).exists(), reason="needs ./tinykv build")
def test_each_arrival_is_one_commit_and_none_is_early(tmp_path: Path) -> None:
    with ExitStack() as stack:
        cluster = default_cluster(BIN, tmp_path, stack)
        generator = stress.start_generator(Workspace(tmp_path), JOB, cluster, 3, "c++")
        generator("load", "rows")
        generator("arrive", "rows", 10, 1000, 40, 500)
        assert generator("commits", "rows") == ["30"]
        assert stress.course_of(generator)[0][0] <= 10
        assert generator("check", "rows") == ["done"]
