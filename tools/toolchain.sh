#!/bin/sh
# Installs those of Python 3.15, g++ 16 and CMake 4.4 that PATH lacks, from conda-forge and without root.
# The compiler uses the system's libraries. environment.yml also replaces those.
#
#   sh tools/toolchain.sh [FOLDER]           installs into FOLDER, by default ~/tinykv-toolchain, where ./tinykv looks
#   sh tools/toolchain.sh --offer            does the same if the user agrees on a terminal; ./tinykv runs this
#   sh tools/toolchain.sh --check            installs nothing, and succeeds if nothing is missing
#   sh tools/toolchain.sh --micromamba FILE  only downloads the installer micromamba, and saves it as FILE
set -eu

PYTHON=3.15
GCC=16
CMAKE=4.4

# The package of micromamba at conda-forge, and its SHA-256 for each processor. micromamba checks all other packages.
MICROMAMBA=micromamba-2.9.0-0.tar.bz2
SHA256_X86_64=8761c382127e6363bd9e0a2451aa3ef90d071a79133f736e2f759a3bf13040dd
SHA256_AARCH64=e705ffeed90ce0659eb546e4b1e1028c9eaf0bc9cc854867b19ac5ce0ba5852f

fail() {
  echo "toolchain.sh: $1" >&2
  exit 1
}

[ "$(uname -s 2>/dev/null || echo Linux)" = Linux ] || fail "TinyKV runs only on Linux. On macOS, open this folder in its dev container;
on Windows, use WSL. \"Other systems\" in docs/book/setup.md has the steps."

# Succeeds if the command after $1 prints a version that is at least $1.
has() {
  wanted=$1
  shift
  found=$("$@" 2>/dev/null | grep -Eo '[0-9]+(\.[0-9]+)+' | head -n 1)
  [ -n "$found" ] && printf '%s\n' "$wanted" "$found" | sort -CV
}

has_python() { has $PYTHON python3 --version; }
# The compiler of an active conda environment does not see the system's libraries.
has_gcc() { has $GCC c++ -dumpfullversion && [ ! -d "$(dirname "$(command -v c++)")/../conda-meta" ]; }
has_cmake() { has $CMAKE cmake --version; }

# Saves the program micromamba as $1, if the download has the expected hash.
download_micromamba() (
  case $(uname -m) in
    x86_64) platform=linux-64 wanted=$SHA256_X86_64 ;;
    aarch64) platform=linux-aarch64 wanted=$SHA256_AARCH64 ;;
    *) fail "cannot download micromamba for $(uname -m); install it yourself, and try again" ;;
  esac
  get='curl -fsSL --retry 3 -o'
  command -v curl >/dev/null || get='wget -qO'
  command -v "${get%% *}" >/dev/null || fail "needs curl or wget to get micromamba; install one, and try again"
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  url=https://conda.anaconda.org/conda-forge/$platform/$MICROMAMBA
  $get "$work/package" "$url" || fail "cannot download $url; check your network"
  found=$(sha256sum <"$work/package" | cut -d ' ' -f 1)
  [ "$found" = "$wanted" ] || fail "$url has the SHA-256 $found instead of $wanted"
  { tar -xjf "$work/package" -C "$work" bin/micromamba || python3 -m tarfile -e "$work/package" "$work"; } 2>/dev/null ||
    fail "needs bzip2 to unpack micromamba; install it, and try again"
  install -D -m 755 "$work/bin/micromamba" "$1"
)

# Creates the environment $1 with the package $2. Each tool has its own, so that the compiler does not find the
# libraries of the others.
create() {
  echo "installing $2 into $folder/$1"
  if ! command -v micromamba >/dev/null; then
    download_micromamba "$downloads/micromamba"
    PATH=$PATH:$downloads
  fi
  rm -rf "${folder:?}/$1"
  CONDA_PKGS_DIRS=$downloads/pkgs micromamba create --yes --quiet --root-prefix "$downloads" --prefix "$folder/$1" \
    --override-channels --channel conda-forge "$2" || fail "micromamba could not install $2; see above"
}

