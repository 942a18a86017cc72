"""Contains the commands that only the product needs. Hand-outs lack this package."""
