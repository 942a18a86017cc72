"""Lists all checks of the project, and runs them: ./tinykv test and ./tinykv check-all."""
