"""Tests the single modules of tools/product."""
