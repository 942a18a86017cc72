"""Describes a cluster of several machines, and checks the names that its files will contain."""

import ipaddress
import json
import os
import re
from dataclasses import asdict, dataclass, field
from pathlib import Path

from tinykv.cluster import security
from tinykv.console import Failure, UsageError

FILE = "cluster.json"
SCHEDULERS = 3
ID_MAX = 2**53 - 1
DATA_DEFAULT = "/var/lib/tinykv"
# The units hide these folders from the servers, or make them read-only, or a reboot empties them.
UNUSABLE = re.compile(r"/(boot|dev|efi|etc|home|proc|root|run|sys|tmp|usr|var/tmp)(/|$)")
LABEL = r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
NAME_LENGTH_MAX = 253


@dataclass(frozen=True)
class Layout:
    """The facts that a later run needs to add a host to the same cluster."""

    id: int
    schedulers: list[str]  # These are hosts. The first one has scheduler 1.
    data: str = DATA_DEFAULT
    ipv6: bool = False
    namespace: str = ""  # If this is set, the cluster runs on Kubernetes, and its hosts are pods.
    zones: dict[str, str] = field(default_factory=dict)  # A host may have none.

    def text(self) -> str:
        """Returns the content of FILE. Version 1.0.1 can read it without a namespace and zones."""
        fields = {name: value for name, value in asdict(self).items() if value not in ("", {})}
        return json.dumps(fields, indent=2) + "\n"

    def location(self, name: str) -> str:
        """Returns the setting cluster.location of a host's store."""
        return f"{self.zones[name]}/{name}" if name in self.zones else name


def load(folder: Path) -> Layout:
    """Returns the layout that an earlier run has saved in `folder`."""
    try:
        saved = Layout(**json.loads((folder / FILE).read_bytes()))
        if type(saved.id) is not int or not 0 < saved.id <= ID_MAX:
            raise ValueError("the id is invalid")
        if not isinstance(saved.schedulers, list) or len(set(saved.schedulers)) != SCHEDULERS:
            raise ValueError("it must list three schedulers")
        if not isinstance(saved.ipv6, bool):
            raise TypeError("ipv6 must be true or false")
        if saved.namespace != "":
            namespace(saved.namespace)
        hosts = [*map(host, saved.schedulers)]
        zones = {host(name): zone(one) for name, one in saved.zones.items()}
        return Layout(saved.id, hosts, data(saved.data), saved.ipv6, saved.namespace, zones)
    except (ValueError, TypeError, AttributeError, UsageError) as error:
        raise Failure(f"{folder / FILE} is damaged ({error}); restore it from a copy") from error


def host(text: str) -> str:
    """Returns the usual spelling of a host's name or IP address, without brackets."""
    try:
        address = ipaddress.ip_address(re.sub(r"^\[(.*)\]$", r"\1", text))
    except ValueError:
        name = text.lower().removesuffix(".")
        is_name = re.fullmatch(rf"({LABEL}\.)*(?!\d+$){LABEL}", name)
        if is_name and len(name) <= NAME_LENGTH_MAX:
            return name
        raise UsageError(
            f"'{text}' is no host name or IP address; give hosts such as db1.example.com or "
            "10.0.0.1, without a port, and with spaces between them"
        ) from None
    needs_zone = isinstance(address, ipaddress.IPv6Address) and address.is_link_local
    if address.is_unspecified or address.is_multicast or needs_zone or "%" in text:
        raise UsageError(f"other machines cannot reach a host at {text}")
    return str(address)


def namespace(text: str) -> str:
    """Checks the name of a namespace of Kubernetes."""
    if not re.fullmatch(LABEL, text):
        raise UsageError(
            f"--kubernetes '{text}': give a namespace of at most 63 small letters, digits and -"
        )
    return text


def zone(text: str) -> str:
    """Returns the usual spelling of a zone. The servers would take East and east for two zones."""
    if not re.fullmatch(r"[\w.-]{1,63}", text, re.ASCII):
        raise UsageError(f"'{text}' is no zone; give at most 63 letters, digits and . _ -")
    return text.lower()


def hosts_in_zone(text: str) -> list[tuple[str, str]]:
    """Parses ZONE=HOST,HOST. Returns each host with the zone."""
    name, _, hosts = text.partition("=")
    if not all(hosts.split(",")):
        raise UsageError(f"--zone '{text}': give a zone and its hosts, such as east=db1,db4")
    return [(host(one.strip()), zone(name)) for one in hosts.split(",")]


def data(text: str) -> str:
    """Returns the usual spelling of the folder for the data."""
    folder = os.path.normpath(text)
    if not re.fullmatch(r"(/[\w.+-]+)+", folder, re.ASCII):
        raise UsageError(f"--data '{text}': give an absolute path of letters, digits and . _ + -")
    if found := UNUSABLE.match(folder):
        raise UsageError(f"--data {text}: the servers cannot keep data in /{found[1]}")
    return folder


def user(text: str) -> tuple[str, str]:
    """Parses NAME=ROLE."""
    match = re.fullmatch(r"(\w[\w.-]{0,63})=(read|write|admin)", text, re.ASCII)
    if not match:
        raise UsageError(f"--user '{text}': give NAME=read, NAME=write or NAME=admin")
    if match[1].lower() in (security.STORE, "anonymous", "ca"):
        raise UsageError(f"--user {text}: the name {match[1]} is reserved; choose another one")
    return match[1], match[2]
