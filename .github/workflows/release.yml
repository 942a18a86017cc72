# Attaches the archive of programs, the Debian packages and the Python client's wheel to a tag. The
# programs are made on the oldest supported Debian, and the archive is tried on both versions first.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  package:
    runs-on: ubuntu-26.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - name: Compare the tag with the version
        run: |
          version=$(./tinykv --version | awk 'NR == 1 { print $2 }')
          case "$GITHUB_REF_NAME" in
            "v$version" | "v$version"-*) ;;
            *) echo "the tag is $GITHUB_REF_NAME, but common/base/version.h says $version" >&2; exit 1 ;;
          esac
      - name: Make the packages
        run: |
          docker run --rm -v "$PWD:/src" -w /src debian:12 sh -ec '
            apt-get update
            apt-get install -y --no-install-recommends bzip2 ca-certificates curl git
            sh tools/toolchain.sh /opt/toolchain
            export PATH=/opt/toolchain/bin:$PATH
            git config --global safe.directory /src
            ./tinykv package --check'
      - name: Try the archive
        run: |
          for image in debian:12 debian:13; do
            docker run --rm -v "$PWD/build/packages:/packages:ro" "$image" sh -ec '
              tar -xf /packages/*.tar.gz -C /opt --strip-components 1
              for program in /opt/bin/*; do "$program" --version; done
              PATH=/opt/bin:$PATH && cd "$(mktemp -d)"
              tinykv up --tls
              tinykv-ctl put greeting hello
              tinykv down'
          done
      - name: Make the wheel
        run: python3 -m pip wheel --no-deps --wheel-dir "$RUNNER_TEMP/wheel" .
      - name: Attach them
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --verify-tag \
            --notes "See [the changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/changelog.md)."
          gh release upload "$GITHUB_REF_NAME" --clobber build/packages/*.tar.gz build/packages/*.deb \
            "$RUNNER_TEMP"/wheel/*.whl
