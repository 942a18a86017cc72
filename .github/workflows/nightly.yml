# Runs each long check of ./tinykv check-all in a job of its own, with seeds that no run has used before.
# A failure prints the command that repeats it.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-26.04
    timeout-minutes: 15
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
      - run: sh tools/toolchain.sh
      - id: list
        run: |
          names=$(./tinykv check-all long --list --json)
          echo "names=$names" >>"$GITHUB_OUTPUT"

  long:
    needs: list
    uses: ./.github/workflows/ci.yml
    with:
      names: ${{ needs.list.outputs.names }}
