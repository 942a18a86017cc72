"""Tests a cluster with the clients that were written for TiKV."""
