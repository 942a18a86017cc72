"""Rewrites the exercises of a C++ file so that they hold all their mutants, behind switches.

The switches are the functions of switch.h. Like cpp_text.py, this reads code that clang-format has
formatted: a binary operator has white space on both sides, and the brackets of a template have
none.
"""

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace

from . import cpp_text
from .switches import CALL

NAME_LENGTH_MAX = 72

KEYWORD = re.compile(r"(if|while|for|switch)\s*\(")
ELSE = re.compile(r"\s*else\b")
LABEL = re.compile(r"(?:case\b.*?[^:]|default):(?!:)")
JUMP = re.compile(r"(?:co_return|return|break|continue)\b")
CHECK = re.compile(r"TKV_(?:CO_)?RETURN_IF_ERROR\(")
ASSIGN_MACRO = re.compile(r"TKV_(?:CO_)?ASSIGN_OR_RETURN\(\s*")
# These statements stay as they are: types, constants, arrays, assertions, and reserved memory.
UNCHANGED = re.compile(r"(?:using|struct|static|constexpr|TKV_CHECK|[\w.]+\.reserve)\b|char \w+\[")
DECLARATION = re.compile(
    r"(?!co_await\b)(?:const\s+)?[\w:]+(?:<[^=;]*>)?[*&]*\s+(?P<name>\w+|\[.*?\])\s*(?:[=;({,]|$)"
)
LAMBDA = re.compile(r"\[[^\[\]]*\]\s*(?:\([^{}]*\))?[^{}()]*\{")
FIELD = re.compile(r"\.\w+\s=\s+")
WITHOUT_BLANK = re.compile(r"\{|\[\]|true\b|false\b")  # Emptying such a field shows nothing new.
EXTREME = re.compile(r"std::(min|max)\((?!\{)")
NUMBER = re.compile(r"\d[\d']*[uU]?|0x[\da-f]+")
BYTE_CAST = r"static_cast<(?:uint8_t|unsigned char)>\("
# The group `size` is set for a number of bytes. The other numbers count up without a bound.
UNSIGNED = re.compile(
    r"\b(?:(?:size_t|uint32_t|uint64_t) (?P<size>\w*(?:size|bytes|length|offset)\w*)"
    r"|(?:uint64_t|Index|Term|PeerId|RegionId|StoreId|Timestamp|SequenceNumber) (?P<count>\w+))\b"
)

# The operators of expressions, from the lowest precedence to the highest.
ASSIGNMENT = r"\s[-+]?=\s"
LOGICAL = ((r"\s\|\|\s", "false"), (r"\s&&\s", "true"))
EQUALITY = r"\s[=!]=\s"
ORDER = r"\s([<>])(=?)\s"
SUM = r"\s([-+])\s"


@dataclass(frozen=True)
class Body:
    """The body of a function that students write. `exercise` is its hole, or else its class."""

    exercise: str
    function: cpp_text.Function
    is_hole: bool


@dataclass(frozen=True)
class Mutation:
    """One mutant. Its `name` says what changes, and is unique within its exercise, `hole`."""

    number: int
    hole: str
    line: int
    name: str
    is_branch: bool  # Whether it matters exactly when the code takes a certain branch.
    # If a student could have made this mistake: a range of the original text, and its new text.
    edit: tuple[int, int, str] | None = None


def mutate(
    text: str, bodies: Iterable[Body], first_number: int, constants: Collection[str] = ()
) -> tuple[str, list[Mutation]]:
    """Returns the text with switches in these bodies, and their mutants. Lines keep their numbers.

    `constants` has the names of all constant integers.
    """
    rewriter = Rewriter(text, first_number, constants)
    for body in bodies:
        rewriter.body(body)
    return rewriter.result(), rewriter.mutations


def masked(match: re.Match[str]) -> str:
    """Blanks a comment, and replaces a literal by as many of its quotes."""
    if match[0].startswith("/"):
        return cpp_text.blank(match)
    return match[0] if match[0][0].isdigit() else match[0][-1] * len(match[0])


