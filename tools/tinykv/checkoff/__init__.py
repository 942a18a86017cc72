"""./tinykv checkoff: plants a bug in a student's own code, for the student to find on paper."""
