"""Tests that channels follow a host name, and that they are closed in the end."""

import socket
from types import SimpleNamespace

import pytest
from tinykv_client import _channels
from tinykv_client import _messages as pb
from tinykv_client._channels import Channels, Code, Failure

TIMEOUT = 60


class Names(Channels):
    """Resolves each name once for each channel, and has a clock that stands still."""

    def __init__(self, target: str) -> None:
        super().__init__(None, None)
        self.target = target
        self.now = 0.0
        self.opened = []

    def ask(self, name: str = "server:1") -> None:
        self.call(name, pb.GET_MEMBERS.path, b"", TIMEOUT)

    def is_open(self, number: int) -> bool:
        try:
            self.opened[number].unary_unary(pb.GET_MEMBERS.path)(b"", TIMEOUT)
        except ValueError:
            return False
        return True

    def _connect(self, _target):
        self.opened.append(super()._connect(self.target))
        return self.opened[-1]


@pytest.fixture
def names(address, monkeypatch):
    names = Names(address)
    monkeypatch.setattr(_channels, "time", SimpleNamespace(monotonic=lambda: names.now))
    yield names
    names.close()


def test_a_name_is_resolved_again_after_a_failure(names, address):
    with socket.socket() as refusing:
        refusing.bind(("127.0.0.1", 0))
        names.target = f"127.0.0.1:{refusing.getsockname()[1]}"
        assert pytest.raises(Failure, names.ask).value.code == Code.UNAVAILABLE
        names.target = address
        names.now += 1
        names.ask()


def test_only_quiet_names_get_a_new_channel_when_a_leader_moves(names):
    addresses = ("quiet:1", "10.0.0.1:1", "[fd00::1]:1", "busy:1")
    for address in addresses:
        names.ask(address)
    names.now += 10
    names.ask("busy:1")
    assert len(names.opened) == 4
    names.doubt_quiet_names()
    for address in addresses:
        names.ask(address)
        assert len(names.opened) == 5


def test_a_channel_is_closed_only_after_the_time_of_its_calls(names):
    names.ask()
    names.doubt("server:1")
    names.now += 1
    names.ask()
    assert [names.is_open(0), names.is_open(1)] == [True, True]
    names.now += TIMEOUT
    names.ask("second:1")
    assert [names.is_open(0), names.is_open(1)] == [False, True]
    names.now += 3600
    names.ask("third:1")
    assert not names.is_open(1)
