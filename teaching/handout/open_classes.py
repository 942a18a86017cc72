"""Prepares exercises in which students write whole classes: --level open, and the engine track.

teaching/handout/files/open.toml lists them, and explains the keys. Their headers lose the private part,
and their functions lose their bodies. Private functions disappear, because students choose their
own.
"""

from __future__ import annotations

import json
import re
import tomllib
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass

from tinykv import cpp_text, holes
from tinykv.console import Failure

MANIFEST = "teaching/handout/files/open.toml"
HINT = "choose the state and the private functions"

HOLES = re.compile(r"^holes = \[(?P<ids>[^\]]*)\]", re.MULTILINE)
PARAMETERS = re.compile(r"(?<=\()[^()]*")
LINE_MAX = 100


@dataclass(frozen=True)
class OpenClass:
    """An exercise. `name` has its classes, separated by spaces. It is empty if there are none."""

    id: str
    name: str
    files: tuple[str, ...]
    dropped: tuple[str, ...] = ()
    kept: tuple[str, ...] = ()
    interface: tuple[str, ...] = ()
    trimmed: tuple[str, ...] = ()
    removed: tuple[str, ...] = ()
    tasks: tuple[str, ...] = ()
    kept_inline: tuple[str, ...] = ()
    returns_zero: tuple[str, ...] = ()

    @property
    def headers(self) -> list[str]:
        """The headers that the student edits."""
        return [name for name in self.files if name.endswith(".h")]

    @property
    def sources(self) -> list[str]:
        """The other files that the student edits."""
        return [name for name in self.files if name.endswith(".cc")]


def load(manifest: str) -> list[OpenClass]:
    """Reads a list of exercises."""
    return [
        OpenClass(
            one.pop("id"), one.pop("class", ""), **{key: tuple(value) for key, value in one.items()}
        )
        for one in tomllib.loads(manifest)["class"]
    ]


def emptied(texts: Mapping[str, str], classes: Collection[OpenClass]) -> dict[str, str]:
    """Returns the new texts of all files that the exercises change."""
    changed: dict[str, str] = {}
    for one in classes:
        changed |= {name: emptied_header(texts[name], name, one) for name in one.headers}
        changed |= {name: texts[name] for name in one.trimmed}
        for dropped in one.dropped:
            before = dict(changed)
            for name in (*one.headers, *one.trimmed):
                changed[name] = without(changed[name], dropped)
            if changed == before:
                raise Failure(f"{MANIFEST}: {one.files[0]} declares {dropped} 0 times")
    for name in {name for one in classes for name in one.sources}:
        owners = [one for one in classes if name in one.sources]
        changed[name] = emptied_source(name, texts, changed, owners)
    return changed


def without(text: str, name: str) -> str:
    """Returns a file without a function or a class, and without the comment above it."""
    declaration = rf"(?: *(?:[\w:<>&*, ]+[ &*])?\b{name}\([^;{{]*;|using {name} =[^;]*;)\n"
    definition = rf"(?:class {name}\b|\w[^\n(;]*\b{name}\()[^;{{]*\{{\n(?:.*\n)*?\}};?\n"
    outside_of_bodies = "" if "#pragma once" in text else "(?! )"
    pattern = rf"^(?: *// (?!----).*\n)*{outside_of_bodies}(?:{declaration}|{definition})"
    return re.sub(r"\n{3,}", "\n\n", re.sub(pattern, "", text, flags=re.MULTILINE))


def emptied_header(text: str, name: str, one: OpenClass) -> str:
    """Returns the header without the private functions and the state that students choose."""
    if one.dropped and not one.trimmed and re.search(rf"^  \w.*\b{one.dropped[0]}\(", text, re.M):
        return text.replace(" private:\n", f" private:\n  // EXERCISE {one.id}: {HINT}\n\n", 1)
    found = [class_ for class_ in one.name.split() if class_range(text, class_)]
    if not found:
        raise Failure(f"{MANIFEST}: {name} has no class {one.name}")
    for class_ in found:
        text = without_private_part(text, class_, one.id)
    places = [class_range(text, class_) or range(0) for class_ in found]
    lines = text.splitlines(keepends=True)
    for function in reversed(list(cpp_text.functions(text))):
        if function.name not in one.kept_inline and any(function.body in at for at in places):
            code = "".join(lines[function.first_line - 1 : function.last_line])
            # Given code includes the header, and is compiled with all warnings.
            code = PARAMETERS.sub(maybe_unused, code, count=1)
            lines[function.first_line - 1 : function.last_line] = without_body(function, code, one.id)
    return with_include(without_unused_declarations("".join(lines)))


