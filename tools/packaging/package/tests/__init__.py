"""Tests the archive, and the files with which operators run and monitor a cluster."""
