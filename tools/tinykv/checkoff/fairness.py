"""Says why a sheet would be easier or harder than the others of a class."""

import re
from collections import Counter

from .. import cpp_text

# A usual sheet has a function and an example of so many lines.
FUNCTION_LINES = range(8, 31)
EXAMPLE_LINES = range(1, 13)

EMPTY_BLOCK = re.compile(r"(?:\)|\belse)\s*\{\s*\}")
LOOP_START = re.compile(r"\bfor \([^;:]*= (\d+);")
DECLARED = re.compile(r"\b(?!return|else|co_\w+)\w+[>*&]* ([a-z]\w*)(?= [=:] |[;,){(])")
WRITTEN = re.compile(r"\b(\w+) [-+]?= ")


def of_code(right: str, wrong: str) -> list[str]:
    """Returns the reasons that lie in a formatted function, without and with its bug."""
    right, wrong = cpp_text.code_of(right), cpp_text.code_of(wrong)
    lines = sum(bool(line.strip()) for line in wrong.splitlines())
    reasons = {
        "easier: the bug leaves an empty block": (
            len(EMPTY_BLOCK.findall(wrong)) > len(EMPTY_BLOCK.findall(right))
        ),
        "easier: the bug leaves a variable unused": bool(unused(wrong) - unused(right)),
        "easier: the bug changes the start of a loop": (
            bool(Counter(LOOP_START.findall(wrong)) - Counter(LOOP_START.findall(right)))
        ),
        "easier: the function is short": lines < FUNCTION_LINES[0],
        "harder: the function is long": lines > FUNCTION_LINES[-1],
    }
    return [reason for reason, applies in reasons.items() if applies]


def of_failure(right: str, wrong: str, sentence: str, example: str) -> list[str]:
    """Returns the reasons that lie in the message and the example of a failed task."""
    unwritten = {name.strip("_") for name in {*WRITTEN.findall(right)} - {*WRITTEN.findall(wrong)}}
    lines = len(example.strip().splitlines())
    reasons = {
        "easier: the failure names the variable that is no longer set": (
            not unwritten.isdisjoint(re.findall(r"\w+", sentence))
        ),
        "harder: the failure has no example": lines < EXAMPLE_LINES[0],
        "harder: the example is long": lines > EXAMPLE_LINES[-1],
    }
    return [reason for reason, applies in reasons.items() if applies]


def unused(function: str) -> set[str]:
    """Returns the variables and parameters that a function never reads."""
    rest = WRITTEN.sub(" ", DECLARED.sub(" ", function))
    read = re.findall(r"(?<![\w.])(?<!->)\w+", rest)
    return set(DECLARED.findall(function)) - set(read)
