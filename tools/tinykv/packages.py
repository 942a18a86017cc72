"""Lists the Debian packages that the project needs, for Debian 12 and 13 and Ubuntu 24.04 and 26.04.

Their Python, g++ and CMake are too old; see toolchain.py.
"""

from __future__ import annotations

# Every command that compiles needs these packages. The values say what they are for.
BUILD = {
    # Tools.
    "libc6-dev": "the C library",
    "binutils": "makes libraries, and reads programs",
    "ninja-build": "runs the build",
    "pkg-config": "finds libraries without CMake files",
    "ccache": "caches compiled files",
    "mold": "links fast",
    # The wire protocol.
    "libgrpc++-dev": "the server, the client and their services",
    "libgrpc-dev": "the core of gRPC",
    "libprotobuf-dev": "messages",
    "protobuf-compiler": "makes C++ from proto/",
    "protobuf-compiler-grpc": "makes the gRPC services",
    "libssl-dev": "TLS and the hashes of tokens",
    "openssl": "makes certificates for ./tinykv up --tls and for tests",
    "libc-ares-dev": "gRPC is linked with it",
    "libre2-dev": "gRPC is linked with it",
    "zlib1g-dev": "checksums of snapshots; gRPC is linked with it",
    # Libraries.
    "libabsl-dev": "Status, StatusOr, containers",
    "libasio-dev": "executors, timers, coroutines",
    "libzstd-dev": "compresses the blocks of sorted tables",
    "libxxhash-dev": "checksums of blocks and log records",
    "libspdlog-dev": "the log",
    "libcli11-dev": "command lines",
    "libtomlplusplus-dev": "configuration files",
    "nlohmann-json3-dev": "JSON of the status page, the client and the benchmarks",
    "libmicrohttpd-dev": "the status page",
    "libgnutls28-dev": "TLS of the status page",
    "libcpp-httplib-dev": "tests of the status page",
    "prometheus-cpp-dev": "metrics",
    "libjemalloc-dev": "the allocator of the servers",
    "libedit-dev": "line editing and history in the client",
    # Tests and benchmarks.
    "libgtest-dev": "unit tests",
    "librapidcheck-dev": "property tests",
}

# The preset nogrpc needs only these.
WITHOUT_GRPC = {
    name: BUILD[name]
    for name in (
        *("libc6-dev", "binutils", "ninja-build", "pkg-config", "ccache", "mold"),
        *("libprotobuf-dev", "protobuf-compiler", "libabsl-dev", "libasio-dev", "libzstd-dev"),
        *("libxxhash-dev", "libspdlog-dev", "libcli11-dev", "nlohmann-json3-dev"),
        *("libgtest-dev", "librapidcheck-dev"),
    )
}

# These only save time. A user who cannot install them builds without them.
OPTIONAL = {"ccache", "mold"}

# Another version would reformat the files of students.
FORMAT = {
    "clang-format-16": "formatting",
}

# Only `./tinykv lint` needs these.
LINT = {
    "clang-22": "precompiles headers for clang-tidy",
    "clang-tidy-22": "static analysis",
    **FORMAT,
}

# Each command installs this when it first needs it.
GIT = {
    "git": "lists the files of a checkout, and keeps the history of a hand-out",
}

# Only `./tinykv grade-class` and `./tinykv autograde` need these.
SANDBOX = {
    "bubblewrap": "isolates the code of a student",
}

# Only `./tinykv play --site` needs these.
WEBASSEMBLY = {
    "emscripten": "compiles the Raft core for browsers",
    **{name: BUILD[name] for name in ("ninja-build", "nlohmann-json3-dev")},
    **GIT,
}

# Only `./tinykv fuzz` needs these.
FUZZ = {
    "clang-22": "the compiler of the fuzzers",
    "libclang-rt-22-dev": "libFuzzer and clang's sanitizers",
    "llvm-22": "finds the source lines of a crash",
}

# Only `./tinykv package` needs these.
DEB = {
    "patchelf": "lets the packaged programs find their libraries",
    "debhelper": "makes Debian packages",
    "build-essential": "dpkg-buildpackage requires it",
}

# Only `./tinykv package --check` needs these.
DEB_CHECK = {
    "lintian": "checks Debian packages",
    "systemd": "systemd-analyze checks the units",
}

# `./tinykv clients` and `./tinykv bench ycsb` need these if the machine has no Go.
GO = {
    "golang-go": "downloads a newer version of Go",
    "ca-certificates": "verifies the registry of Go",
}

# `./tinykv clients` needs these if Python cannot create virtual environments.
VENV = {
    "python3-venv": "installs the clients for Python",
}

# Only `./tinykv book` needs these.
NPM = {
    "npm": "downloads the scripts of the book's site",
}

# Only `./tinykv bench lsm --against leveldb` needs these.
LEVELDB = {
    "libleveldb1d": "LevelDB, for comparison",
}
