"""./tinykv bench lsm: compares the storage engine with RocksDB and LevelDB."""
