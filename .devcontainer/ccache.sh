#!/bin/sh
# Runs ccache so that each user of the container finds the results that came with the image.
export CCACHE_DIR="${CCACHE_DIR:-/var/cache/tinykv}" CCACHE_UMASK=000 CCACHE_COMPILERCHECK=content
# Terminals set LANG, which would make every result look different. CMake sets this variable for each file, so a
# configuration file cannot add to it.
export CCACHE_SLOPPINESS="locale,${CCACHE_SLOPPINESS:-}"
exec /usr/bin/ccache "$@"
