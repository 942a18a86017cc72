"""Gives each attempt of a raw write its ticket, so that it cannot take effect late or twice.

stage2-raftkv/raftstore/extras/ticket_gate.h has the rules and their proof.
"""

import secrets
import threading
import time

from . import _messages as pb


class Write:
    """The attempts of one call share this state. Thread-safety: none."""

    def __init__(self) -> None:
        self.id = secrets.randbits(64)
        self.open_since: float | None = None  # An attempt of this time may have been applied.


class Tickets:
    """Keeps the last ticket of each store, and the client's fence. Thread-safety: safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._issued: dict[str, tuple[pb.WriteTicket, float]] = {}  # with the time of its receipt
        self._fence = 0

    def for_attempt(self, address: str, write: Write, timeout: float) -> pb.WriteTicket:
        """If the store has issued no suitable ticket yet, it refuses the result, and issues one."""
        now = time.monotonic()
        issued, received_at = self._issued.get(address) or (pb.WriteTicket(), now)
        age = 0.0 if write.open_since is None else received_at - write.open_since
        if age < 0 or not issued.issuer:
            return pb.WriteTicket(fence=self._fence)
        lifetime = 0.99 * (now + timeout - received_at)  # The store's clock may run slower.
        return pb.WriteTicket(
            issuer=issued.issuer,
            issued_ns=issued.issued_ns,
            fence=self._fence,
            lifetime_ns=int(1e9 * lifetime),
            write_id=write.id,
            retry_age_ns=0 if write.open_since is None else 1 + int(1.01e9 * age),
        )

    def renew(self, address: str, fresh: pb.WriteTicket) -> None:
        """Keeps the ticket with which a store has refused an attempt."""
        with self._lock:
            self._fence = max(self._fence, fresh.fence)
            kept, _ = self._issued.get(address) or (None, 0.0)
            if kept is None or fresh.issuer != kept.issuer or fresh.issued_ns > kept.issued_ns:
                self._issued[address] = (fresh, time.monotonic())

    def abandon(self, ticket: pb.WriteTicket, sent_at: float, write: Write) -> None:
        """Makes all later attempts shut out the one that has sent `ticket`, and may yet arrive."""
        if ticket.issuer and write.open_since is None:
            write.open_since = sent_at
        with self._lock:
            self._fence = max(self._fence, min(ticket.fence + 1, 2**64 - 1))
