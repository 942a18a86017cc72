#!/bin/sh
# Checks the whole image: in a new hand-out, the first grading of these parts must find the given code in the cache.
#
#   sh .devcontainer/try_image.sh [PART…]
set -eu
folder=$(mktemp -d)
trap 'rm -r "$folder"' EXIT

# The grading fails, because no task is solved. Without --seed, it would not compile.
CCACHE_STATSLOG=$folder/log ./tinykv grade "$@" --seed 1 --json "$folder/report" || true
python3 - "$folder" <<'END'
import json, pathlib, sys

folder = pathlib.Path(sys.argv[1])
verdicts = {task["verdict"] for task in json.loads((folder / "report").read_text())["tasks"]}
if verdicts != {"not started"}:
    sys.exit(f"all tasks should be not started, but the verdicts are {sorted(verdicts)}")
# The log has a line "# FILE" for each call, and then its outcome. commit.cc has only the hand-out's commit.
calls = (folder / "log").read_text().split("# ")[1:]
compiled = [call.splitlines()[0] for call in calls if "_cache_hit" not in call and "commit.cc" not in call]
if compiled:
    sys.exit(f"the cache lacks {', '.join(compiled)}")
print(f"the cache had the given code ({len(calls)} files)")
END
