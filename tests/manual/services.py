"""Runs the commands of our templates for grading services. Debian stands in for their Ubuntu."""

import base64
import json
import shlex
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

from tinykv import setup
from tinykv.process import output_of

from .check import Check, Scenario, Skipped
from .laptop import micromamba, new_handout
from .roots import USER, Root, Terminal

PART = "2a"
SOLVED = "stage2-raftkv/raft/raft_log.cc"  # The student has solved only this file.
REPOSITORY = "school/handout"
WORK = "/srv/work"
REPORTED = (0, 1)  # The last command of a job fails if a task has not passed.
CLASSROOM50_VARIABLES = (
    *("CLASSROOM", "ASSIGNMENT", "ASSIGNMENT_TYPE", "OWNER"),
    *("SUBMISSION_TAG", "COMMIT_URL", "RELEASE_URL", "REVIEW_URL"),
)


def release_of(check: Check) -> Path:
    """Returns a hand-out on the host whose templates name their release."""
    return new_handout(check, "--through", PART, "--repository", REPOSITORY)


def submit(root: Root, release: Path, folder: str) -> None:
    """Puts the student's work into a folder of the root."""
    root.copy_in(release, folder)
    root.copy_in(root.check.workspace.root / SOLVED, f"{folder}/{SOLVED}")


def read_yaml(file: Path) -> Any:
    """Parses a template. Only the system's Python can import the system's parser."""
    setup.ensure({"python3-yaml": "reads the templates for GitHub and GitLab"})
    program = "import json, sys, yaml; print(json.dumps(yaml.safe_load(open(sys.argv[1]))))"
    return json.loads(output_of(["/usr/bin/python3", "-c", program, file]))


def export(terminal: Terminal, variables: Mapping[str, str]) -> None:
    """Sets the variables of a job."""
    terminal.run(shlex.join(["export", *(f"{name}={text}" for name, text in variables.items())]))


def expect_points(check: Check, points: float) -> None:
    """Checks that the one solved file has counted."""
    check.expect(0 < points < 100, f"the student earns some of the points ({points:g})")


def runner(check: Check, release: Path, student: str) -> Terminal:
    """Returns a terminal like that of GitHub's runners, with the student's work in `student`."""
    root = Root(check, ("bzip2", "curl", "git", "python3", "sudo"), "localhost")
    root.lend_micromamba()
    root.waive_password()
    root.copy_in(release, f"/srv/{REPOSITORY}.git")
    submit(root, release, student)
    root.run(f"useradd --create-home {USER} && chown -R {USER}: /srv")
    return Terminal(root, USER, WORK)


def github(check: Check) -> None:
    """Runs the steps of the workflow, except for GitHub's own actions."""
    release = release_of(check)
    workflow = read_yaml(release / ".github/workflows/classroom.yml")
    (job,) = workflow["jobs"].values()
    terminal = runner(check, release, f"{WORK}/student")
    files = {"RUNNER_TEMP": "/srv", "GITHUB_OUTPUT": "/srv/outputs", "GITHUB_ENV": "/srv/env"}
    export(terminal, {**workflow["env"], **files, "GITHUB_PATH": "/srv/path"})
    terminal.run('git clone --quiet "/srv/$RELEASE_REPOSITORY.git" course')
    settings, *steps = (step for step in job["steps"] if "run" in step)
    terminal.run(settings["run"])
    export(terminal, dict(line.split("=", 1) for line in terminal.run("cat /srv/env").splitlines()))
    terminal.run('git clone --quiet "/srv/$RELEASE_REPOSITORY.git" release')
    terminal.run('git -C release checkout --quiet "$RELEASE_COMMIT"')
    for step in steps:
        if "sysctl" not in step["run"]:
            terminal.run(step["run"], REPORTED if step.get("id") == "points" else (0,))
            if "GITHUB_PATH" in step["run"]:
                terminal.run('PATH="$(cat /srv/path):$PATH"')
            continue
        check.note(f"left out, because it would change the host's kernel: {step['run']}")
        if terminal.root.attempt("unshare --map-root-user --net true", USER)[0] != 0:
            raise Skipped("this machine refuses the user namespaces of the sandbox")
    outputs = dict(line.split("=", 1) for line in terminal.run("cat /srv/outputs").splitlines())
    check.expect(job["outputs"].keys() <= outputs.keys(), "each output of the job has a value")
    result = json.loads(base64.b64decode(outputs["result"]))
    check.expect(bool(result["tests"]), "the output result lists the tasks")
    expect_points(check, float(outputs["points"]))


