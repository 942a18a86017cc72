"""Tests the switch that makes a body return a constant."""

import unittest

from teaching.handout.constants import switched


class ConstantsTest(unittest.TestCase):
    def statement(self, source):
        return switched(source).partition('HasConstantBody("1-a")) { ')[2].partition(" } Your")[0]

    def test_a_function_returns_its_own_type(self):
        source = 'class A {\n public:\n  static const B& f(int) { YourCodeHere("1-a"); }\n};\n'
        self.assertEqual(self.statement(source), "return Constant<const B&>::Get();")

    def test_a_constructor_returns_nothing(self):
        self.assertEqual(self.statement('A::A(int) { YourCodeHere("1-a"); }\n'), "return;")

    def test_only_a_coroutine_has_co_return_in_its_own_body(self):
        head = 'asio::awaitable<int> A::f() {\n  YourCodeHere("1-a");\n'
        statement = "co_return Constant<int>::Get();"
        self.assertEqual(self.statement(head + "  co_return 1;\n}\n"), statement)
        in_lambda = f"return []() -> asio::awaitable<int> {{ {statement} }}();"
        self.assertEqual(self.statement(head + "}\n"), in_lambda)

    def test_a_comment_stays_as_it_is(self):
        source = '// YourCodeHere("1-a");\nint f() { return 1; }\n'
        self.assertEqual(switched(source), source)
