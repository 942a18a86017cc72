"""Reads the flags and the configuration file of a server."""

from __future__ import annotations

import tomllib
from collections.abc import Sequence
from pathlib import Path

from ..console import UsageError
from ..text import read_text


def pairs(flags: Sequence[str]) -> dict[str, str]:
    """Returns the value of each flag. In `flags`, each flag is followed by its value."""
    return dict(zip(flags[::2], flags[1::2]))


def settings(config: Path) -> dict[str, object]:
    """Returns the top-level keys of a configuration file."""
    try:
        return tomllib.loads(read_text(config))
    except tomllib.TOMLDecodeError as error:
        raise UsageError(f"{config}: {error}") from error
