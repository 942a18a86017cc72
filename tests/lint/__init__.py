"""./tinykv lint: checks the formatting and the house rules, and runs clang-tidy."""