def without_unused_declarations(header: str) -> str:
    """Returns a header without the forward declarations that only its private parts have used."""

    def kept(match: re.Match) -> str:
        is_used = len(re.findall(rf"\b{match['name']}\b", cpp_text.code_of(header))) > 1
        return match[0] if is_used else ""

    return re.sub(r"^(?:struct|class) (?P<name>\w+);\n\n?", kept, header, flags=re.MULTILINE)


def maybe_unused(parameters: re.Match) -> str:
    """Marks each parameter that has a name."""
    named = r"[\w:]+[&*]* \w+(?: = .*)?$"
    pieces = parameters[0].split(", ")
    return ", ".join(f"[[maybe_unused]] {one}" if re.search(named, one) else one for one in pieces)


def class_range(text: str, name: str) -> range | None:
    """Returns the place of a class, from its first line up to the line of its closing brace."""
    match = re.search(rf"^( *)class {name}\b[^;]*?\{{\n(?:.*\n)*?(?=\1\}};\n)", text, re.MULTILINE)
    return range(*match.span()) if match else None


def without_private_part(text: str, name: str, id_: str) -> str:
    """Returns the header with a task in place of the private parts of a class."""
    place = class_range(text, name) or range(0)
    body = text[place.start : place.stop]
    indent = body[: body.index("class")]
    private = rf"^{indent} private:\n(?:(?!{indent} public:).*\n)*"
    public = re.sub(private, "", body, flags=re.MULTILINE).rstrip("\n")
    task = f"\n\n{indent} private:\n{indent}  // EXERCISE {id_}: {HINT}\n"
    return text[: place.start] + public + task + text[place.stop :]


def public_functions(
    name: str, texts: Mapping[str, str], changed: Mapping[str, str], owners: Collection[OpenClass]
) -> Iterator[tuple[cpp_text.Function, OpenClass]]:
    """Returns the functions of a source that the headers still declare, each with its exercise."""
    lines = texts[name].splitlines()
    for function in cpp_text.functions(texts[name]):
        if function.is_local or lines[function.first_line - 1].startswith(" "):
            continue
        scope, _, short = function.name.rpartition("::")
        one = owner_of(function, name, texts, owners)
        headers = (changed.get(header, texts[header]) for header in (*one.headers, *one.interface))
        code = cpp_text.code_of("".join(headers))
        has_scope = not scope or re.search(rf"(class|struct) {scope.split('::')[-1]}\b[^;]*{{", code)
        if short in one.kept or (has_scope and re.search(rf"(?<![\w~]){re.escape(short)}\(", code)):
            yield function, one


def owner_of(
    function: cpp_text.Function, name: str, texts: Mapping[str, str], owners: Collection[OpenClass]
) -> OpenClass:
    """Returns the exercise whose headers know a function of the source `name`."""
    first = function.name.partition("::")[0]
    for one in sorted(owners, key=lambda one: first not in one.name.split()):
        known = (*one.headers, *one.interface, *one.trimmed)
        if any(re.search(rf"\b{first}\b", texts[file]) for file in known):
            return one
    raise Failure(f"{MANIFEST}: {name} contains {function.name}, which is in no open class")


def emptied_source(
    name: str, texts: Mapping[str, str], changed: Mapping[str, str], owners: Collection[OpenClass]
) -> str:
    """Returns the source with the public functions only, and without their bodies."""
    text = texts[name]
    lines = text.splitlines(keepends=True)
    parts = [f"{line}\n" for line in re.findall(r"^\w+::~\w+\(\) = default;", text, re.MULTILINE)]
    mine = set()
    for function, one in public_functions(name, texts, changed, owners):
        begin = above = function.first_line - 1
        while lines[above - 1].startswith("//"):
            above -= 1
        code = lines[begin : function.last_line]
        short = function.name.rpartition("::")[2]
        mine |= {h for h in (*one.headers, *one.interface) if re.search(rf"\b{short}\(", texts[h])}
        if short not in one.kept:
            code = without_body(function, "".join(code), one.id, short in one.returns_zero)
        parts.append("".join(lines[above:begin] + code))
    own = name.removesuffix(".cc") + ".h"
    includes = [f'#include "{own}"\n\n'] if own in mine else []
    others = sorted({"common/base/your_code_here.h", *(mine - {own})})
    includes += [f'#include "{other}"\n' for other in others]
    namespace = re.findall(r"^namespace (\S+) \{", text, re.MULTILINE)[0]
    head = text[: text.index("#include")] + "".join(includes)
    return "\n".join([head, f"namespace {namespace} {{\n", *parts, f"}}  // namespace {namespace}\n"])


