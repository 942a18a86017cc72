"""Tests of tinykv/clients."""
