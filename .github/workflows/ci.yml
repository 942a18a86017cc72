# Runs checks of ./tinykv check-all in parallel jobs; tests/checks/table.py has their commands. A change gets the group
# ci, as in .ci/run, and five long checks. nightly.yml passes other names.
name: ci

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      names:
        description: The checks or groups, as a list in JSON
        type: string
        required: true

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        name: ${{ fromJSON(inputs.names || '["ci", "asan", "tsan", "clients", "hand-out", "planted-bugs"]') }}
    runs-on: ubuntu-26.04
    timeout-minutes: 330
    env:
      NAME: ${{ matrix.name }}
      CCACHE_DIR: /tmp/ccache
      CCACHE_MAXSIZE: 2G
      CCACHE_COMPILERCHECK: "%compiler% --version"  # Each job installs the compiler, which changes its date.
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with:
          fetch-depth: 0  # Lint and the upgrade need earlier commits.
      - if: startsWith(matrix.name, 'clients')
        uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0  # v7.1.0
        with:
          python-version: "3.11"  # PyPI's tikv-client has no wheel for later versions.
      - if: matrix.name == 'clients'
        name: Install Maven 3.10
        run: |
          mvn -B -q dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory="$RUNNER_TEMP"
          echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
      - name: Install the toolchain, and the formatter that Ubuntu lacks
        run: |
          sudo sh tools/toolchain.sh --micromamba /usr/local/bin/micromamba
          sh tools/toolchain.sh
          micromamba create --yes --quiet --prefix "$RUNNER_TEMP/formatter" --channel conda-forge clang-format-16
          ln -s "$RUNNER_TEMP/formatter/bin/clang-format-16" ~/tinykv-toolchain/bin
          echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - if: matrix.name == 'object-storage'
        run: |
          micromamba create --yes --quiet --prefix "$RUNNER_TEMP/s3" --channel conda-forge rclone seaweedfs
          ln -s "$RUNNER_TEMP"/s3/bin/{rclone,weed} ~/tinykv-toolchain/bin
      - uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9  # v6.1.0
        with:
          path: /tmp/ccache
          key: ccache-${{ matrix.name }}-${{ github.sha }}
          restore-keys: |
            ccache-${{ matrix.name }}-
            ccache-${{ contains(matrix.name, 'asan') && 'asan' || 'ci' }}-
      - name: Allow the sandbox, without which the tests of grade-class are skipped
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: ./tinykv check-all "$NAME"
      # A repository has 10 GB for caches. So the nightly jobs only read them, and evict none.
      - if: ${{ !inputs.names }}
        uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9  # v6.1.0
        with:
          path: /tmp/ccache
          key: ccache-${{ matrix.name }}-${{ github.sha }}
      - if: failure()
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9  # v7.0.2
        with:
          name: logs-${{ matrix.name }}
          path: |
            build/checks
            build/*/test-results/*/*.log
            build/mutants/logs
            build/traces
            build/cluster-check/.tinykv/stage4/*.log
            .tinykv/clients/*/*.log
            .tinykv/fuzz/*.log
            .tinykv/fuzz/*-*
            .tinykv/instructions
            .tinykv/soak*/**/*.log
          include-hidden-files: true
          if-no-files-found: ignore
