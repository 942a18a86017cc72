"""./tinykv exam: a midterm and a final exam, whose numbers a seed varies."""
