# Emscripten compiles this file for the book. The target only lets clang-tidy and clangd read it.
tinykv_library(raft_play_browser SOURCES browser.cc DEPENDS raft_world SPEED cold)
