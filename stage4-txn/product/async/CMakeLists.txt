# This folder implements txn/extras/async_extension.h.
tinykv_library(stage4_async SOURCES async_commits.cc async_prewrite.cc DEPENDS common_txn stage4_tikv)

tinykv_test(stage4_async_test
  SOURCES async_client_test.cc async_commits_test.cc
  DEPENDS stage4_async stage4_locks stage4_verified model_storage sim
  LABELS stage4)
