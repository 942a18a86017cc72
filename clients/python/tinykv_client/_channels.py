"""Makes single calls of gRPC, without retries."""

import math
import os
import re
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import grpc

from ._errors import AccessDeniedError, ClosedError, Error, Refusal, RefusedError
from ._forks import begin_call, end_call
from ._gevent import adapt_to_gevent
from ._interrupts import finish_with_statements

Code = grpc.StatusCode

_OPTIONS = (
    # The servers limit the size of messages.
    ("grpc.max_receive_message_length", -1),
    # A silent server loses its connection within five seconds. A slow one still answers pings.
    ("grpc.keepalive_time_ms", 2000),
    ("grpc.keepalive_timeout_ms", 3000),
    ("grpc.http2.ping_timeout_ms", 3000),
    ("grpc.http2.max_pings_without_data", 0),
    # By default, gRPC waits for up to two minutes before it tries a restarted server.
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1000),
    # Despite its name, this is the timeout for connecting.
    ("grpc.min_reconnect_backoff_ms", 2000),
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_http_proxy", 0),
    # The client must know about each attempt that may have arrived.
    ("grpc.enable_retries", 0),
    # The thread that reads a stream also waits for it, instead of a further thread.
    ("SingleThreadedUnaryStream", 1),
)

# A channel is replaced this long after a failure, so that its host name is resolved again. gRPC
# would wait for 30 s, for minutes if the name was unknown, or forever if another server answers.
_DOUBTED_SECONDS = 1.0
# A server that has had no call for this time may have restarted without the client noticing it.
_QUIET_SECONDS = 1.0
# The server of such a channel may have left the cluster.
_UNUSED_SECONDS = 600.0

_IP_ADDRESS = re.compile(r"\[.*|[0-9.:]+")
_ADDRESS = re.compile(r"(\[[0-9a-fA-F:.]+\]|[\w.-]+):(?P<port>[0-9]{1,5})")

_DENIED = (Code.PERMISSION_DENIED, Code.UNAUTHENTICATED)
_REFUSED = {
    **dict.fromkeys(_DENIED, Refusal.ACCESS_DENIED),
    Code.INVALID_ARGUMENT: Refusal.BAD_REQUEST,
    Code.FAILED_PRECONDITION: Refusal.WRONG_STATE,
    Code.UNIMPLEMENTED: Refusal.UNSUPPORTED,
}
# Only the text tells that gRPC has not sent a request, or has not passed it to the handler.
_NOT_CONNECTED = ("failed to connect to all addresses", "DNS resolution failed", "errors resolving")
_TOO_LARGE = "message larger than max"


@dataclass(frozen=True)
class Tls:
    """The PEM files for TLS: the certificate authority, and the user's certificate and key."""

    ca: str | os.PathLike[str]
    certificate: str | os.PathLike[str] | None = None
    key: str | os.PathLike[str] | None = None


class Failure(Exception):
    """One attempt has got no response. Callers never see this exception."""

    def __init__(self, address: str, code: grpc.StatusCode, text: str) -> None:
        super().__init__(address, code, text)
        self.code = code
        self.address = address
        self.text = "no answer in time" if code == Code.DEADLINE_EXCEEDED else text or code.name
        self.message = f"{address}: {self.text}"
        self.is_not_connected = code == Code.UNAVAILABLE and text.startswith(_NOT_CONNECTED)
        self.is_final = code in _REFUSED or (code == Code.RESOURCE_EXHAUSTED and _TOO_LARGE in text)

    @property
    def may_have_arrived(self) -> bool:
        return not (self.is_final or self.is_not_connected)

    @property
    def is_denial(self) -> bool:
        return self.code in _DENIED

    def as_error(self) -> Error:
        """REQUIRES: the failure is final."""
        kind = AccessDeniedError if self.is_denial else RefusedError
        return kind(self.message, code=_REFUSED.get(self.code, Refusal.BAD_REQUEST))


def is_address(text: str) -> bool:
    """Returns whether `text` is HOST:PORT."""
    match = _ADDRESS.fullmatch(text)
    return match is not None and 0 < int(match["port"]) < 2**16


def _credentials_of(tls: Tls) -> grpc.ChannelCredentials:
    """Reads the files. It checks them first, because gRPC would only fail to connect."""
    if (tls.certificate is None) != (tls.key is None):
        raise ValueError("Tls needs both a certificate and a key, or neither")
    paths = (tls.ca, tls.key, tls.certificate)
    contents = [None if path is None else Path(path).read_bytes() for path in paths]
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    try:
        context.load_verify_locations(tls.ca)
        if tls.certificate is not None:
            context.load_cert_chain(tls.certificate, tls.key, password="")
    except ssl.SSLError as error:
        raise ValueError(f"{tls} does not name matching PEM files: {error}") from None
    return grpc.ssl_channel_credentials(*contents)


def _metadata_of(token: str) -> tuple[tuple[str, str], ...]:
    if not isinstance(token, str) or not re.fullmatch(r"[ -~]+", token.strip()):
        raise ValueError("the token must be a str of printable ASCII characters")
    return (("authorization", f"Bearer {token.strip()}"),)


@dataclass
class _Link:
    """The channel to one address. Its times are those of time.monotonic()."""

    channel: grpc.Channel
    busy_until: float  # All its calls have ended by then.
    used_at: float = math.inf
    expires_at: float = math.inf
    stubs: dict[str, Any] = field(default_factory=dict)

    def stub(self, path: str, is_stream: bool = False) -> Any:
        if (stub := self.stubs.get(path)) is None:
            make = self.channel.unary_stream if is_stream else self.channel.unary_unary
            stub = self.stubs.setdefault(path, make(path))
        return stub


