"""Downloads RocksDB, as its maintainers build it.

Debian's package is built with assertions, which make it slower. The maintainers publish a library
for Java on Maven Central, which also contains the C API.
"""

from __future__ import annotations

import hashlib
import http.client
import io
import platform
import urllib.request
import zipfile
from pathlib import Path

from tinykv.console import Failure, Step

VERSION = "10.10.1"
URL = (
    "https://repo1.maven.org/maven2/org/rocksdb/rocksdbjni/"
    f"{VERSION}/rocksdbjni-{VERSION}.jar"
)
SHA256 = "3e3c9e439b89c2ac4aaa7512bc73052d44b3a6397daed6cb88168cefa6e431a9"
TIMEOUT_SECONDS = 30  # for each answer of the server

# The jar contains a library for each of these processors.
LIBRARIES = {
    "x86_64": "librocksdbjni-linux64.so",
    "aarch64": "librocksdbjni-linux-aarch64.so",
}


def library(folder: Path) -> Path:
    """Returns RocksDB's shared library in `folder`, after downloading it if necessary."""
    name = LIBRARIES.get(platform.machine())
    if name is None:
        raise Failure(f"--against rocksdb: there is no build for {platform.machine()}")
    path = folder / VERSION / name
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True)
        draft = path.with_suffix(".new")  # The library appears only when it is complete.
        with Step(f"downloading RocksDB {VERSION}"), zipfile.ZipFile(io.BytesIO(download())) as jar:
            draft.write_bytes(jar.read(name))
        draft.replace(path)
    return path


def download() -> bytes:
    """Downloads the jar and checks it. urllib uses the proxy that $https_proxy names."""
    try:
        with urllib.request.urlopen(URL, timeout=TIMEOUT_SECONDS) as answer:
            jar: bytes = answer.read()
    except (OSError, http.client.IncompleteRead) as error:
        raise Failure(f"--against rocksdb: cannot download {URL}: {error}") from error
    found = hashlib.sha256(jar).hexdigest()
    if found != SHA256:
        raise Failure(f"--against rocksdb: {URL} has the SHA-256 {found} instead of {SHA256}")
    return jar
