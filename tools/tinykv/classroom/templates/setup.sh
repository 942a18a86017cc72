#!/usr/bin/env bash
# Gradescope runs this script once, when it builds the image. It installs the compiler and the
# libraries, and builds the kit.
set -eu
root=${AUTOGRADER:-/autograder}
cd "$root/source"

if [ -z "${TINYKV_CONDA:-}" ] && sh tools/toolchain.sh --check; then
  exec sh tinykv kit @PARTS@
fi

# The tools and the libraries of Ubuntu 22.04 are too old. conda-forge has newer ones.
if command -v micromamba >/dev/null; then
  cp "$(command -v micromamba)" "$root/micromamba"
else
  apt-get -q update
  DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends bzip2 ca-certificates curl
  sh tools/toolchain.sh --micromamba "$root/micromamba"
fi
export MAMBA_ROOT_PREFIX=$root/mamba
"$root/micromamba" create --yes --quiet --prefix "$root/conda" --file environment.yml
exec "$root/micromamba" run --prefix "$root/conda" sh tinykv kit @PARTS@
