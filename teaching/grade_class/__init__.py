"""./tinykv grade-class: grades all submissions of a class, and writes the results."""
