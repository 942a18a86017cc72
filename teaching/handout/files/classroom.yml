# This workflow grades each push, with graders that the student does not control.
#
# It grades a copy of the trusted release that contains the student's versions of the files on the
# release's own list (graders/handout-files.txt). So edited graders, tests, build files or scripts earn
# nothing.
#
# This file says which repository is trusted, so it must be protected from changes, for example by a
# ruleset that prevents students from pushing to .github/. No update changes this folder. In an
# unprotected repository, points are feedback, not marks.
name: Autograding Tests

on:
  push:
  workflow_dispatch:
  workflow_call:
    outputs:
      points:
        value: ${{ jobs.run-autograding-tests.outputs.points }}
      max_points:
        value: ${{ jobs.run-autograding-tests.outputs.max_points }}
      result:
        value: ${{ jobs.run-autograding-tests.outputs.result }}

permissions:
  contents: read

concurrency:
  group: grade-${{ github.ref }}
  cancel-in-progress: true

env:
  # ./tinykv start --repository … sets this. Students can read the repository, but not write to it.
  RELEASE_REPOSITORY: OWNER/REPOSITORY
  # If the commit is empty, .autograding.yml of that repository has it, and the parts to grade.
  RELEASE_COMMIT: "0000000000000000000000000000000000000000"
  PARTS: ""

jobs:
  run-autograding-tests:
    runs-on: ubuntu-26.04
    timeout-minutes: 90
    outputs:
      points: ${{ steps.points.outputs.points }}
      max_points: ${{ steps.points.outputs.max_points }}
      result: ${{ steps.points.outputs.result }}
    steps:
      - name: The settings of the course
        if: env.RELEASE_COMMIT == ''
        uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with:
          repository: ${{ env.RELEASE_REPOSITORY }}
          path: course
          persist-credentials: false
      - name: The commit that grades
        if: env.RELEASE_COMMIT == ''
        run: |
          setting() { sed -n "s/^  $1: \([^#]*\).*/\1/p" course/.autograding.yml | tr -d "\"'\r" | xargs; }
          commit=$(setting RELEASE_COMMIT)
          if ! printf %s "$commit" | grep -Eqx '[0-9a-f]{40}'; then
            echo "::error::.autograding.yml of $RELEASE_REPOSITORY names no commit; the instructor must update and push the hand-out"
            exit 1
          fi
          echo "RELEASE_COMMIT=$commit" >>"$GITHUB_ENV"
          echo "PARTS=${PARTS:-$(setting PARTS)}" >>"$GITHUB_ENV"
      - name: What grades it
        uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with:
          repository: ${{ env.RELEASE_REPOSITORY }}
          ref: ${{ env.RELEASE_COMMIT }}
          path: release
          persist-credentials: false
      - name: Python, the compiler and CMake
        run: |
          sh release/tools/toolchain.sh "$RUNNER_TEMP/toolchain"
          echo "$RUNNER_TEMP/toolchain/bin" >>"$GITHUB_PATH"
      # The kit is built and saved before the student's files arrive.
      - name: The compiled graders
        id: kit
        uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9  # v6.1.0
        with:
          path: release/build/kit
          key: kit-${{ env.RELEASE_COMMIT }}-${{ env.PARTS }}-newest
          restore-keys: kit-${{ env.RELEASE_COMMIT }}-${{ env.PARTS }}-
      # A newer header or library compiles the kit again. So the key names the installed versions.
      - name: Compile what is missing
        id: built
        run: |
          release/tinykv kit $PARTS
          packages=$({ dpkg-query --show '*-dev' 'protobuf-*'; c++ --version; cmake --version; } | sha256sum | cut -c1-16)
          echo "key=kit-$RELEASE_COMMIT-$PARTS-$packages" >>"$GITHUB_OUTPUT"
      - name: Keep them for the next push
        if: steps.kit.outputs.cache-matched-key != steps.built.outputs.key
        uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9  # v6.1.0
        with:
          path: release/build/kit
          key: ${{ steps.built.outputs.key }}
      - name: Allow the sandbox
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: What the student wrote
        uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with:
          path: student
          persist-credentials: false
      - name: Grade
        run: |
          # The runner must not execute commands that the student's code prints.
          token=$(python3 -I -c 'import secrets; print(secrets.token_hex(16))')
          echo "::stop-commands::$token"
          release/tinykv autograde student $PARTS --json "$RUNNER_TEMP/points.json" || true
          echo "::$token::"
      - name: Points
        id: points
        run: python3 -I release/graders/classroom/report.py "$RUNNER_TEMP/points.json" $PARTS
      - name: Keep the report
        if: always()
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9  # v7.0.2
        with:
          name: points
          path: ${{ runner.temp }}/points.json
          if-no-files-found: ignore
