"""./tinykv handout --check-cluster: proves that the default cluster runs the code of students.

A copy of the checkout gets a marker at the beginning of each hole of stages 2 to 4. At its first
run in a process, the marker creates a folder with the name of the hole. So clients count too, and
no process needs to end in order.
"""

import contextlib
import io
import json
import shutil
import time
from collections.abc import Collection, Mapping
from pathlib import Path

from tests.harness import POLL_SECONDS
from tinykv import holes, setup
from tinykv.cluster import down, plans, state, up
from tinykv.cluster.address import Address
from tinykv.console import GREEN, RED, Failure, Step, colour, say
from tinykv.ports import HOST, free_ports
from tinykv.workspace import Workspace, shown

from . import open_classes, tree
from .hole_workload import Workload
from .tree import read_project

STAGES = ("2", "3", "4")

# Some holes run in the background, such as those of the scheduler's balance.
LATE_SECONDS_MAX = 60.0


def run(workspace: Workspace) -> int:
    """Builds the copy, runs the workload, and prints the result. Returns the exit status."""
    setup.ensure({"curl": "sends single requests to a store"})
    copy = Workspace(workspace.build("cluster-check"))
    records = copy.state / "holes"
    reference = read_project(workspace)
    texts, places = marked(tree.texts_of(reference), records)
    tree.lay_out(tree.with_texts(reference, texts), copy)
    store = up.built(copy, state.Cluster(plans.TRANSACTIONS, []), with_scheduler=True)
    return check(copy, store, places, records)


def marked(texts: Mapping[str, str], records: Path) -> tuple[dict[str, str], dict[str, str]]:
    """Returns the sources with markers, and the file of each marker by its name.

    The exercises of the open level get markers too: one name for each class, and one for each
    function outside of a class. No line changes its number.
    """
    changed: dict[str, str] = {}
    places: dict[str, str] = {}

    def marker(name: str, file: str) -> str:
        places.setdefault(name, file)
        path = json.dumps(str(records / name), ensure_ascii=False)
        return f"{{ [[maybe_unused]] static const int marker_of_hole = ::mkdir({path}, 0777); }}"

    classes = open_classes.load(texts[open_classes.MANIFEST])
    emptied = open_classes.emptied(texts, classes)
    for file in sorted({file for one in classes for file in one.sources}):
        owners = [one for one in classes if file in one.sources]
        text = texts[file]
        for function, one in [*open_classes.public_functions(file, texts, emptied, owners)][::-1]:
            if function.name.rpartition("::")[2] not in one.kept:
                name = one.id if one.name else f"{one.id} ({function.name})"
                text = text[: function.body] + marker(name, file) + text[function.body :]
        changed[file] = text
    for file in (name for name in texts if name.endswith(".cc") and ">>> SOLUTION" in texts[name]):
        lines = changed.get(file, texts[file]).split("\n")
        for hole in holes.find(texts[file])[0]:
            if hole.id.startswith(STAGES):
                lines[hole.first_line - 1] = marker(hole.id, file)
                changed[file] = "\n".join(lines)
    return {name: f"#include <sys/stat.h>\n#line 1\n{changed[name]}" for name in changed}, places


def check(copy: Workspace, store: Path, places: Mapping[str, str], records: Path) -> int:
    """Runs the workload on a new default cluster. `store` is the program of its stores."""
    if state.load(copy):  # An earlier check was killed.
        down.down(copy)
    shutil.rmtree(copy.state, ignore_errors=True)
    records.mkdir(parents=True)
    port = free_ports(11)
    options = plans.Options(
        stage=plans.TRANSACTIONS,
        scheduler_listen=Address(HOST, port),
        listen=Address(HOST, port + 3),
        status_listen=Address(HOST, port + 7),
    )
    try:
        with Step("starting the cluster"), contextlib.redirect_stdout(io.StringIO()):
            up.up(copy, options, store)
        Workload(copy, store, lambda name: (records / name).exists()).run()
        missing = never_run(places, records)
    except Failure as failure:
        logs = shown(plans.logs_of(copy, options))
        raise Failure(f"{failure}; logs: {logs}", failure.details) from None
    finally:
        with contextlib.redirect_stdout(io.StringIO()):
            down.down(copy)
    for name in missing:
        say(f"{places[name]}: {name} never ran")
    summary = f"the default cluster ran {len(places) - len(missing)} of {len(places)} holes"
    say(colour(summary, RED if missing else GREEN))
    return 1 if missing else 0


def never_run(names: Collection[str], records: Path) -> list[str]:
    """Waits for the markers. Returns those that are still missing after LATE_SECONDS_MAX."""
    deadline = time.monotonic() + LATE_SECONDS_MAX
    while missing := sorted(name for name in names if not (records / name).exists()):
        if time.monotonic() > deadline:
            break
        time.sleep(POLL_SECONDS)
    return missing
