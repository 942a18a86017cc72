"""Collects the contracts that a sheet prints. A contract is the comment above a function.

These are the contracts for the calls in the right function and in the example, and for a few other
functions. Without the latter, the list would betray a call that the bug has removed.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from .. import cpp_text
from ..text import read_text

UNCALLED_MAX = 4

COMMENT = r"(?:^[ \t]*//(?! ----).*\n)+"
DOCUMENTED = re.compile(
    rf"(?P<comment>{COMMENT})(?P<head>(?:[^/;{{}}(\n]+\n)?[^/;{{}}(\n]*?)"
    r"(?:(?P<scope>\w+)::)?\b(?P<name>\w+)\((?P<parameters>[^;{}]*)",
    re.MULTILINE,
)
CLASS = re.compile(r"^(?:class|struct) (\w+)[^;{]*\{\n.*?^\};", re.MULTILINE | re.DOTALL)
BASE = re.compile(r"\bclass (\w+)[^;{]*: public (?:\w+::)*(\w+)")
CALL = re.compile(r"(?:(?P<object>\w*)(?P<access>\.|->|::))?\b(?!TKV_)(?P<name>\w+)\(")
# Such a contract relies on the comment at the top of its header.
REFERS_TO_TOP = re.compile(r"\b(described|see) above")
OF_PROTOBUF = re.compile(r"\bmutable_\w+\(\)->\w+")  # Generated methods have no contract.


@dataclass(frozen=True)
class Contract:
    """The comment above a function. `scope` is its class, or "". `introduction` begins its file."""

    scope: str
    name: str
    parameters: str
    text: str
    introduction: str


class Contracts:
    """The contracts that the code in one source file can rely on."""

    def __init__(self, root: Path, name: str) -> None:
        self._source = read_text(root / name, "replace")
        headers = list(included(root, self._source, set()))
        self._declarations = cpp_text.code_of("\n".join([self._source, *headers]))
        found = [one for text in (*headers, self._source) for one in contracts_in(text)]
        # The contract of a private method may be above its definition, in another file.
        for file in sorted((root / name).parent.rglob("*.cc")):
            found += [one for one in contracts_in(read_text(file, "replace")) if one.scope]
        self._known = {(one.scope, one.name): one for one in reversed(found)}
        for derived, base in BASE.findall(self._declarations):
            for one in (one for one in found if one.scope == base):
                self._known.setdefault((derived, one.name), one)

    def of(self, function: str) -> str:
        """Returns the contract of a function, such as RaftLog::TermAt, or ""."""
        own = self._known.get(key_of(function))
        return own.text if own else ""

    def around(self, function: str, body: str) -> tuple[list[str], list[str]]:
        """Returns the texts that explain the calls in `body`, and some for calls elsewhere."""
        scope, name = key_of(function)
        own = [self._known[scope, name]] if (scope, name) in self._known else []
        needed = self._called(scope, f"{cpp_text.code_of(body)} {self.of(function)}")
        referring = [one for one in (*own, *needed) if REFERS_TO_TOP.search(one.text)]
        texts = [entry(one) for one in needed if one not in own]
        texts += dict.fromkeys(one.introduction for one in referring if one.introduction)
        code = cpp_text.code_of(self._source)
        defined = {key_of(one.name) for one in cpp_text.functions(self._source)}
        others = [one for one in self._called(scope, code) if one not in needed]
        others.sort(key=lambda one: (one.scope, one.name) in defined)
        return texts, [entry(one) for one in others if one not in own][:UNCALLED_MAX]

    def _called(self, scope: str, code: str) -> list[Contract]:
        """Returns the contracts of the calls in a method of the class `scope`."""
        found = []
        for call in CALL.finditer(OF_PROTOBUF.sub("", code)):
            same = {key[0]: one for key, one in self._known.items() if key[1] == call["name"]}
            if not call["access"]:
                scopes = [scope, ""]
            elif call["access"] == "::":
                scopes = [] if call["object"] in ("std", "absl") else [call["object"], ""]
            else:
                declared = rf"\b(\w+)[>*&]* {call['object']}\b" if call["object"] else r"$^"
                scopes = re.findall(declared, self._declarations)
                # auto may hide the type. The methods of standard containers are in lower case.
                scopes += [one for one in reversed(same) if one and call["name"][0].isupper()]
            found += [same[one] for one in scopes if one in same][:1]
        return list(dict.fromkeys(found))


def key_of(function: str) -> tuple[str, str]:
    """Returns the class and the name of a function."""
    scope, name = ["", *function.split("::")][-2:]
    return scope, name


def entry(contract: Contract) -> str:
    """Returns a contract after the name of its function."""
    scope = f"{contract.scope}::" if contract.scope else ""
    return f"{scope}{contract.name}({contract.parameters}): {contract.text}"


def included(root: Path, text: str, seen: set[str]) -> Iterator[str]:
    """Yields the headers of the project that a text includes, beginning with the direct ones."""
    names = [name for _, name in cpp_text.includes(text) if name not in seen]
    seen.update(names)
    files = [root / name for name in names if (root / name).is_file()]
    texts = [read_text(file, "replace") for file in files]
    yield from texts
    for one in texts:
        yield from included(root, one, seen)


def contracts_in(text: str) -> Iterator[Contract]:
    """Yields the contracts of a file. Comments inside of functions are none."""
    classes = list(CLASS.finditer(text))
    bodies = [(cpp_text.line_of(text, one.body), one.last_line) for one in cpp_text.functions(text)]
    top = re.search(rf"({COMMENT})#pragma once", text, re.MULTILINE)
    introduction = re.sub(r"(?m)^// ?(Thread-safety.*)?", "", top[1]).strip() if top else ""
    for found in DOCUMENTED.finditer(text):
        line = cpp_text.line_of(text, found.start())
        if "=" in found["head"] or any(first < line < last for first, last in bodies):
            continue
        around = [one[1] for one in classes if one.start() < found.start() < one.end()]
        declared = re.sub(r"<.*?>| = [^,]*", "", found["parameters"].rpartition(")")[0])
        parameters = re.findall(r"(\w+)(?:,|$)", declared)
        comment = " ".join(re.sub(r"(?m)^[ \t]*//", "", found["comment"]).split())
        scope = found["scope"] or "".join(around)
        yield Contract(scope, found["name"], ", ".join(parameters), comment, introduction)