def _close(links: list[_Link]) -> None:
    try:
        for link in links:
            link.channel.close()
    except BaseException as error:
        finish_with_statements(error)
        raise


class Channels:
    """The connections to all servers. Requests and responses are bytes.

    The calls raise Failure, or ClosedError if nothing was sent. Thread-safety: safe.
    """

    def __init__(self, tls: Tls | None, token: str | None) -> None:
        if tls is not None and not isinstance(tls, Tls):
            raise TypeError(f"tls must be a Tls, not {type(tls).__name__}")
        self._credentials = None if tls is None else _credentials_of(tls)
        self._metadata = None if token is None else _metadata_of(token)
        self._lock = threading.Lock()
        self._links: dict[str, _Link] = {}
        self._replaced: list[_Link] = []  # Their calls may still run.
        self.is_closed = False

    def call(self, address: str, path: str, body: bytes, timeout: float) -> bytes:
        """Blocks until the response is there."""
        call = object()
        try:
            begin_call(call, timeout)
            response: bytes = self._stub(address, path, timeout)(body, timeout, self._metadata)
        except grpc.RpcError as error:
            raise self._failure(address, error) from None
        except BaseException as error:
            finish_with_statements(error)
            if isinstance(error, ValueError) and (self.is_closed or "closed channel" in str(error)):
                raise self._failure(address, error) from None
            raise
        finally:
            end_call(call)
        return response

    def stream(self, address: str, path: str, body: bytes, timeout: float) -> Iterator[bytes]:
        """Does the same for a call with several responses. REQUIRES: not the main thread."""
        call = object()
        try:
            begin_call(call, timeout)
            stub = self._stub(address, path, timeout, is_stream=True)
            yield from stub(body, timeout, self._metadata)
        except (grpc.RpcError, ValueError) as error:
            raise self._failure(address, error) from None
        finally:
            end_call(call)

    def start(
        self,
        address: str,
        path: str,
        body: bytes,
        timeout: float,
        done: Callable[[bytes | Failure], None],
    ) -> None:
        """Returns at once. A thread of gRPC calls `done`, which must not block.

        REQUIRES: not the main thread. After an interrupt, gRPC might never start its thread.
        """

        def finish(call: grpc.Future[bytes]) -> None:
            end_call(finish)
            error = call.exception()
            done(call.result() if error is None else self._failure(address, error))

        try:
            begin_call(finish, timeout)
            call = self._stub(address, path, timeout).future(body, timeout, self._metadata)
        except Exception as error:
            end_call(finish)
            if isinstance(error, grpc.RpcError | ValueError):
                raise self._failure(address, error) from None
            raise
        call.add_done_callback(finish)

    def doubt(self, address: str) -> None:
        """Records that the address may lead to the wrong machine."""
        if (link := self._links.get(address)) is not None:
            link.expires_at = min(link.expires_at, time.monotonic() + _DOUBTED_SECONDS)

    def doubt_quiet_names(self) -> None:
        """Lets the next call to each quiet host name resolve it again. Call it if a leader moves.

        The new leader may have restarted with another IP address. Its channel would first wait for
        the old one, which is often silent. gRPC needs a thread to report that a connection ends.
        """
        now = time.monotonic()
        with self._lock:
            for address, link in self._links.items():
                if now >= link.used_at + _QUIET_SECONDS and not _IP_ADDRESS.fullmatch(address):
                    link.expires_at = now

    def close(self) -> None:
        with self._lock:
            self.is_closed = True
            links = [*self._links.values(), *self._replaced]
            self._links, self._replaced = {}, []
        call = object()
        try:
            begin_call(call, 0)
            _close(links)
        finally:
            end_call(call)

    def _failure(self, address: str, error: Exception) -> Failure:
        if isinstance(error, grpc.RpcError):
            if error.code() in (Code.UNAVAILABLE, Code.UNIMPLEMENTED):
                self.doubt(address)
            return Failure(address, error.code(), error.details() or "")
        return Failure(address, Code.CANCELLED, str(error))  # Another thread closed the channel.

    def _stub(self, address: str, path: str, timeout: float, is_stream: bool = False) -> Any:
        now = time.monotonic()
        unused: list[_Link] = []
        with self._lock:
            if self.is_closed:
                raise ClosedError("the database is closed")
            link = self._links.get(address)
            if link is None or now >= link.expires_at:
                unused = self._take_unused(now)
                link = self._links[address] = _Link(self._connect(f"dns:///{address}"), now)
            link.used_at = now
            link.busy_until = max(link.busy_until, now + timeout)
            stub = link.stub(path, is_stream)
        _close(unused)
        return stub

    def _take_unused(self, now: float) -> list[_Link]:
        """Removes expired links, and returns those without calls. REQUIRES: the lock is held."""
        for address, link in list(self._links.items()):
            if now >= min(link.expires_at, link.busy_until + _UNUSED_SECONDS):
                self._replaced.append(self._links.pop(address))
        unused = [link for link in self._replaced if link.busy_until < now]
        self._replaced = [link for link in self._replaced if link.busy_until >= now]
        return unused

    def _connect(self, target: str) -> grpc.Channel:
        adapt_to_gevent()
        if self._credentials is None:
            return grpc.insecure_channel(target, _OPTIONS)
        return grpc.secure_channel(target, self._credentials, _OPTIONS)
