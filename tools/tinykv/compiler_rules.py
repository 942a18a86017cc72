"""Lists the compiler messages that compiler_errors.py explains, each with its sentence.

A sentence must be true for every message that its rule matches. tests/compiler_errors.txt in a
checkout of the course has examples.
"""

from collections.abc import Sequence
from dataclasses import dataclass

# The patterns see a message as compiler_errors.plain() returns it, without namespaces such as std.
WRAPPER = r"'(?:const )?(?P<type>StatusOr|optional)<[^']*>&?'"
POINTER = r"'(?:const )?(?P<type>unique_ptr|shared_ptr)<[^']*'"
MEMBER = r"(?P<member>\w+)"
STATUS = r"'(?:const )?(?P<type>Status|StatusOr)(?:<[^']*>)?'"
PLAIN = r"'(?![^']*(?:Status|optional|awaitable)|bool')[^']*'"
VIEW = r"(?:const )?(?:basic_)?string_view(?:<char>)?&?"
STRING = r"'(?:const )?(?:basic_)?string(?:<char>)? ?&?'"
MESSAGE = r"(?:::)?(?:\w+pb|coprocessor)::(?P<type>\w+)"
AWAITABLE = r"'awaitable<[^']*'"
CONVERT = r"(?:conver|initializ)"
NAME = r"(?:\w+::)*(?P<type>\w+)"

MOVE = "use `std::move` to hand it on, or a reference such as `auto&` to use it where it is"
CONST_MOVE = (
    "`std::move` still copies a `const` object, and what a lambda has captured by value is "
    "`const` unless you write `mutable` after the lambda's parameters."
)
COROUTINE = (
    "a function that returns an `asio::awaitable` needs `co_return` instead of `return`, and the "
    "macros `TKV_CO_RETURN_IF_ERROR` and `TKV_CO_ASSIGN_OR_RETURN`"
)


@dataclass(frozen=True)
class Rule:
    """A sentence for the errors that match one of `patterns`, in a line that matches `code`.

    The sentence may use the named groups of the patterns and of `code`. In `code`, MEMBER stands
    for the group `member` of the pattern.
    """

    sentence: str
    patterns: Sequence[str]
    code: str = ""


def lacks_member(type_: str, member: str) -> list[str]:
    """Returns the patterns for a type that has no such member."""
    return [f"{type_} has no member named '{member}'", f"no member named '{member}' in {type_}"]


def converts(source: str, target: str) -> list[str]:
    """Returns the patterns for a value of the type `source` where `target` is needed."""
    return [
        rf"{CONVERT}.*{source} to (?:non-scalar type |function return type )?{target}",
        rf"reference of type {target} from expression of type {source}",
        rf"assigning to {target} from incompatible type {source}",
    ]


def copies(name: str) -> list[str]:
    """Returns the patterns for a forbidden copy of a class. `name` defines the group `type`."""
    type_ = rf"(?:\w+::)*{name}"
    return [
        rf"deleted function '(?:constexpr )?{type_}(?:<.*>)?::(?P=type)"
        r"\(const (?:\w+::)*(?P=type)\b",
        rf"deleted function '.*::operator=\(const {type_}(?:<.*>)?&\)",
        rf"construct_at\((?P<whole>{type_}(?:<.*>)?)\*&, (?:const )?(?P=whole)&\)",
        rf"construct_at\(pair<.*, {type_}<.*>\*&, .*(?P=type)<.*>&\)'",
        rf"deleted copy constructor of '{type_}[<']",
        rf"object of type '{type_}(?:<.*)?' cannot be assigned because its copy assignment",
    ]


