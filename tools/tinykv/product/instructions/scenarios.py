"""Lists the scenarios, and the blocks of commands that none of them runs."""

from __future__ import annotations

from .check import Scenario
from .pages import Block

SCENARIOS: list[Scenario] = [
]

LEFT_OUT: dict[Block, str] = {
}
