# Runs the checks of .ci/run in parallel jobs. In addition, runs TiKV's clients, the proofs of the hand-out,
# all planted bugs, and all tests with AddressSanitizer.
name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: release, command: test --all}
          - {name: asan, command: test --preset asan}
          - {name: tsan, command: test --preset tsan}
          - {name: clients, command: clients}
          - {name: hand-out, command: handout --check}
          - {name: mutants, command: mutants --jobs 2}
          - {name: lint, command: lint --new}
    env:
      CCACHE_DIR: /tmp/ccache
      CCACHE_MAXSIZE: 2G
      CCACHE_COMPILERCHECK: "%compiler% --version"  # Each job installs the compiler, which changes its date.
      TINYKV_FAIL_ON_WARNINGS: 1
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # lint --new compares with earlier commits.
      - if: matrix.name == 'clients'
        uses: actions/setup-python@v6
        with:
          python-version: "3.11"  # PyPI's tikv-client has no wheel for later versions.
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - uses: actions/cache@v5
        with:
          path: /tmp/ccache
          key: ccache-${{ matrix.name }}-${{ github.sha }}
          restore-keys: ccache-${{ matrix.name }}-
      - name: Allow the sandbox, without which the tests of grade-class are skipped
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: ./tinykv setup
      - run: ./tinykv ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ matrix.name }}
          path: |
            build/*/test-results/*/*.log
            build/mutants/logs
            .tinykv/clients/*/*.log
          include-hidden-files: true
          if-no-files-found: ignore
