"""Parses the flags of the commands, and the kinds of values that several commands take."""

from __future__ import annotations

import argparse
from collections.abc import Callable, Sequence
from typing import NoReturn

from .console import UsageError, did_you_mean

SEED_MAX = 2**64 - 1
SEED_COUNT_MAX = 1_000_000


class Parser(argparse.ArgumentParser):
    """An argument parser whose errors are one line with a suggestion."""

    def __init__(self, **settings) -> None:
        settings.setdefault("formatter_class", argparse.RawDescriptionHelpFormatter)
        super().__init__(allow_abbrev=False, **settings)

    def error(self, message: str) -> NoReturn:
        raise UsageError(f"{message} (see {self.prog} -h)")

    def parse(self, words: Sequence[str], is_mixed: bool = False) -> argparse.Namespace:
        """Parses all words. Errors: UsageError for an unknown or invalid word.

        If `is_mixed`, flags may stand between the other arguments.
        """
        parse = self.parse_known_intermixed_args if is_mixed else self.parse_known_args
        arguments, unknown = parse(words)
        if unknown:
            flags = [flag for action in self._actions for flag in action.option_strings]
            guess = did_you_mean(unknown[0].split("=")[0], flags)
            self.error(f"unknown argument '{unknown[0]}'{guess}")
        return arguments


def whole_number(flag: str, low: int, high: int) -> Callable[[str], int]:
    """Returns a function that parses a whole number between two limits."""

    def parse(word: str) -> int:
        if not word.isascii() or not word.isdigit() or not low <= int(word) <= high:
            raise UsageError(f"{flag} '{word}' must be a whole number from {low} to {high}")
        return int(word)

    return parse


seed = whole_number("--seed", 0, SEED_MAX)
seed_count = whole_number("--seeds", 1, SEED_COUNT_MAX)
