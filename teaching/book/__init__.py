"""Builds the course book as a site: ./tinykv book."""
