"""The house rule on the English of comments."""

from __future__ import annotations

import ast
import io
import re
import tokenize
from collections.abc import Iterable, Iterator
from pathlib import Path

from tinykv import cpp_text
from tinykv.files import listed
from tinykv.workspace import Workspace

# The comments in this folder have not all been rewritten yet.
EXEMPT = "stage4-txn"

# A comment that begins like this is usually a fragment without a subject and a verb. Short phrases
# after code are allowed; they begin in lower case.
FRAGMENT = re.compile(
    r"(Of|What|Who|Whoever|Whose|Whom|Where|How|Under|To|Nobody|Somebody)(?=[\s,])"
)
PERSON = re.compile(r"\b(whoever|somebody|nobody)\b", re.IGNORECASE)
QUOTE = re.compile(r'`[^`]*`|"[^"]*"')


def plain_comments(root: Path, sources: Iterable) -> Iterator[str]:
    """Reports comments that begin with a fragment or that call software a person.

    In a hand-out, students may write their comments as they like.
    """
    workspace = Workspace(root)
    if workspace.is_handout:
        return
    for source in sources:
        if source.layer != EXEMPT:
            yield from findings(str(source.path), cpp_text.comments(source.text))
    for name in listed(workspace, [".py"]):
        yield from findings(name, python_comments((root / name).read_text(encoding="utf-8")))


def findings(name: str, comments: Iterable[tuple[int, str]]) -> Iterator[str]:
    """Checks comments, each with its first line."""
    for line, text in comments:
        if match := FRAGMENT.match(text):
            yield (
                f"{name}:{line}: the comment begins with '{match[1]}'; "
                "write a sentence with a subject and a verb"
            )
        for match in PERSON.finditer(QUOTE.sub("", text)):
            yield (
                f"{name}:{line}: '{match[1]}' in a comment; "
                "name the software: the caller, a follower, another store"
            )


def python_comments(text: str) -> list[tuple[int, str]]:
    """Returns the docstrings and the blocks of comments, each with its first line."""
    tokens = tokenize.generate_tokens(io.StringIO(text).readline)
    comments = [(*token.start, token.string) for token in tokens if token.type == tokenize.COMMENT]
    found = cpp_text.blocks(text, comments)
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, (ast.Module, ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)):
            if docstring := ast.get_docstring(node):
                found.append((node.body[0].lineno, docstring))
    return sorted(found)
