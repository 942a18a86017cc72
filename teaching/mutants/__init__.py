"""./tinykv mutants: tests the graders with planted bugs."""
