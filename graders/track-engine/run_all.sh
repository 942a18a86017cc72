#!/bin/sh
# Runs all tasks of the grader $1 with $2 seeds, by default 30. Tasks with a large input run once.
set -eu
tasks=$("$1" --list)
test -n "$tasks"
for task in $tasks; do
  case $task in
    *-large | *-skip | *-cost-*) seeds=1 ;;
    *) seeds=${2:-30} ;;
  esac
  echo "$task"
  "$1" --task "$task" --seeds "$seeds"
done