install_gcc() {
  create gcc "gxx_impl_linux-$(uname -m | sed s/x86_//)=$GCC"
  target=$(uname -m)-conda-linux-gnu
  gcc=$folder/gcc
  rm -r "$gcc/$target/sysroot"
  # The programs need this GCC's own libraries when they run, but not the zlib and the zstd next to them.
  mkdir "$gcc/lib/runtime"
  ln -sr "$gcc"/lib/libstdc++.so.* "$gcc"/lib/libgcc_s.so.* "$gcc"/lib/libatomic.so.* "$gcc"/lib/lib*san.so.* \
    "$gcc/lib/runtime"
  sed -i 's|-rpath [^ }]*/gcc/lib|&/runtime|' "$gcc/lib/gcc/$target"/*/specs
  # clangd reads this file, because it is next to the compiler. It would take the headers of the system's GCC.
  for vendor in pc unknown; do
    echo "--gcc-install-dir=$(echo "$gcc/lib/gcc/$target"/*)" >"$folder/bin/$(uname -m)-$vendor-linux-gnu.cfg"
  done
  ln -sf "../gcc/bin/$target-gcov" "$folder/bin/gcov"
  for name in gcc cc g++ c++; do
    printf '#!/bin/sh\nexec %s --sysroot=/ "$@"\n' "$gcc/bin/$target-$name" >"$folder/bin/$name"
    chmod +x "$folder/bin/$name"
  done
}

# Ends the script unless the user wants the installation.
offer() {
  # OLD_SYSTEMS in tinykv/setup.py has the same names.
  if grep -Eqs '_CODENAME="?(buster|bullseye|bionic|focal|jammy)' /etc/os-release; then
    fail 'the libraries of this system are too old, too; follow "Without root or apt" in docs/book/setup.md'
  fi
  echo "TinyKV needs Python $PYTHON, g++ $GCC and CMake $CMAKE. It can install those that you lack into" >&2
  echo "$HOME/tinykv-toolchain, from conda-forge and without root. They take up to 1 GiB." >&2
  if [ -t 0 ] && [ -t 2 ] && printf 'Install them now? [Y/n] ' >&2 && read -r answer; then
    case $answer in '' | [Yy]*) return ;; esac
  fi
  printf 'To install them, run:\n  sh "%s"\n' "$0" >&2
  exit 1
}

case ${1:-} in
  --offer) offer && shift && exec >&2 ;;
  --check) has_python && has_gcc && has_cmake && exit || exit 1 ;;
  --micromamba) download_micromamba "${2:?needs a file after --micromamba}"; exit ;;
  -*) fail "usage: sh tools/toolchain.sh [FOLDER | --offer | --check | --micromamba FILE]" ;;
esac

folder=$(realpath -ms -- "${1:-$HOME/tinykv-toolchain}")
case $folder in
  *[!A-Za-z0-9_./@+-]*) fail "GCC cannot work in $folder; name a folder without spaces and special characters" ;;
esac
if [ ! -e "$folder/.tinykv-toolchain" ] && [ -n "$(ls -A "$folder" 2>/dev/null)" ]; then
  fail "$folder has other files; name a new folder"
fi
mkdir -p "$folder/bin"
touch "$folder/.tinykv-toolchain"
downloads=$(mktemp -d "$folder/downloads.XXXXXX")
trap 'rm -rf "$downloads"' EXIT
trap 'exit 1' HUP INT TERM

PATH=$folder/bin:$PATH
if ! has_python; then
  create python python=$PYTHON
  ln -sf ../python/bin/python3 "$folder/bin"
fi
has_gcc || install_gcc
if ! has_cmake; then
  create cmake cmake=$CMAKE
  ln -sf ../cmake/bin/cmake ../cmake/bin/ctest "$folder/bin"
fi
echo "Python $PYTHON, g++ $GCC and CMake $CMAKE are ready."
if [ "$folder" = "${HOME:-}/tinykv-toolchain" ]; then
  echo "./tinykv finds them. To run python3 or cmake yourself, run this in each new terminal:"
else
  echo "Run this in each new terminal:"
fi
echo "  export PATH=\"$folder/bin:\$PATH\""
