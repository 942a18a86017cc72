"""./tinykv play --site: builds a playground that needs no server. Tests are in tests/tools/play."""