def gitlab_job(check: Check, release: Path, pipeline: Mapping[str, Any]) -> Terminal:
    """Returns a terminal on a new system, as each job of GitLab gets it."""
    root = Root(check)
    root.lend_micromamba()
    root.copy_in(release, f"/srv/{REPOSITORY}.git")
    root.file(WORK).mkdir()
    terminal = Terminal(root, folder=WORK)
    export(terminal, {**pipeline["variables"], "CI_SERVER_URL": "file:///srv"})
    return terminal


def gitlab(check: Check) -> None:
    """Runs both jobs of the pipeline, and carries the cache from the first to the second."""
    release = release_of(check)
    pipeline = read_yaml(release / ".gitlab-ci.yml")
    before = pipeline["default"]["before_script"]
    kit = gitlab_job(check, release, pipeline)
    for line in [*before, *pipeline["kit"]["script"]]:
        kit.run(line)
    grade = gitlab_job(check, release, pipeline)
    submit(grade.root, release, WORK)
    for name in pipeline["grade"]["cache"]["paths"]:
        grade.root.copy_in(kit.root.file(f"{WORK}/{name}"), f"{WORK}/{name}")
    *lines, last = before + pipeline["grade"]["script"]
    said = "\n".join(grade.run(line) for line in lines)
    check.expect("up to date" in said, "the second job uses the kit of the first", said)
    grade.run(last, REPORTED)
    report = grade.root.file(f"{WORK}/{pipeline['grade']['artifacts']['reports']['junit']}")
    expect_points(check, float(ElementTree.parse(report).getroot()[0].attrib["name"].split()[0]))


def classroom50(check: Check) -> None:
    """Packs the autograder, and runs it in the student's checkout."""
    release = release_of(check)
    bundle = release.with_name("bundle")
    # A slow machine must not fail this check.
    output_of([release / "tinykv", "kit", PART, "--classroom50", bundle, "--minutes", "120"])
    terminal = runner(check, release, WORK)
    terminal.root.copy_in(bundle, "/srv/bundle")
    export(terminal, dict.fromkeys(CLASSROOM50_VARIABLES, "any"))
    terminal.run("python3 /srv/bundle/autograder.py")
    expect_points(check, json.loads(terminal.run("cat result.json"))["score"])


def gradescope(check: Check) -> None:
    """Runs both scripts on a system without Python. They then use conda-forge, as on Gradescope."""
    program, release = micromamba(), release_of(check)
    bundle = release.with_name("autograder.zip")
    output_of([release / "tinykv", "kit", PART, "--gradescope", bundle, "--minutes", "40"])
    root = Root(check)
    root.copy_in(program, "/usr/local/bin/micromamba")
    shutil.unpack_archive(bundle, root.file("/autograder/source"))
    terminal = Terminal(root, folder="/autograder")
    terminal.run("bash source/setup.sh")
    submit(root, release, "/autograder/submission")
    results = root.file("/autograder/results/results.json")
    terminal.run("bash source/run_autograder")
    expect_points(check, json.loads(results.read_bytes())["score"])


SCENARIOS = [
    Scenario("github", "the commands of the students' workflow", github, debians=(13,)),
    Scenario("gitlab", "the commands of the students' pipeline", gitlab, debians=(13,)),
    Scenario("classroom50", "the autograder for Classroom 50", classroom50, debians=(13,)),
    Scenario("gradescope", "the autograder for Gradescope, with conda-forge", gradescope),
]
