"""Tests the book: its site, its pictures, and its claims about the code."""