class Code:
    """C++ without comments and the contents of literals. All ranges exclude their ends."""

    def __init__(self, text: str) -> None:
        self.text = cpp_text.LITERAL.sub(masked, text)
        self.closing: dict[int, int] = {}
        opened: list[int] = []
        for match in re.finditer(r"[][(){}]", self.text):
            if match[0] in "([{":
                opened.append(match.start())
            else:
                self.closing[opened.pop()] = match.start()

    def trimmed(self, begin: int, end: int) -> tuple[int, int]:
        """Returns the range without the white space around it."""
        piece = self.text[begin:end]
        begin += len(piece) - len(piece.lstrip())
        return begin, begin + len(piece.strip())

    def outside(self, begin: int, end: int) -> Iterator[int]:
        """Yields the positions outside of brackets, and those of the opening brackets."""
        while begin < end:
            yield begin
            begin = self.closing.get(begin, begin) + 1

    def find(self, pattern: str, begin: int, end: int) -> list[re.Match[str]]:
        """Returns the matches that begin outside of brackets."""
        compiled = re.compile(pattern)
        found = (compiled.match(self.text, at, end) for at in self.outside(begin, end))
        return [match for match in found if match]

    def split(self, pattern: str, begin: int, end: int) -> list[tuple[int, int]]:
        """Returns the ranges between the matches that find() returns."""
        matches = self.find(pattern, begin, end)
        begins = [begin, *(match.end() for match in matches)]
        ends = [*(match.start() for match in matches), end]
        return [self.trimmed(*piece) for piece in zip(begins, ends, strict=True)]


