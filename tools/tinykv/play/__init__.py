"""Serves the playground for Raft: ./tinykv play. graders/raft/play/ has the program behind it."""