def without_body(
    function: cpp_text.Function, code: str, id_: str, returns_zero: bool = False
) -> list[str]:
    """Returns the lines of a function with a call of YourCodeHere() in place of its body."""
    short = function.name.rpartition("::")[2]
    end = code.index("(", code.index(f"{short}(")) + 1
    depth = 1
    while depth:
        depth += {"(": 1, ")": -1}.get(code[end], 0)
        end += 1
    qualifiers = re.match(r"(?:\s*(?:(?:const|noexcept|override)\b|&&))*", code[end:])
    head = code[: end + len(qualifiers[0])]
    indent = head[: len(head) - len(head.lstrip())]
    call = f'YourCodeHere("{id_}");'
    # These functions must not throw. Earlier parts call them, or they are destructors.
    if returns_zero or short.startswith("~"):
        body = [f"// EXERCISE {id_}: this is not written yet", *(["return 0;"] if returns_zero else [])]
        return [f"{head} {{\n", *(f"{indent}  {line}\n" for line in body), f"{indent}}}\n"]
    if len(f"{head} {{ {call} }}".splitlines()[-1]) <= LINE_MAX and "\n" not in head:
        return [f"{head} {{ {call} }}\n"]
    return [f"{head} {{\n", f"{indent}  {call}\n", f"{indent}}}\n"]


def with_include(header: str) -> str:
    """Returns the header with an include of your_code_here.h, in alphabetical order."""
    new = '#include "common/base/your_code_here.h"\n'
    quoted = [match[0] for match in re.finditer(r'^#include ".*\n', header, re.MULTILINE)]
    after = next((line for line in quoted if line > new), None)
    if after:
        return header.replace(after, new + after, 1)
    if quoted:
        return header.replace(quoted[-1], quoted[-1] + new, 1)
    return header.replace("\nnamespace ", f"\n{new}\nnamespace ", 1)


def renamed_holes(points: str, classes: Mapping[str, str]) -> str:
    """Returns a points.toml in which tasks name the open classes instead of their holes."""

    def renamed(match: re.Match) -> str:
        ids = [classes.get(id_, id_) for id_ in re.findall(r'"([^"]+)"', match["ids"])]
        return f"holes = {json.dumps(list(dict.fromkeys(ids)))}"

    return HOLES.sub(renamed, points)


def with_exercises(points: str, classes: Collection[OpenClass]) -> str:
    """Returns a points.toml in which tasks also name the exercises that have no holes."""
    for one in classes:
        for task in one.tasks:
            holes_of_task = rf'(^id = "{task}"\n(?:.+\n)*?holes = \[[^\]]*?),?\s*\]'
            points = re.sub(holes_of_task, rf'\1, "{one.id}"]', points, flags=re.MULTILINE)
    return points


def solutions(
    texts: Mapping[str, str], classes: Collection[OpenClass]
) -> Iterator[tuple[str, list[str]]]:
    """Returns the statements of each function that students write, with the id of its class."""
    for one in classes:
        for name in one.sources:
            lines = texts[name].splitlines()
            for function in cpp_text.functions(texts[name]):
                if function.name.rpartition("::")[2] not in one.kept:
                    body = lines[function.first_line : function.last_line - 1]
                    yield one.id, [line for line in body if line.endswith(";")]


def classes_of_holes(
    texts: Mapping[str, str], classes: Collection[OpenClass]
) -> dict[str, str]:
    """Maps the id of each hole to the id of the exercise that replaces it."""
    found = {}
    for name in {name for one in classes for name in (*one.sources, *one.removed)}:
        owners = [one for one in classes if name in (*one.sources, *one.removed)]
        functions = list(cpp_text.functions(texts[name]))
        for hole in holes.find(texts[name])[0]:
            around = next(f for f in functions if f.first_line < hole.first_line < f.last_line)
            one = owners[0] if len(owners) == 1 else owner_of(around, name, texts, owners)
            found[hole.id] = one.id
    return found


def with_switches(texts: Mapping[str, str], classes: Collection[OpenClass]) -> dict[str, str]:
    """Returns the sources with a SwitchedHole() in each function that the exercises empty."""
    changed = emptied(texts, classes)
    switched = {}
    for name in {name for one in classes for name in one.sources}:
        text = texts[name]
        owners = [one for one in classes if name in one.sources]
        for function, one in reversed(list(public_functions(name, texts, changed, owners))):
            short = function.name.rpartition("::")[2]
            if short not in (*one.kept, *one.returns_zero) and not short.startswith("~"):
                switch = f'SwitchedHole("{one.id}");'
                if one.id in holes.SKIPPABLE:  # The class has the name of a hole, and opens with it.
                    switch = f'if (!SkipsHole("{one.id}")) {switch}\n'
                text = f"{text[: function.body]} {switch}{text[function.body :]}"
        switched[name] = f"{holes.SKIP_INCLUDE}\n{text}" if "SkipsHole(" in text else text
    return switched
