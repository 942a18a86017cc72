# This folder implements shortcuts.h, as a part of common_client, and txn/locking.h, as a part of common_txn.
# Hand-outs lack it.
target_compile_definitions(common_client PRIVATE TINYKV_CLIENT_EXTRAS)
tinykv_test(shortcuts_test SOURCES shortcuts_test.cc DEPENDS common_client common_server LABELS common)