# The first rule that matches decides.
RULES = (
    Rule(f"a callback cannot be copied; {MOVE}", copies("(?P<type>AnyInvocable)")),
    Rule(
        f"a `{{type}}` cannot be copied; {MOVE}",
        [
            *copies("(?P<type>Command|Read|unique_ptr)"),
            r"call to deleted constructor of '(?P<type>unique_ptr)<",
        ],
    ),
    Rule(
        "a `{type}` cannot be copied; use a reference such as `auto&`, or `std::move` if its class "
        "can be moved",
        copies(r"(?P<type>[A-Z]\w*)"),
    ),
    Rule(
        "the function takes this `{type}` away from you; allow that with `std::move`",
        [
            rf"cannot bind rvalue reference of type '(?P<whole>{NAME})&&' "
            "to lvalue of type '(?P=whole)'"
        ],
    ),
    Rule(
        "a `const` callback cannot be called; reach it through a reference without `const`, or, if "
        "a lambda has captured it, write `mutable` after the lambda's parameters",
        [
            r"no match for call to '\(const (?:\S+ \{aka const )?AnyInvocable<[^']*\) \(",
            r"call to object of type 'const AnyInvocable<",
        ],
    ),
    Rule(
        "a call of a coroutine gives its result only with `co_await` before it",
        [
            *converts(AWAITABLE, r"'(?!awaitable)[^']*'"),
            *lacks_member(AWAITABLE, r"(?:ok|status|value)"),
            r"'Status(?:Or<.*>)?::Status(?:Or)?\(awaitable<",
        ],
    ),
    Rule(
        "the macro needs a `Status` or a `StatusOr`; if you call a coroutine, put "
        "`co_await` before it",
        ["this is neither a Status nor a StatusOr"],
    ),
    Rule(
        COROUTINE,
        [
            *converts(r"'(?!awaitable)[^']*'", AWAITABLE),
            f"with no value, in function returning {AWAITABLE}",
            "return statement not allowed in corou",
        ],
        code=r"\breturn\b|\bTKV_(?:RETURN_IF_ERROR|ASSIGN_OR_RETURN)\b",
    ),
    Rule(COROUTINE, ["'return' statement is not allowed in coroutine"]),
    Rule(
        "`co_await`, `co_return` and the macros `TKV_CO_…` work only in a function or a "
        "lambda that returns an `asio::awaitable`",
        ["unable to find the promise type", "this function cannot be a coroutine"],
    ),
    Rule(
        "this is a `{type}` already, so there is nothing to wait for; remove `co_await`",
        [r"::await_transform\((?P<type>Status|StatusOr)[<)&]"],
    ),
    Rule(
        "`{macro}` returns a status, but this function returns nothing; test `.ok()` yourself",
        [
            "with a value, in function returning 'void'",
            "void function .* should not return a value",
        ],
        code=r"(?P<macro>TKV_RETURN_IF_ERROR|TKV_ASSIGN_OR_RETURN)\(",
    ),
    Rule(
        "a `{type}` is neither a `bool` nor an `optional`; test it with `.ok()`",
        [
            *converts(STATUS, "'bool'"),
            *lacks_member(STATUS, "has_value"),
            rf"{STATUS} is not contextually convertible to 'bool'",
            rf"'operator!' \(operand type is {STATUS}",
            rf"invalid argument type {STATUS} to unary",
        ],
    ),
    Rule(
        "an `optional` has no status; ask it with `.has_value()`",
        lacks_member(r"'(?:const )?optional<[^']*'", "(?:ok|status)"),
    ),
    Rule(
        "the `{type}` has no `{member}` of its own; to reach the value in it, check that there is "
        "one, and write `->` instead of `.`",
        lacks_member(WRAPPER, MEMBER),
        code=r"\.MEMBER\b",
    ),
    Rule(
        "one `->` reaches only the `{type}` around your object; make sure that it is "
        "not empty, and write `(*x)->{member}`",
        [*lacks_member(WRAPPER, MEMBER), *lacks_member(POINTER, MEMBER)],
        code=r"->MEMBER\b",
    ),
    Rule(
        "the `{type}` is not the value itself; check that it has a value, and take that with `*`",
        [
            *converts(WRAPPER, PLAIN),
            rf"'operator[-+*/%]' \(operand types are (?:'[^']*' and )?{WRAPPER}",
            rf"invalid operands to binary expression \({WRAPPER} and '(?:int|unsigned long)'",
            r"ArenaStringPtr::Set\w*\((?:const )?(?P<type>StatusOr|optional)<",
        ],
    ),
    Rule(
        "this is a pointer, so write `->` instead of `.` to reach the members of its object",
        [
            f"request for member '{MEMBER}' in .* pointer type .*maybe you meant to use '->'",
            *lacks_member(POINTER, MEMBER),
        ],
        code=r"\.MEMBER\b",
    ),
    Rule(
        "`{field}` is a method that reads the field; change the field with `set_{field}(…)`, or "
        "through `mutable_{field}()` if it is a message",
        [rf"invalid use of (?:non-static )?member function '.*{MESSAGE}::\w+\(\) const"],
        code=r"(?:\.|->)(?P<field>\w+) *[-+]?=(?!=)",
    ),
    Rule(
        "`{name}` is a method, so call it with parentheses: `{name}()`",
        [
            r"invalid use of (?:non-static )?member function '[^(]*::(?P<name>\w+)\(\)",
            r"cannot convert '[\w:]*::(?P<name>\w+)' from type '[^']*::\)\(\)",
            rf"unable to deduce 'auto&&' from '[^']*{MESSAGE}::(?P<name>\w+)'",
        ],
    ),
    Rule(
        "`mutable_{field}()` gives a pointer, so put `*` before the expression to "
        "assign to the field",
        ["lvalue required as left operand", "expression is not assignable"],
        code=r"^\s*[\w.>()-]*\bmutable_(?P<field>\w+)\(\) *=(?!=)",
    ),
    Rule(
        "you cannot assign to the result of `{field}()`; a field of a protobuf message is changed "
        "with `set_{field}(…)`, or through `mutable_{field}()` if it is a message",
        [
            "lvalue required as left operand",
            "expression is not assignable",
            r"no match for 'operator=' \(operand types are 'const ",
            rf"passing 'const {MESSAGE}' as 'this'",
        ],
        code=r"^\s*[\w.>()-]*(?:\.|->)(?P<field>[a-z_]+)\(\) *[-+]?=(?!=)",
    ),
    Rule(
        "this `{type}` is `const`; to change a message inside another one, get it with "
        "`mutable_…()` and continue with `->`, and begin at a variable that is not `const`",
        [
            rf"passing 'const {MESSAGE}' as 'this'",
            rf"'this' argument to member function .* has type 'const {MESSAGE}'",
        ],
    ),
    Rule(
        "a `{type}` has no `set_{field}`; if `{field}` is a message, assign to "
        "`*….mutable_{field}()`",
        lacks_member(f"'{MESSAGE}'", r"set_(?P<field>\w+)"),
    ),
    Rule(
        "a repeated field of messages grows with `add_…()`, which takes no argument and returns a "
        "pointer to the new element, as in `*region.add_peers() = peer`",
        [
            rf"call to '{MESSAGE}::add_\w+\((?:const )?\w+pb::",
            *lacks_member(r"'[^']*RepeatedPtrField<\w+pb::\w+>'", "(?:push|emplace)_back"),
        ],
    ),
    Rule(
        "`[]` may insert a key, so a `const` map does not have it; use `.find(key)` or `.at(key)`",
        [r"in call to '.*map<.*>::operator\[\]\(", r"operator\[\] for type 'const map<"],
    ),
    Rule(
        "this needs an object that it may change, but the object is `const`; so is everything that "
        "you reach through a `const` reference, and each field inside a `const` method",
        [
            r"passing 'const .*' as 'this' argument discards qualifiers",
            r"binding reference of type '[^']*[^&]&' to 'const .*' discards qualifiers",
            r"(?:assignment|increment|decrement) of member .* in read-only object",
            r"has type 'const .*', but function is not marked const",
            "within const member function|with const-qualified type|would lose const qualifier",
        ],
    ),
    Rule(
        "a `std::string_view` does not become a `std::string` by itself; copy its bytes with "
        "`std::string(…)`",
        [
            *converts(f"'{VIEW}'", STRING),
            rf"ArenaStringPtr::Set\w*\({VIEW},",
            rf"'vector<basic_string<char>.*::push_back\({VIEW}\)",
        ],
    ),
    Rule(
        "name the fields in the order in which `{type}` declares them; `.{field}` must "
        "come earlier",
        [rf"designator order for field '{NAME}::(?P<field>\w+)' does not match"],
    ),
    Rule(
        "both arguments of `std::{name}` must have the same type; name the one that you "
        "want, as in `std::{name}<uint64_t>(a, b)`",
        [r"no matching function for call to '(?P<name>min|max)\([^,{}]*, [^,{}]*\)'"],
        code=r"std::(?:min|max)\(",
    ),
    Rule(
        "a lambda can use `{name}` only if it captures it; add it to the `[]` of the lambda",
        [
            r"^'(?P<name>\w+)' (?:is|was) not captured",
            r"'(?P<name>\w+)' cannot be implicitly captured",
        ],
    ),
)

# The code compiles in spite of these warnings, but beginners should not overlook them.
WARNINGS = (
    Rule(
        "the compiler sees a way to the end of this function without a `return`; if "
        "your code takes that way, the program may crash",
        [r"\[-W(?:error=)?return-type\]"],
        code=r"^\s*\}",
    ),
    Rule(
        "a coroutine does nothing unless you call it with `co_await`",
        [rf"ignoring return(?:ed)? value of .*{AWAITABLE}"],
    ),
)
