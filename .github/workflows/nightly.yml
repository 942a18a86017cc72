# Searches for rare bugs: runs the simulations and property tests with seeds that no run has used
# before, the fuzzers, the right variants, the generated mutants, all of TiKV's clients, and the
# soak tests. A failure prints the command that repeats it. The job `manual` runs the commands that
# the manual prints.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  search:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: simulations, command: grade --seeds 10000 --seed-base "$SEED" --json report.json}
          - {name: simulations with asan, command: grade --preset asan --seed-base "$SEED" --json report.json}
          - {name: walk by chapters, command: handout --walk --chapters --seed-base "$SEED"}
          - {name: walk at the open level, command: handout --walk --level open --seed-base "$SEED"}
          - {name: walk through the track, command: handout --walk --track engine --seed-base "$SEED"}
          - {name: properties, command: test --all}
          - {name: engine with asan, command: test --preset asan --label lsm, scale: 2}
          - {name: lint of all new files, command: lint --new --unchanged}
          - {name: fuzzers, command: fuzz --seconds 60}
          - {name: right variants, command: mutants --variants --jobs 4 --json report.json}
          - {name: generated mutants, command: mutants --generate --jobs 4 --json report.json}
          - {name: equivalent mutants, command: mutants --generate --equivalent --own-part --jobs 4}
          - {name: holes in the cluster, command: handout --check-cluster}
          - {name: puzzles, command: play --site build/site}
          - {name: top rungs, command: cost --solution V07+V08+V09+V10+V11 --at-least top}
          - {name: packages, command: package --check}
          - {name: clients, command: clients --all}
          - {name: clients on second solutions, command: clients --solution V05+V06}
          - {name: soak, command: soak --minutes 60 --seed "$SEED" --json report.json}
          - {name: soak with raw keys, command: soak --stage 3 --minutes 60 --seed "$SEED" --json report.json}
          # This size needs 8 GiB of disk space beside the build. GitHub promises only 14 GB.
          - {name: large soak, command: soak --large --data-mib 1024 --seed "$SEED" --json report.json}
    env:
      CCACHE_DIR: /tmp/ccache
      CCACHE_MAXSIZE: 2G
      CCACHE_COMPILERCHECK: "%compiler% --version"  # Each job installs the compiler, which changes its date.
      TINYKV_FAIL_ON_WARNINGS: 1
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # lint --new compares with earlier commits.
      - if: startsWith(matrix.name, 'clients')
        uses: actions/setup-python@v6
        with:
          python-version: "3.11"  # PyPI's tikv-client has no wheel for later versions.
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      # A repository has 10 GB for caches. So these jobs only read those of ci.yml, and evict none.
      - uses: actions/cache/restore@v5
        with:
          path: /tmp/ccache
          key: ccache-${{ contains(matrix.name, 'asan') && 'asan' || 'release' }}-${{ github.sha }}
          restore-keys: ccache-${{ contains(matrix.name, 'asan') && 'asan' || 'release' }}-
      - name: Allow the sandbox, without which the tests of grade-class are skipped
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: |
          export SEED=$((GITHUB_RUN_NUMBER * 1000000 + 1))
          export RC_PARAMS="seed=$SEED" TINYKV_TEST_SCALE="${{ matrix.scale || 1 }}"
          echo "seed: $SEED"
          ./tinykv ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: report-${{ matrix.name }}
          path: |
            report.json
            build/*/test-results/*/*.log
            build/traces
            build/cluster-check/.tinykv/stage4/*.log
            .tinykv/clients/*/*.log
            .tinykv/soak
            .tinykv/soak-large/**/store-*.log
            .tinykv/soak-large/**/scheduler-*.log
            .tinykv/soak-large/*/commands.log
            .tinykv/fuzz/*.log
            .tinykv/fuzz/*-*
          include-hidden-files: true
          if-no-files-found: ignore

  product:
    name: simulation of the product
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - name: 2,000 seeds, in which each pair of features must happen
        run: |
          ./tinykv build --target simulation_test
          export TINYKV_FIRST_SEED=$((GITHUB_RUN_NUMBER * 2000 + 1)) TINYKV_TEST_SEEDS=$((GITHUB_RUN_NUMBER * 2000 + 2000))
          build/release/bin/simulation_test --gtest_filter='Simulation.*'

  graders-on-second-solutions:
    name: graders on second solutions
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - run: |
          git apply teaching/second-solutions/V05.patch teaching/second-solutions/V06.patch
          ./tinykv grade --seeds 5000 --seed-base $((GITHUB_RUN_NUMBER * 1000000 + 1))

  product-on-second-solutions:
    name: simulation of the product on second solutions
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - run: |
          ./tinykv build --solution V05+V06 --target simulation_test
          export TINYKV_FIRST_SEED=$((GITHUB_RUN_NUMBER * 200 + 1)) TINYKV_TEST_SEEDS=$((GITHUB_RUN_NUMBER * 200 + 200))
          build/solutions/V05-V06/build/release/bin/simulation_test --gtest_filter='Simulation.*'

  python:
    name: Python client with each minor version of grpcio
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - run: |
          ./tinykv setup
          cmake --preset release && cmake --build build/release --target tinykv-dev tinykv-ctl
      - run: TINYKV_EACH_GRPCIO=1 python3 -m unittest clients.python.tests.test_package -k with_older_libraries
        working-directory: tools

  released-python-tests:
    name: Python tests of earlier releases
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - run: |
          ./tinykv setup
          cmake --preset release && cmake --build build/release --target tinykv-dev tinykv-ctl stage4-server tinyscheduler-server
      - run: TINYKV_OLD_TESTS=1 python3 -m unittest tests.releases.test_python_tests
        working-directory: tools

  bench:
    name: tests of the benchmarks
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - run: ./tinykv build
      - run: ./tinykv test --label bench
      - run: python3 -m unittest discover --start-directory product/bench --top-level-directory .
        working-directory: tools

  bad-day:
    name: mistakes and an upgrade
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    env:
      PROGRAMS: tinykv-ctl stage4-server tinyscheduler-server
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - run: |
          ./tinykv setup
          git worktree add "$RUNNER_TEMP/old" 30b629e
          # The old release was written for the system's compiler.
          (cd "$RUNNER_TEMP/old" && CXX=/usr/bin/g++ cmake --preset release && cmake --build build/release --target $PROGRAMS)
          cmake --preset release && cmake --build build/release --target $PROGRAMS database_regions_test simulation_test
      - run: TINYKV_OLD_PROGRAMS="$RUNNER_TEMP/old/build/release/bin" python3 -m unittest tests.cluster.test_upgrade
        working-directory: tools
      - run: |
          export TINYKV_FIRST_SEED=$((GITHUB_RUN_NUMBER * 1000 + 1)) TINYKV_TEST_SEEDS=$((GITHUB_RUN_NUMBER * 1000 + 1000))
          build/release/bin/database_regions_test
          TINYKV_TEST_SEEDS=$((TINYKV_FIRST_SEED + 199)) build/release/bin/simulation_test --gtest_filter='Mistakes.*'
          TINYKV_TEST_SEEDS=$((TINYKV_FIRST_SEED + 27)) build/release/bin/simulation_test --gtest_filter='Overload.*:Growth.*'
          build/release/bin/database_hooks_test --gtest_filter='LargeCluster.*'

  manual:
    name: manual (${{ matrix.scenarios }}) on Debian ${{ matrix.debian }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        # The scenarios of one job share their compiler cache and their packages.
        include:
          - {scenarios: setup instructor grade, debian: 12}
          - {scenarios: setup instructor grade marks, debian: 13}
          - {scenarios: tutorial readme package, debian: 12}
          - {scenarios: tutorial readme package, debian: 13}
          - {scenarios: archive systemd machines upgrade memory, debian: 12}
          - {scenarios: archive, debian: 13}
          - {scenarios: compose, debian: 12}
          - {scenarios: placement, debian: 12}
          - {scenarios: solution, debian: 12}
          - {scenarios: proofs, debian: 13}
          - {scenarios: devcontainer, debian: 12}
          - {scenarios: conda gradescope, debian: 12}
          - {scenarios: github gitlab classroom50, debian: 13}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # The upgrade compiles an old release.
      - run: sh tools/toolchain.sh && echo ~/tinykv-toolchain/bin >>"$GITHUB_PATH"
      - name: Allow the sandbox of the graders
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Install micromamba
        if: contains(matrix.scenarios, 'conda') || contains(matrix.scenarios, 'placement')
        run: sudo sh tools/toolchain.sh --micromamba /usr/local/bin/micromamba
      - run: sudo env "PATH=$PATH" ./tinykv check-manual ${{ matrix.scenarios }} --debian ${{ matrix.debian }} --strict
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: manual-${{ strategy.job-index }}
          path: .tinykv/instructions
          include-hidden-files: true
