# Marp reads these settings if it runs in this folder.
theme: theme.css
allowLocalFiles: true  # A PDF needs the book's drawings.
