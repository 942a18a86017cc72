"""./tinykv bench: compares the speed of TinyKV with a baseline."""
