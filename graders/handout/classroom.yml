# This workflow grades each push, with graders that the student does not control.
#
# It grades a copy of the trusted release that contains the student's versions of the files on the
# release's own list (graders/handout-files.txt). So edited graders, tests, build files or scripts earn
# nothing.
#
# This file says which release is trusted, so it must be protected from changes. docs/services.md of the
# course explains three ways: a ruleset that prevents students from pushing to .github/; a copy of this
# file in a repository of the course, which the student's workflow calls (see workflow_call); or grading
# that the instructor starts. In an unprotected repository, points are feedback, not marks.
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
  # ./tinykv start --repository … sets these. Students can read the repository, but not write to it. The
  # full commit id always means the same release, while a tag could be moved.
  RELEASE_REPOSITORY: OWNER/REPOSITORY
  RELEASE_COMMIT: "0000000000000000000000000000000000000000"
  # The parts to grade, for example "1 2a". If empty, all released parts are graded.
  PARTS: ""

jobs:
  run-autograding-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    outputs:
      points: ${{ steps.points.outputs.points }}
      max_points: ${{ steps.points.outputs.max_points }}
      result: ${{ steps.points.outputs.result }}
    steps:
      - name: A release is named
        run: |
          if [ -z "$(printf %s "$RELEASE_COMMIT" | tr -d 0)" ]; then
            echo "::error::no trusted release is named here; make the hand-out with --repository"
            exit 1
          fi
      - name: What grades it
        uses: actions/checkout@v5
        with:
          repository: ${{ env.RELEASE_REPOSITORY }}
          ref: ${{ env.RELEASE_COMMIT }}
          path: release
          persist-credentials: false
      # The kit is built and saved before the student's files arrive.
      - name: The compiled graders
        id: kit
        uses: actions/cache/restore@v5
        with:
          path: release/build/kit
          key: kit-${{ env.RELEASE_COMMIT }}-${{ env.PARTS }}-newest
          restore-keys: kit-${{ env.RELEASE_COMMIT }}-${{ env.PARTS }}-
      # A newer header or library compiles the kit again. So the key names the installed versions.
      - name: Compile what is missing
        id: built
        run: |
          release/tinykv kit $PARTS
          packages=$(dpkg-query --show '*-dev' 'g++*' 'cmake' 'protobuf-*' | sha256sum | cut -c1-16)
          echo "key=kit-$RELEASE_COMMIT-$PARTS-$packages" >>"$GITHUB_OUTPUT"
      - name: Keep them for the next push
        if: steps.kit.outputs.cache-matched-key != steps.built.outputs.key
        uses: actions/cache/save@v5
        with:
          path: release/build/kit
          key: ${{ steps.built.outputs.key }}
      - name: Allow the sandbox
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: What the student wrote
        uses: actions/checkout@v5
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
        uses: actions/upload-artifact@v6
        with:
          name: points
          path: ${{ runner.temp }}/points.json
          if-no-files-found: ignore
