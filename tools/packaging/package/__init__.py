"""./tinykv package: makes Debian packages and an archive. tools/packaging has their files."""
