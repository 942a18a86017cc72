# This folder implements shortcuts.h, as a part of common_client, and txn/locking.h, as a part of common_txn.
tinykv_test(shortcuts_test SOURCES shortcuts_test.cc DEPENDS common_client common_server LABELS common)
