"""Has the texts of the files that a host or a client gets."""

import shlex
from pathlib import Path

from tinykv.cluster import security

from . import kubernetes
from .layout import DATA_DEFAULT, Layout

# Maps each role to its port for clients, and to that of its status page.
PORTS = {"scheduler": (2379, 2381), "server": (20160, 20180)}

SETTINGS = """\
{mark}
# example-config.toml in the manual explains all settings.

listen = "{listen}"
status_listen = "{status_listen}"
data = "{data}"

[cluster]
address = "{address}"
{cluster}

[security]
ca = "/etc/tinykv/ca.crt"
certificate = "/etc/tinykv/{store}.crt"
key = "/etc/tinykv/{store}.key"
store_names = "{store}"
users_file = "/etc/tinykv/users"
"""

SCHEDULER = """\
id = {id}
store_id = {number}
stores = "{members}"
# Without data, this scheduler asks the other two whether to begin the cluster or to rejoin it.
bootstrap = true

[scheduler]
# TiKV's raw clients use the port that is this far above that of `listen`.
raw_port_offset = 1"""

INSTALL = """\
#!/bin/sh
# Copies the files of this folder to /etc/tinykv. Run it as root on {host}.
# If it runs again, it replaces the certificates and the users, and keeps the settings.
set -eu
umask 022
cd -- "$(dirname -- "$0")"
mark='{mark}'
roles='{roles}'

fail() {{ echo "install: $*" >&2; exit 1; }}
is_installed() {{ grep -qsF "$mark" "/etc/tinykv/$1.toml"; }}
data_in() {{ [ ! -f "$1" ] || sed -n "s/^ *data *= *[\\"']\\([^\\"']*\\).*/\\1/p" "$1"; }}
data_of() {{
  if is_installed "$1"; then data_in "/etc/tinykv/$1.toml"; else data_in "$1.toml"; fi
}}
# A running server must never read half of a file.
put() {{
  install -o "$2" -m "$3" "$1" "/etc/tinykv/$1.new"
  mv "/etc/tinykv/$1.new" "/etc/tinykv/$1"
}}

case $* in '' | --force) ;; *) fail "the only flag is --force" ;; esac
[ "$(id -u)" = 0 ] || fail "run this as root"
id tinykv > /dev/null 2>&1 || fail "there is no user tinykv; install the programs first"
for file in ca.crt {store}.crt {store}.key users; do [ -f $file ] || fail "$file is missing"; done
for role in $roles; do
  data=$(data_of "$role")
  [ -n "$data" ] || fail "$role.toml is missing, or lacks the setting data"
  disk=$(dirname "$data")
  [ "$disk" = {default} ] || [ -d "$disk" ] || fail "$disk does not exist; mount its disk first"
  if is_installed "$role" || [ $# = 1 ]; then continue; fi
  for old in "$(data_in "/etc/tinykv/$role.toml")" "$data"; do
    [ -z "$(ls -A -I lost+found "$old" 2> /dev/null)" ] ||
      fail "$old has data, but the settings here are not those of {host} in this cluster." \\
        "Stop the servers and move the data away, or add --force if it belongs to {host}"
  done
done

mkdir -p /etc/tinykv
put ca.crt root 644
put {store}.crt root 644
put {store}.key tinykv 600
put users tinykv 600
for role in $roles; do
  data=$(data_of "$role")
  if [ "$(dirname "$data")" != {default} ]; then
    install -d -o tinykv -m 700 "$data"
    unit=/etc/systemd/system/tinykv-$role.service.d
    mkdir -p "$unit"
    printf '[Unit]\\nRequiresMountsFor="%s"\\n' "$data" > "$unit/data.conf"
    [ ! -d /run/systemd/system ] || systemctl daemon-reload
  fi
  if is_installed "$role"; then
    echo "kept /etc/tinykv/$role.toml"
  else
    [ ! -f "/etc/tinykv/$role.toml" ] || cp "/etc/tinykv/$role.toml" "/etc/tinykv/$role.toml.old"
    put "$role.toml" root 644
  fi
done
echo "installed the files of {host}; to start its servers: systemctl enable --now {units}"
"""

ENVIRONMENT = """\
# Lets tinykv-ctl reach the cluster as the user {name}. Read it into your shell: . ./{name}.env
# In bash and zsh, this folder may be anywhere. Other shells need its path in the second command.
tinykv_keys=$(cd -- "$(dirname -- "${{BASH_SOURCE:-$0}}")" > /dev/null && pwd)
[ -f "$tinykv_keys/{name}.env" ] || tinykv_keys={folder}
export TINYKV_ADDRESS='{stores}'
export TINYKV_TLS_CA="$tinykv_keys/ca.crt"
export TINYKV_TLS_CERTIFICATE="$tinykv_keys/{name}.crt"
export TINYKV_TLS_KEY="$tinykv_keys/{name}.key"
unset tinykv_keys
"""


def roles_of(layout: Layout, host: str) -> list[str]:
    """Returns the servers of a host, as the names of their units and settings have them."""
    return ["scheduler", "server"] if host in layout.schedulers else ["server"]


def address(host: str, port: int) -> str:
    """Returns HOST:PORT, with brackets around an IPv6 address."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def dashboard(layout: Layout) -> str:
    """Returns the URL of the first scheduler's page, which leads to that of the leader."""
    return f"https://{address(layout.schedulers[0], PORTS['scheduler'][1])}/"


def mark_of(layout: Layout, host: str) -> str:
    """Returns the line by which the script recognizes settings that it has installed."""
    return f"# These are the settings of {host} in cluster {layout.id}. Keep this line."


def settings(layout: Layout, host: str, role: str) -> str:
    """Returns the configuration file of a server."""
    port, status_port = PORTS[role]
    schedulers = [address(one, PORTS["scheduler"][0]) for one in layout.schedulers]
    if role == "scheduler":
        members = ",".join(f"{number}={one}" for number, one in enumerate(schedulers, 1))
        number = layout.schedulers.index(host) + 1
        cluster = SCHEDULER.format(id=layout.id, number=number, members=members)
    else:
        cluster = f'scheduler = "{",".join(schedulers)}"\nlocation = "{layout.location(host)}"'
    # On Debian, a machine's own name means 127.0.1.1, where no other machine could reach it.
    everywhere = "::" if layout.ipv6 else "0.0.0.0"
    interface = everywhere if security.alternative_name(host).startswith("DNS:") else host
    return SETTINGS.format(
        mark=mark_of(layout, host),
        listen=address(interface, port),
        status_listen=address(interface, status_port),
        data=f"{layout.data}/{role}",
        address=address(host, port),
        cluster=cluster,
        store=security.STORE,
    )


def install_script(layout: Layout, host: str) -> str:
    """Returns the script that gives the files of a host their places, owners and modes."""
    roles = roles_of(layout, host)
    return INSTALL.format(
        host=host,
        mark=mark_of(layout, host),
        roles=" ".join(roles),
        units=" ".join(f"tinykv-{role}" for role in roles),
        default=DATA_DEFAULT,
        store=security.STORE,
    )


def environment(layout: Layout, name: str, folder: Path) -> str:
    """Returns the variables of tinykv-ctl for a user whose files are in `folder`."""
    # With the addresses of schedulers, `tinykv-ctl region` would change their own region.
    hosts = kubernetes.pods(layout.namespace, "store") if layout.namespace else layout.schedulers
    stores = ",".join(address(host, PORTS["server"][0]) for host in hosts)
    return ENVIRONMENT.format(name=name, folder=shlex.quote(str(folder)), stores=stores)
