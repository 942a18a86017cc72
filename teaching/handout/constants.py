"""Adds a switch to each function that students write, which makes it return a constant.

teaching/handout/files/constant_bodies.h explains the switch and the constants.
"""

import re
from collections.abc import Mapping

from tinykv import cpp_text

from .tree import CONSTANT_BODIES, SWITCH, File, Tree, texts_of, with_texts

CONSTANTS = ("empty", "one", "unavailable", "damaged")

# These environment variables select the holes, separated by commas, and one of CONSTANTS.
CONSTANT_HOLES = "TINYKV_CONSTANT_HOLES"
CONSTANT = "TINYKV_CONSTANT"

CALL = re.compile(
    r'\b(?:if \(!SkipsHole\("[^"]+"\)\) )?(?:YourCodeHere|SwitchedHole)\("(?P<hole>[^"]+)"\);'
)
SPECIFIER = re.compile(r"\b(?:public:|(?:explicit|static|inline|virtual)\b)|\[\[\w+\]\]")
AWAITABLE = re.compile(r"asio::awaitable<(?P<value>.*)>")
SUSPENDS = re.compile(r"\b(?:co_await|co_return)\b")


def with_constants(tree: Mapping[str, File], reference: Mapping[str, File]) -> Tree:
    """Returns a student's tree, or one with switched holes, in which bodies can be constant."""
    changed = {
        name: switched(text)
        for name, text in texts_of(tree).items()
        if name.endswith((".h", ".cc"))
        and not (name.startswith("graders/") or name.endswith("_test.cc"))
        and CALL.search(text)
    }
    headers = {name: reference[name] for name in (SWITCH, CONSTANT_BODIES)}
    return with_texts(tree, changed) | headers


def switched(text: str) -> str:
    """Returns a source with the switch before each call of YourCodeHere() or SwitchedHole()."""
    code = cpp_text.code_of(text)
    functions = list(cpp_text.functions(text))
    changed = text
    for call in reversed(list(CALL.finditer(text))):
        if code[call.start()] == " ":  # It is in a comment.
            continue
        function = [one for one in functions if one.body <= call.start()][-1]
        lines = code.splitlines()[function.first_line - 1 : function.last_line]
        statement = constant_return(function.name, "\n".join(lines))
        switch = f'if (HasConstantBody("{call["hole"]}")) {{ {statement} }} '
        changed = changed[: call.start()] + switch + changed[call.start() :]
    return text if changed == text else f'#include "{CONSTANT_BODIES}"\n{changed}'


def constant_return(name: str, code: str) -> str:
    """Returns the statement that ends the function `name`, whose definition is `code`."""
    result = " ".join(SPECIFIER.sub("", code[: code.index(f"{name}(")]).split())
    if not result:
        return "return;"  # A constructor.
    awaitable = AWAITABLE.fullmatch(result)
    if awaitable is None:
        return f"return Constant<{result}>::Get();"
    statement = f"co_return Constant<{awaitable['value']}>::Get();"
    # A function must not become a coroutine: it would then begin later than it does now.
    return statement if SUSPENDS.search(code) else f"return []() -> {result} {{ {statement} }}();"