class Rewriter:
    """Walks through statements and expressions, and collects their mutants and edits."""

    def __init__(self, text: str, first_number: int, constants: Collection[str]) -> None:
        self.mutations: list[Mutation] = []
        self._constants = constants
        self._original = text
        self._code = Code(text)
        self._text = self._code.text
        self._first_number = first_number
        # Edits of one position are made in this order: a range is opened before what it contains,
        # and closed after it.
        self._edits: list[tuple[int, int, str]] = []
        self._hole = ""
        self._prefix = ""  # In a class, the name of a mutant begins with that of its function.
        self._counters: set[str] = set()  # The function's variables with 64 bits and no sign.
        self._names: Counter[tuple[str, str]] = Counter()

    def body(self, body: Body) -> None:
        """Mutates the body of a function, and its parameters."""
        function = body.function
        begin, end = function.body, self._code.closing[function.body - 1]
        head = sum(map(len, self._text.splitlines(keepends=True)[: function.first_line - 1]))
        if re.search(r"\bconstexpr\b", self._text[head:begin]):
            return
        self._hole = body.exercise
        self._prefix = "" if body.is_hole else f"{function.name.rpartition('::')[2]}: "
        self._counters = {one["count"] for one in UNSIGNED.finditer(self._text, head, end)}
        # An initializer list uses the parameters before the body could change them.
        is_too_late = cpp_text.INITIALIZER_LIST.search(self._text, head, begin)
        for one in () if is_too_late else UNSIGNED.finditer(self._text, head, begin):
            if self._text[one.end()] in ",)" and not self._text.endswith("const ", 0, one.start()):
                name = one["size"] or one["count"]
                self._insert(begin, f" {name} = {self._narrow(one)}{name});")
        self._block(begin, end, is_last=True)

    def result(self) -> str:
        """Returns the text with all edits."""
        pieces, done = [], 0
        for begin, end, new in sorted(self._edits, key=lambda edit: edit[0]):
            lines = "\n" * self._original.count("\n", begin, end)
            pieces += [self._original[done:begin], new, lines]
            done = max(done, end)
        return "".join([*pieces, self._original[done:]])

    def _add(self, begin: int, end: int, *changes: str, branches: int = 0) -> int:
        """Adds a mutant of a range for each change. Returns the number of the first one."""
        first = self._first_number + len(self.mutations)
        code = " ".join(re.sub(r"/\*.*?\*/|//.*", "", self._original[begin:end]).split())
        for offset, change in enumerate(changes):
            name = self._prefix + f"{change}: {code}"[:NAME_LENGTH_MAX].rstrip()
            self._names[self._hole, name] += 1
            name += f" #{same}" if (same := self._names[self._hole, name]) > 1 else ""
            line = cpp_text.line_of(self._text, begin)
            self.mutations.append(
                Mutation(first + offset, self._hole, line, name, offset < branches)
            )
        return first

    def _as_edit(self, number: int, begin: int, end: int, new: str = "") -> None:
        """Notes how a mutant looks in plain code."""
        at = number - self._first_number
        self.mutations[at] = replace(self.mutations[at], edit=(begin, end, new))

    def _narrow(self, variable: re.Match[str]) -> str:
        """Adds a mutant that gives a variable fewer bits. Returns the beginning of its call."""
        bits = 16 if variable["size"] else 32
        return f"{CALL}Narrow({self._add(*variable.span(), f'{bits} bits')}, {bits}, "

    def _insert(self, at: int, text: str) -> None:
        self._edits.append((at, at, text))

    def _block(self, begin: int, end: int, is_last: bool) -> None:
        """Mutates statements. `is_last` says that the function ends after them."""
        begin, end = self._code.trimmed(begin, end)
        while begin < end:
            stop = self._end_of(begin)
            self._statement(begin, stop, is_last and stop == end)
            begin, end = self._code.trimmed(stop, end)

    def _end_of(self, begin: int) -> int:
        """Returns the end of the statement or label that begins here, after white space."""
        begin, end = self._code.trimmed(begin, len(self._text))
        if self._text[begin] == "{":
            return self._code.closing[begin] + 1
        if label := LABEL.match(self._text, begin):
            return label.end()
        if keyword := KEYWORD.match(self._text, begin):
            stop = self._end_of(self._code.closing[keyword.end() - 1] + 1)
            other = ELSE.match(self._text, stop) if keyword[1] == "if" else None
            return self._end_of(other.end()) if other else stop
        return next(at for at in self._code.outside(begin, end) if self._text[at] == ";") + 1

    def _statement(self, begin: int, end: int, is_last: bool, may_drop: bool = True) -> None:
        begin, end = self._code.trimmed(begin, end)
        if self._text[begin] == "{":
            inner = self._code.trimmed(begin + 1, end - 1)
            if inner[0] < inner[1] and self._end_of(inner[0]) == inner[1]:
                self._statement(*inner, is_last, may_drop)
            else:
                self._block(*inner, is_last)
        elif keyword := KEYWORD.match(self._text, begin):
            head = (keyword.end(), self._code.closing[keyword.end() - 1])
            if keyword[1] == "if":
                self._if(begin, head, end, is_last)
            elif keyword[1] == "switch":
                self._statement(head[1] + 1, end, is_last)
            else:
                self._loop(begin, head, end)
        elif self._text.startswith("do {", begin):
            stop = self._code.closing[begin + len("do ")]
            self._block(begin + len("do {"), stop, is_last=False)
            self._condition(self._text.index("(", stop) + 1, end - len(");"), branches=2)
        elif not LABEL.match(self._text, begin) and not UNCHANGED.match(self._text, begin):
            self._simple(begin, end, is_last, may_drop)

    def _simple(self, begin: int, end: int, is_last: bool, may_drop: bool) -> None:
        """Mutates a statement that contains no other one, except in lambdas."""
        jump = JUMP.match(self._text, begin)
        macro = ASSIGN_MACRO.match(self._text, begin)
        declares = not jump and DECLARATION.match(self._text, macro.end() if macro else begin, end)
        drops = may_drop and not declares and not (jump and is_last)
        if drops:
            number = self._add(begin, end, "drop")
            self._insert(begin, f"{{ if (!{CALL}IsOn({number})) {{ ")
            if self._text[:begin].rstrip().endswith((";", "{", "}")):
                self._as_edit(number, begin, end)
        if check := CHECK.match(self._text, begin):
            inner = (check.end(), self._code.closing[check.end() - 1])
            self._insert(inner[0], f"{CALL}Ignore({self._add(*inner, 'ignore error')}, ")
            self._expression(*inner)
            self._insert(inner[1], ")")
        elif declares and (variable := self._initialized(begin, declares.end("name"))):
            self._insert(variable.end() + len(" ="), f" {self._narrow(variable)}")
            self._expression(variable.end() + len(" ="), end - 1)
            self._insert(end - 1, ")")
        else:
            self._expression(jump.end() if jump else begin, end - 1)
        if drops:
            self._insert(end, " } }")

    def _initialized(self, begin: int, end: int) -> re.Match[str] | None:
        """Returns the unsigned variable that a range declares, if it gets a value that varies."""
        is_computed = re.compile(r" =\s+[^\s\d]").match(self._text, end)
        return UNSIGNED.search(self._text, begin, end) if is_computed else None

    def _if(self, begin: int, head: tuple[int, int], end: int, is_last: bool) -> None:
        *before, condition = self._code.split(";", *head)
        for piece in before:
            self._expression(*piece)
        declared = DECLARATION.match(self._text, *condition)
        if declared and not before:
            number = self._add(*condition, "true", "false", branches=2)
            self._insert(condition[1], f"; {CALL}Branch({number}, {declared['name']})")
        else:
            number = self._condition(*condition, branches=2)
        stop = self._end_of(head[1] + 1)
        other = ELSE.match(self._text, stop, end)
        if not other and self._text[:begin].rstrip().endswith((";", "{", "}")):
            self._as_edit(number + 1, begin, end)
        # If the whole branch is dropped, the result is that of a false condition.
        self._statement(head[1] + 1, stop, is_last, may_drop=other is not None)
        if other:
            self._statement(other.end(), end, is_last)

    def _loop(self, begin: int, head: tuple[int, int], end: int) -> None:
        if re.fullmatch(r"true|[^;]*;;.*", self._text[head[0] : head[1]]):  # An endless loop.
            for piece in self._code.split(";", *head)[:-1]:
                self._expression(*piece)
            self._statement(head[1] + 1, end, is_last=False)
            return
        number = self._add(begin, head[1] + 1, "no turn", "one turn", branches=1)
        self._insert(begin, f"{{ long turns_{number} = 0; ")
        for piece in self._code.split(r";|\s:\s", *head):
            self._expression(*piece, is_forced=True)
        self._insert(head[1] + 1, f" {{ if ({CALL}Stops({number}, turns_{number}++)) break;")
        self._statement(head[1] + 1, end, is_last=False, may_drop=False)
        self._insert(end, " } }")

    def _condition(self, begin: int, end: int, branches: int = 0) -> int:
        """Makes a condition true, and false. Returns the number of the first mutant."""
        begin, end = self._code.trimmed(begin, end)
        number = self._add(begin, end, "true", "false", branches=branches)
        self._insert(begin, f"{CALL}Branch({number}, ")
        self._expression(begin, end, is_forced=True)
        self._insert(end, ")")
        return number

    def _expression(self, begin: int, end: int, is_forced: bool = False) -> None:
        """Mutates an expression. `is_forced` says that its truth value has its mutants already."""
        begin, end = self._code.trimmed(begin, end)
        code = self._code
        if assignments := code.find(ASSIGNMENT, begin, end):
            self._expression(begin, assignments[0].start())
            self._expression(assignments[0].end(), end)
        elif questions := code.find(r"\s\?\s", begin, end):
            self._condition(begin, questions[0].start(), branches=2)
            colon = code.find(r"\s:\s", questions[0].end(), end)[0]
            self._expression(questions[0].end(), colon.start())
            self._expression(colon.end(), end)
        elif not is_forced and code.find(rf"\s\|\|\s|\s&&\s|{EQUALITY}|{ORDER}", begin, end):
            self._condition(begin, end)
        elif not self._logical(begin, end) and not self._binary(begin, end):
            self._operand(begin, end, is_forced)

    def _logical(self, begin: int, end: int) -> bool:
        """Leaves out each operand of || or &&. Returns False if there is no such operator."""
        for operator, neutral in LOGICAL:
            operands = self._code.split(operator, begin, end)
            if len(operands) > 1:
                for at, operand in enumerate(operands):
                    number = self._add(*operand, neutral)
                    gap = (operands[at - 1][1], operand[1]) if at else (begin, operands[1][0])
                    self._as_edit(number, *gap)
                    self._insert(operand[0], f"{CALL}Force({number}, {neutral}, ")
                    self._expression(*operand, is_forced=True)
                    self._insert(operand[1], ")")
                return True
        return False

    def _binary(self, begin: int, end: int) -> bool:
        """Mutates a comparison or a sum. Returns False if this is neither."""
        for pattern in (EQUALITY, ORDER, SUM):
            for operator in self._code.find(pattern, begin, end)[-1:]:
                if pattern == ORDER:
                    function = "Less" if operator[1] == "<" else "Greater"
                    number = self._add(begin, end, "boundary")
                    other = f" {operator[1]}{'' if operator[2] else '='} "
                    self._as_edit(number, *operator.span(), other)
                    sides = (self._text[begin : operator.start()], self._text[operator.end() : end])
                    is_unsigned = self._counters & {side.strip() for side in sides}
                    signed = self._add(begin, end, "signed") if is_unsigned else -1
                    or_equal = "true" if operator[2] else "false"
                    self._insert(begin, f"{CALL}{function}({number}, {signed}, {or_equal}, ")
                elif pattern == SUM:
                    function = "Plus" if operator[1] == "+" else "Minus"
                    number = self._add(begin, end, "left only")
                    self._as_edit(number, operator.start(), end)
                    self._insert(begin, f"{CALL}{function}({number}, ")
                self._expression(begin, operator.start())
                if pattern != EQUALITY:
                    self._edits.append((operator.start(), operator.end(), ", "))
                self._expression(operator.end(), end)
                self._insert(end, "" if pattern == EQUALITY else ")")
                return True
        return False

    def _operand(self, begin: int, end: int, is_forced: bool) -> None:
        """Mutates what is in the brackets of an expression without operators."""
        if self._text[begin:end] in ("true", "false"):
            number = self._add(begin, end, "flip")
            self._as_edit(number, begin, end, "true" if self._text[begin] == "f" else "false")
            self._insert(begin, f"({CALL}IsOn({number}) != ")
            self._insert(end, ")")
        elif NUMBER.fullmatch(self._text, begin, end) or self._text[begin:end] in self._constants:
            line = (self._text.rfind("\n", 0, begin) + 1, self._text.index("\n", end))
            number = self._add(*line, f"{self._text[begin:end]} plus one")
            if self._text[begin:end].isdigit():
                self._as_edit(number, begin, end, str(int(self._text[begin:end]) + 1))
            self._insert(begin, f"{CALL}PlusOne({number}, ")
            self._insert(end, ")")
        elif body := LAMBDA.match(self._text, begin, end):
            self._block(body.end(), self._code.closing[body.end() - 1], is_last=True)
        elif self._text[begin : begin + 1] == "(" and self._code.closing[begin] == end - 1:
            self._expression(begin + 1, end - 1, is_forced)
        else:
            for cast in self._code.find(BYTE_CAST, begin, end):
                stop = self._code.closing[cast.end() - 1] + 1
                number = self._add(cast.start(), stop, "signed")
                self._edits.append((*cast.span(), f"{CALL}SignedByte({number}, "))
            if extreme := EXTREME.match(self._text, begin, end):
                number = self._add(begin, end, "first", "second")
                self._edits.append((begin, extreme.end(), f"{CALL}{extreme[1].title()}({number}, "))
            for at in self._code.outside(begin, end):
                if at in self._code.closing:
                    self._arguments(at + 1, self._code.closing[at])

    def _arguments(self, begin: int, end: int) -> None:
        if self._code.find('"', begin, end):
            return  # No contract prescribes the text of a message.
        for first, last in self._code.split(",", begin, end):
            field = FIELD.match(self._text, first, last)
            blanks = field and not WITHOUT_BLANK.match(self._text, field.end(), last)
            if field and blanks:
                self._insert(field.end(), f"{CALL}Blank({self._add(first, last, 'blank')}, ")
            self._expression(field.end() if field else first, last)
            self._insert(last, ")" if blanks else "")
