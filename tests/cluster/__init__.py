"""Tests real servers after losses, and after mistakes of their operator."""
