"""Provides the options of the sanitizers, for tests and for graders."""

from __future__ import annotations

import os
from pathlib import Path

KNOWN_LEAKS = Path(__file__).resolve().with_name("known_leaks.txt")

# Options from the environment come after these and override them.
OPTIONS = {
    "ASAN_OPTIONS": "strict_string_checks=1:check_initialization_order=1",
    "LSAN_OPTIONS": f'suppressions="{KNOWN_LEAKS}":print_suppressions=0',
    "UBSAN_OPTIONS": "print_stacktrace=1",
    "TSAN_OPTIONS": "second_deadlock_stack=1",
}


def environment() -> dict[str, str]:
    """Returns the variables for a program that may have been built with a sanitizer."""
    own = {name: os.environ.get(name) for name in OPTIONS}
    return {name: f"{text}:{own[name]}" if own[name] else text for name, text in OPTIONS.items()}
