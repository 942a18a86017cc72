"""./tinykv fuzz: searches for invalid inputs that crash TinyKV."""
