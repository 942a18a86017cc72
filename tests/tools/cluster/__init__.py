"""Tests of tinykv/cluster."""
