"""Checks the list of the headers that the client library installs. It needs no build."""

import re
import unittest
from pathlib import Path

from teaching.handout.trim import closure
from tinykv.workspace import here

ROOT = here().root
PROTOCOLS = ("proto", "database/proto")
LIST = "tools/packaging/cmake/installed_headers.txt"


def lines_of(name):
    lines = (ROOT / name).read_text().splitlines()
    return [line.split() for line in lines if line and not line.startswith("#")]


KINDS = {header: kind for kind, header in lines_of(LIST)}
INTERFACE = {header for header, kind in KINDS.items() if kind == "interface"}


def protocol(package):
    files = (ROOT / folder / f"{package}.proto" for folder in PROTOCOLS)
    return next(filter(Path.exists, files), None)


def includes_of(header):
    """Returns our headers that an installed one includes. Fails if that one does not exist."""
    if generated := re.fullmatch(r"proto/(\w+)(\.grpc)?\.pb\.h", header):
        source = protocol(generated[1])
        assert source, f"no .proto file generates {header}"
        imports = re.findall(r'^import (?:public )?"(\w+)\.proto"', source.read_text(), re.M)
        return {f"proto/{name}.pb.h" for name in (generated[1], *imports) if protocol(name)}
    source = ROOT / ("common/client/tinykv.h" if header == "tinykv.h" else header)
    names = re.findall(r'^ *# *include "(.+)"', source.read_text(), re.M)
    return {name for name in names if not name.startswith("absl/")}


class InstalledHeadersTest(unittest.TestCase):
    def test_each_header_is_listed_once_with_a_known_kind(self):
        self.assertEqual(len(KINDS), len(lines_of(LIST)))
        self.assertEqual(set(KINDS.values()), {"interface", "internal"})

    def test_installed_headers_include_only_installed_ones(self):
        self.assertEqual(closure(KINDS, includes_of) - set(KINDS), set(), f"add them to {LIST}")

    def test_no_internal_header_is_installed_without_need(self):
        needed = closure(INTERFACE, includes_of)
        self.assertEqual(set(KINDS) - needed, set(), f"remove them from {LIST}")

    def test_the_manual_names_the_interface(self):
        section = (ROOT / "docs/use/cpp.md").read_text().split("\n## Headers\n")[1]
        cells = re.findall(r"^\| (`.*?) \|", section.split("\n## ")[0], re.M)
        rows = [set(re.findall(r"`(.+?)`", cell)) for cell in cells]
        self.assertEqual(set().union(*rows), INTERFACE)
        # The manual says that tinykv.h includes all rows but the last.
        self.assertEqual(INTERFACE - closure(["tinykv.h"], includes_of), rows[-1])
