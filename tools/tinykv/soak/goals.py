"""Checks what must hold while a partial fault lasts: writes go on, and doctor names the cause."""

import re

from ..console import Failure
from .arena import Arena

WRITE_SECONDS_MAX = 15.0
DOCTOR_SECONDS_MAX = 25.0
# A sick server may go on for some seconds, for example with the timestamps that it has reserved.
SICK_SECONDS_MIN = 10.0
# A successful command may need this long on a busy machine. It is not held against later regions.
COMMAND_SECONDS_MAX = 0.5

# The start of a region, followed by this, is a key that the load does not use.
PROBE_SUFFIX = "/probe"
RECOVER = "tinykv-ctl recover"


class Goals:
    """The goals during one fault. Create it just before the fault. Each check raises a Failure."""

    def __init__(self, arena: Arena) -> None:
        self._arena = arena
        self._keys = [region["start"] + PROBE_SUFFIX for region in arena.listed_regions()]
        self._begin = arena.now()
        self._stood = arena.standstill.seconds

    def _seconds(self) -> float:
        """Returns how long the fault has lasted while the machine was awake."""
        return self._arena.now() - self._begin - (self._arena.standstill.seconds - self._stood)

    def check_writes(self) -> None:
        """Checks that all regions accept writes in time, now and again after some time."""
        self._write_everywhere(since=0.0)
        self._arena.wait_answers()
        self._arena.hold()
        self._check_writes_again()

    def check_writes_and_doctor(self, victim: str) -> None:
        """Also checks that doctor names the sick server in time, such as "store 4"."""
        ctl = self._arena.ctl
        assert ctl is not None
        self.check_writes()
        while self._seconds() < SICK_SECONDS_MIN:
            self._arena.run_for(1.0)
            self._check_writes_again()
        while True:
            is_last = self._seconds() >= DOCTOR_SECONDS_MAX
            status, text = ctl.run("doctor")
            self._check_writes_again()
            if not (wrong := wrong_diagnosis(status, text, victim)):
                return
            if is_last:
                raise Failure(f"{victim} is sick for {self._seconds():.0f} s, but {wrong}", text)
            self._arena.run_for(1.0)

    def _check_writes_again(self) -> None:
        self._write_everywhere(since=self._seconds())
        self._arena.wait_answers()
        gap = self._arena.load.counts()["longest_gap_seconds"]
        if gap - (self._arena.standstill.seconds - self._stood) > WRITE_SECONDS_MAX:
            raise Failure(
                f"the load had {gap:.1f} s without a write; the bound is {WRITE_SECONDS_MAX:.0f}"
            )

    def _write_everywhere(self, since: float) -> None:
        """Writes to each region. The load alone would hide a stuck region behind the others."""
        for key in self._keys:
            assert self._arena.ctl is not None
            while True:
                began = self._seconds()
                # A deletion is a write that the scans of the load do not see.
                status, text = self._arena.ctl.run("delete", key)
                if status != 0 or self._seconds() - since > WRITE_SECONDS_MAX:
                    self._arena.tick()  # This also leaves time to notice a standstill.
                if self._seconds() - since > WRITE_SECONDS_MAX:
                    raise Failure(
                        f"the region of key {key} took no write within {WRITE_SECONDS_MAX:.0f} s",
                        text,
                    )
                if status == 0:
                    since += min(self._seconds() - began, COMMAND_SECONDS_MAX)
                    break


def wrong_diagnosis(status: int, text: str, victim: str) -> str:
    """Returns what is wrong with the exit status and the output of doctor, or ""."""
    if status != 1:
        return f"doctor exits with {status}"
    if RECOVER in text:
        return f"doctor advises '{RECOVER}'"
    return "" if re.search(rf"\b{victim}\b", text) else "doctor does not name it"
