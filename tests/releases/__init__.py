"""Tests that hold the programs to the data and the commands of earlier releases."""
