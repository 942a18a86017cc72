"""Tests how the bytes of a user's file become text."""

import codecs

from tinykv import course, text
from tinykv.cluster import arguments
from tinykv.console import Failure

from .helpers import ScratchTest


class TextTest(ScratchTest):
    def test_a_byte_order_mark_decides(self) -> None:
        for encoding in ("utf-8", "utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be"):
            content = "\ufeffZoë\r\n选举\r".encode(encoding)
            self.assertEqual(text.decoded(content, "a"), "Zoë\n选举\n", encoding)

    def test_nothing_is_guessed(self) -> None:
        for content, message in (
            ("a\nZoë\n".encode("cp1252"), "a.csv: line 2 is not in UTF-8; save the file as UTF-8"),
            ("a\n选举".encode("gbk"), "line 2 is not in UTF-8"),
            ("name".encode("utf-16-le"), "a.csv has zero bytes"),
            (codecs.BOM_UTF16_LE + b"a\0b", "line 1 is not in UTF-16"),
        ):
            with self.subTest(message), self.assertRaisesRegex(Failure, message):
                text.decoded(content, "a.csv")

    def test_settings_with_bad_bytes_are_refused(self) -> None:
        file = self.root / "a.toml"
        file.write_bytes('title = "Bases de données"\n'.encode("cp1252"))
        for read in (course.read, arguments.settings):
            self.assertRaisesRegex(Failure, "a.toml: line 1 is not in UTF-8", read, file)

    def test_the_compiler_gets_utf_8_or_the_bytes_as_they_are(self) -> None:
        source = "// 选举\n"
        self.assertEqual(text.for_compiler(source.encode("utf-16"), "a"), source.encode())
        self.assertEqual(text.for_compiler(source.encode("gbk"), "a"), source.encode("gbk"))
