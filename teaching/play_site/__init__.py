"""./tinykv play --site: builds a playground that needs no server. Its tests are in tests/play."""
