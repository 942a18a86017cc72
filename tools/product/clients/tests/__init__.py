"""Tests of tinykv/product/clients."""
