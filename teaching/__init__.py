"""Has the tools of instructors: hand-outs, grading a class, exams, the book and planted bugs."""
