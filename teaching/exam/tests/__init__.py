"""Tests of ./tinykv exam."""
