"""Makes tests/ a package of tools/product. Users install only tinykv_client."""
