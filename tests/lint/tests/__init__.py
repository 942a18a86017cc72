"""Tests of ./tinykv lint."""
