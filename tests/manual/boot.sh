# The first process of a root: sh boot.sh FOLDER COMPILER-CACHE CONTROLLERS INIT...
# roots.py runs it in new namespaces. It prints its process id on the host, and then becomes INIT.
set -eu
[ $$ = 1 ] || { echo "this script must run in new namespaces" >&2; exit 1; }
root=$1 cache=$2 controllers=$3
shift 3
read -r pid _ </proc/self/stat
mount --bind "$root" "$root"
cd "$root"
hostname -F etc/hostname
ip link set lo up

# Of the kernel's settings, only those of the network belong to this root.
mount -t proc proc proc
mount --bind proc/sys proc/sys
mount --bind proc/sys/net proc/sys/net
mount -o remount,bind,ro proc/sys
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755 tmpfs run
# The sandbox of the graders can mount its own /proc only if an uncovered one exists.
mkdir -m 700 run/nested run/nested/proc
mount -t proc proc run/nested/proc

mount -t tmpfs -o mode=755 tmpfs dev
for name in null zero full random urandom tty fd stdin stdout stderr; do cp -a "/dev/$name" dev; done
mkdir -m 1777 dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666,gid=5 devpts dev/pts
ln -s pts/ptmx dev/ptmx

# The top group must stay empty, so that it can give controllers to others. systemd uses the same name.
mount -t cgroup2 cgroup2 sys/fs/cgroup
mkdir sys/fs/cgroup/init.scope
echo 0 >sys/fs/cgroup/init.scope/cgroup.procs
if [ -n "$controllers" ]; then
  umount sys/fs/cgroup
  mount -t tmpfs tmpfs sys/fs/cgroup
  for name in $controllers; do
    mkdir "sys/fs/cgroup/${name#name=}"
    mount -t cgroup -o "$name" cgroup "sys/fs/cgroup/${name#name=}"
  done
fi

# This is the only folder of the host that the root can reach.
mkdir -p var/cache/ccache
mount --bind "$cache" var/cache/ccache
pivot_root . mnt
cd /
hash -r
umount --lazy /mnt
mount --make-rshared /
echo "$pid"
exec "$@" >/dev/null 2>&1
