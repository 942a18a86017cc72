"""Grades one student's tree with the graders of a trusted hand-out, the release."""
