"""Packs a user's certificate and key into a PKCS#12 file, which browsers can import."""

import re
from pathlib import Path

from tinykv.cluster import security
from tinykv.console import Failure
from tinykv.process import capture

# Older versions of macOS and Windows refuse OpenSSL's defaults, AES and SHA-256. The flag -legacy
# would need a module that the archive lacks. A random password makes up for the weak derivation.
ALGORITHMS = ("-keypbe", "PBE-SHA1-3DES", "-certpbe", "PBE-SHA1-3DES", "-macalg", "sha1")


def contains(file: Path, *, certificate: Path, password: Path) -> bool:
    """Returns whether `file` opens with the text in `password`, and has `certificate`."""
    command = [security.openssl(), "pkcs12", "-in", str(file), "-nokeys"]
    status, output = capture([*command, "-passin", f"file:{password}"])
    found = re.search(r"-----BEGIN CERTIFICATE-----[^-]+", output)
    return status == 0 and found is not None and found[0] in certificate.read_text("latin-1")


def write(file: Path, *, certificate: Path, key: Path, password: Path, label: str) -> None:
    """Creates `file`. It leaves out the authority, so that importing it grants no trust."""
    command = [security.openssl(), "pkcs12", "-export", *ALGORITHMS, "-name", label]
    command += ["-in", str(certificate), "-inkey", str(key), "-out", str(file)]
    # With -passin, openssl fails on an encrypted key instead of asking for its password.
    status, output = capture([*command, "-passin", "pass:", "-passout", f"file:{password}"])
    if status != 0:
        file.unlink(missing_ok=True)
        raise Failure(f"skipped {file.name}, which only browsers need; see above", output)
