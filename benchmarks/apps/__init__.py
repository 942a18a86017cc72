"""./tinykv bench apps: measures what applications do, next to other databases."""
