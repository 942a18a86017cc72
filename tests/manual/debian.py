"""Makes a minimal Debian, which downloads packages with the settings of the host."""

import hashlib
import os
import re
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from tinykv.console import Failure
from tinykv.process import output_of

from . import host
from .check import Check

SUITES = {12: "bookworm", 13: "trixie"}
AUTHORITIES = "/etc/ssl/certs/ca-certificates.crt"
SETTINGS = ("usr/local/share/ca-certificates/**/*.crt", "etc/pip.conf", "etc/conda/.condarc")


def variables() -> dict[str, str]:
    """Returns the host's variables for proxies, registries, trusted authorities and warnings."""
    wanted = re.compile(
        r"(?i)(https?|no)_proxy|pip_index_url|npm_config_registry|tinykv_fail_on_warnings"
    )
    return {
        name: value
        for name, value in os.environ.items()
        if wanted.fullmatch(name) or value == AUTHORITIES
    }


def image(check: Check, debian: int, packages: Sequence[str] = ()) -> Path:
    """Returns a tar file of a minimal Debian with these packages. The cache keeps it."""
    apt = re.findall(
        r"(?m)^Acquire::(?:https?::|Check-|Retries).*", output_of(["apt-config", "dump"])
    )
    flags = [f"--aptopt={line}" for line in apt]
    flags += ["--variant=minbase", "--dpkgopt=force-unsafe-io"]
    flags += [f"--include={','.join(['ca-certificates', *packages])}"]
    files = sorted(file for pattern in SETTINGS for file in Path("/").glob(pattern))
    key = hashlib.sha256(repr([flags, [file.read_bytes() for file in files]]).encode())
    kept = check.cache / f"debian-{debian}-{key.hexdigest()[:12]}.tar"
    if kept.exists():
        return kept
    check.note(" ".join([f"installing Debian {debian}", *packages]))
    with host.folder(check.cache) as work, host.cgroups() as groups:
        (work / "settings").mkdir()
        for file in files:
            copy = work / "settings" / file.relative_to("/")
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(file, copy)
        words = [*host.UNSHARE, "--mount-proc", *host.joining(groups), "env", f"TMPDIR={work}"]
        words += ["mmdebstrap", *flags, '--essential-hook=cp -r settings/. "$1"']
        words += [SUITES[debian], "image.tar"]
        with host.process(words, cwd=work, stdout=check.log, stderr=subprocess.STDOUT) as child:
            if child.wait() != 0:
                raise Failure(f"mmdebstrap could not install Debian {debian}")
        return (work / "image.tar").rename(kept)
