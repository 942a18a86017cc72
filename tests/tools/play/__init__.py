"""Tests of tinykv/play, and of the playground in the book."""
