"""Tests of tinykv/product/bench."""
