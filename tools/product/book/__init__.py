"""Builds the course book as a site: ./tinykv book. tools/product/book/ has its settings."""
