"""Makes tests/ a package of teaching. Users install only tinykv_client."""
