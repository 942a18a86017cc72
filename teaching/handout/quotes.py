"""Checks that each promise which a grader quotes is in the place that the grader names."""

import re
from collections.abc import Iterator, Mapping

STRING = r'"(?:[^"\\]|\\.)*"'
TEXT = rf"(?:{STRING}\s*)+"
FILE = re.compile(rf"constexpr const char\* (\w+) =\s*({TEXT});")
PROMISE = re.compile(rf"\bPromise (k\w+) ?=? ?\{{\s*(\w+|{TEXT}),\s*({TEXT}),\s*({TEXT})\}}")
CONSTANT = re.compile(r"constexpr Promise (k\w+)")


def findings(texts: Mapping[str, str]) -> Iterator[str]:
    """Reports the promises in the graders of a tree that this tree does not make."""
    for name, text in texts.items():
        if not name.startswith("graders/"):
            continue
        files = dict(FILE.findall(text))
        promises = {constant: parts for constant, *parts in PROMISE.findall(text)}
        for constant in CONSTANT.findall(text):
            if constant not in promises:
                yield f"{name}: {constant} needs a file, a place and a quote"
                continue
            file, place, quote = (value_of(files.get(one, one)) for one in promises[constant])
            if place not in places_of(quote, file, texts.get(file, "")):
                yield f"{name}: {constant} is no quote from {file}, {place}"


def value_of(literals: str) -> str:
    """Returns the text of adjacent string literals."""
    return "".join(one[1:-1] for one in re.findall(STRING, literals)).replace('\\"', '"')


def places_of(quote: str, file: str, text: str) -> list[str]:
    """Returns the headings above `quote`, or all names in its comment and its declaration."""
    if file.endswith(".md"):
        sections = re.findall(r"(?ms)^#+ ([^\n]+)\n(.*?)(?=^#+ |\Z)", text)
        return [heading for heading, section in sections if plain(quote) in plain(section)]
    declarations = re.findall(r"(?m)(?:^ *//.*\n)+(?:^(?! *//).*\n)*", text)
    found = (one for one in declarations if plain(quote) in plain(one))
    return [name for one in found for name in re.findall(r"\w+", one)]


def plain(text: str) -> str:
    """Returns a text without links, emphasis, marks of comments and line breaks."""
    text = re.sub(r"\[([^\]]+)\]\([^)]+\)", r"\1", text)
    return " ".join(re.sub(r"//|[`*]", "", text).split())
