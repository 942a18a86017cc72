"""Lists the checks of CI, and the long checks. docs/internals/testing.md describes both groups."""

from collections.abc import Sequence
from dataclasses import replace

from tinykv import packages, solution
from tinykv.process import cores

from .runner import Check, Lane

# ./tinykv check-all installs these programs if a check needs them. Users install all other tools.
PACKAGE_OF = {
    "bwrap": "bubblewrap",
    "dpkg-parsechangelog": "dpkg-dev",
    "em++": "emscripten",
    "ip": "iproute2",
    **{name: name for name in ("chromium", "clang-format-16", "clang-tidy-22", "clang-22")},
    **{name: name for name in ("curl", "gdb", "make", "npm", "patchelf")},
}
FOR_PYTHON = (
    *("bwrap", "chromium", "clang-22", "clang-format-16", "clang-tidy-22", "curl"),
    *("dpkg-parsechangelog", "gdb", "ip", "make", "patchelf"),
)
FOR_LINT = ("clang-22", "clang-format-16", "clang-tidy-22")

SERVERS = (
    *(f"stage{stage}-server" for stage in (1, 2, 3, 4)),
    *("tinyscheduler-server", "tinykv-ctl", "tinykv-dev"),
)

# Test programs with these labels use neither real time nor servers.
SIMULATED = ("check", "fuzz", "sim", "simulation")

# The tests in these folders need only the SERVERS, and mostly wait for them.
CLUSTER_TESTS = ("tests/cluster", "tests/releases")

# These Python tests are costly and seldom fail, or need more tools. Each is the beginning of an id
# of pytest. They run in the long check of this name, and not in CI.
LONG_TESTS = {
    "bench-tests": ["benchmarks"],
    "browser": [
        "teaching/book/tests/test_site.py::SiteTest",
        # This one has limits of real time, which a busy machine would exceed.
        "tests/tools/grade/test_trace_page.py::TracePageTest::test_five_thousand_steps_are_quick",
        "tests/tools/play/test_own_code.py",
        "tests/tools/play/test_site.py::SiteTest",
        "tests/tools/play/test_skipped_holes.py",
    ],
    "costly-python": [
        "teaching/exam/tests/test_keys.py",
        "tests/tools/test_cost.py",
        "tests/tools/test_history.py",
        "tests/tools/test_pins.py",
        "tests/tools/test_project.py::ExampleTest",
        "tests/tools/test_usual_commands.py::CMakeTest",
    ],
    "each-grpcio": ["clients/python/tests/test_package.py::PackageTest::test_with_older_libraries"],
    "object-storage": ["tests/cluster/test_object_storage.py"],
    "old-python-tests": ["tests/releases/test_python_tests.py"],
    "upgrade": ["tests/cluster/test_upgrade.py"],
}
# CI leaves out the releases between the first and the last one of format level 4, too.
MIDDLE_RELEASES = [f"tests/releases/test_released.py::Version1{minor}" for minor in (0, 1)]

LAST_RELEASE = "38c547d4"
SECOND_SOLUTIONS = "open-stages-3-4+own-engine"
IN_SECOND_SOLUTIONS = (
    f"./tinykv build --solution {SECOND_SOLUTIONS}; "
    f"cd build/solutions/{solution.name_of(SECOND_SOLUTIONS)}"
)
TOP_RUNGS = "top-raft+top-store+top-scheduler+top-txn+top-engine"

# The scenarios of one check of the manual share their compiler cache and their packages.
MANUAL = {
    12: (
        *("setup instructor grade", "tutorial readme package", "compose", "placement", "solution"),
        *("archive systemd machines upgrade memory", "devcontainer", "conda gradescope"),
        "kubernetes",
    ),
    13: (
        *("setup instructor grade marks", "tutorial readme package", "archive", "proofs"),
        "github gitlab classroom50",
    ),
}


def groups(seed: int) -> dict[str, list[Check]]:
    """Returns the checks of each group. Different values of `seed` share no seeds."""
    long = [*of_code(seed), *of_course(seed), *of_database(seed), *of_manual()]
    # A check that hangs must end before CI gives up, so that the table names it.
    # One in the background may first get no processor for a long time.
    ci = [replace(one, minutes_max=80 if one.lane is Lane.BACKGROUND else 50) for one in of_ci()]
    return {"ci": ci, "long": long}


def flags(flag: str, values: Sequence[str]) -> str:
    """Returns a flag once for each value."""
    return " ".join(f"{flag} {value}" for value in values)


def tests(*, is_strict: bool) -> list[Check]:
    """Returns the checks of ./tinykv test --all. If `is_strict`, few tests may be skipped."""
    left_out = [*(name for names in LONG_TESTS.values() for name in names), *MIDDLE_RELEASES]
    pytest = f"./tinykv test {'--strict ' * is_strict}--python"
    of_clusters = [name for name in left_out if name.startswith(CLUSTER_TESTS)]
    of_others = [name for name in left_out if name not in of_clusters]
    return [
        Check("servers", f"./tinykv build {flags('--target', SERVERS)}"),
        # Several Python tests need raft-play, and would wait for each other's builds.
        Check(
            "build",
            "./tinykv build --target all --target raft-play",
            Lane.BACKGROUND,
            after=["servers"],
        ),
        Check(
            "clusters",
            f"{pytest} {' '.join(CLUSTER_TESTS)} {flags('--deselect', of_clusters)}",
            Lane.WAITING,
            after=["servers"],
            tools=["bwrap", "chromium", "curl", "ip"],
        ),
        Check("quick", "./tinykv test", after=["build"], tools=["clang-format-16"]),
        Check("walk", "./tinykv handout --walk; rm -r build/walk", after=["build"]),
        Check(
            "programs",
            f"./tinykv test --label slow {flags('--skip-label', SIMULATED)}",
            after=["build"],
        ),
        Check(
            "simulations",
            f"./tinykv test {flags('--label', SIMULATED)} --skip-label quick --skip-label long",
            Lane.BACKGROUND,
            after=["build"],
        ),
        Check(
            "python",
            f"{pytest} {flags('--ignore', CLUSTER_TESTS)} {flags('--deselect', of_others)}",
            Lane.WAITING,
            after=["build"],
            tools=FOR_PYTHON,
        ),
        Check("budget", 'PYTHONPATH=tools "$PYTHON" -m tests.build_budget', after=["build"]),
    ]


def of_ci() -> list[Check]:
    """Returns the checks that each change must pass."""
    last = [
        Check("lint", "./tinykv lint --new", tools=FOR_LINT),
        Check("book", "./tinykv book", tools=["npm"]),
        Check("small-asan", "./tinykv test --preset asan --label small"),
        Check("small-fuzzer", "./tinykv fuzz log --runs 2000", packages=packages.FUZZ),
    ]
    return [*tests(is_strict=True), *(replace(one, after=["build"]) for one in last)]


def in_python(name: str, variables: str = "", tools: Sequence[str] = ()) -> Check:
    """Returns the check for an entry of LONG_TESTS."""
    command = f"{variables} ./tinykv test --strict --python {' '.join(LONG_TESTS[name])}".strip()
    return Check(name, f"./tinykv build; {command}", tools=tools)


def seeds(seed: int, count: int) -> str:
    """Returns the variables that give a simulation `count` seeds."""
    return f"TINYKV_FIRST_SEED={seed * count + 1} TINYKV_TEST_SEEDS={(seed + 1) * count}"


def program(name: str, variables: str, cases: str = "*") -> str:
    """Returns a command that builds a test program, and runs some of its cases."""
    run = f"{variables} build/release/bin/{name} --gtest_filter='{cases}'"
    return f"./tinykv build --target {name}; {run}"


def of_code(seed: int) -> list[Check]:
    """Returns the long checks that read or stress the code."""
    properties = f"RC_PARAMS=seed={seed}"
    return [
        Check("asan", "./tinykv test --preset asan"),
        Check("tsan", "./tinykv test --preset tsan"),
        Check("properties", f"{properties} ./tinykv test --label quick --label slow --label long"),
        Check(
            "engine-asan",
            f"{properties} TINYKV_TEST_SCALE=2 ./tinykv test --preset asan --label lsm",
        ),
        Check("fuzzers", "./tinykv fuzz --seconds 60", packages=packages.FUZZ),
        Check("lint-all", "./tinykv lint --new --unchanged", tools=FOR_LINT),
        in_python("costly-python", tools=["cargo", "go", "make"]),
        in_python("bench-tests"),
    ]


def of_course(seed: int) -> list[Check]:
    """Returns the long checks of the hand-outs, the graders and the book."""
    base = f"--seed-base {seed * 1_000_000 + 1}"
    mutants = f"./tinykv mutants --jobs {cores()}"
    term = "./tinykv test --python teaching/grade_class/tests/test_term.py"
    return [
        Check("hand-out", "./tinykv handout --check", tools=["clang-format-16"]),
        Check("holes-in-cluster", "./tinykv handout --check-cluster"),
        Check("walk-by-chapters", f"./tinykv handout --walk --chapters {base}"),
        Check("walk-open-level", f"./tinykv handout --walk --level open {base}"),
        Check("walk-track", f"./tinykv handout --walk --track engine {base}"),
        Check("graders", f"./tinykv grade --seeds 10000 {base}"),
        Check("graders-asan", f"./tinykv grade --preset asan {base}"),
        Check(
            "graders-second-solutions", f"{IN_SECOND_SOLUTIONS}; ./tinykv grade --seeds 5000 {base}"
        ),
        Check("top-rungs", f"./tinykv cost --solution {TOP_RUNGS} --at-least top"),
        Check("planted-bugs", mutants),
        Check("generated-mutants", f"{mutants} --generate"),
        Check("equivalent-mutants", f"{mutants} --generate --equivalent --own-part"),
        Check("term", f"TINYKV_REAL_TERM=1 {term}", tools=["bwrap"]),
        Check("puzzles", "./tinykv play --site build/site", tools=["em++"]),
        in_python("browser", tools=["chromium", "em++", "npm"]),
    ]


def of_database(seed: int) -> list[Check]:
    """Returns the long checks of the servers, their clients and their packages."""
    simulation = program("simulation_test", seeds(seed, 200), "Simulation.*")
    old = f"build/release-{LAST_RELEASE}"
    build_old = (
        f"mkdir -p {old}; git archive {LAST_RELEASE} | tar -xC {old}; {old}/tinykv build --bin; "
        f'TINYKV_OLD_PROGRAMS="$PWD/{old}/build/release/bin"'
    )
    releases = "./tinykv test --strict --python tests/releases/test_released.py"
    return [
        Check("simulation", program("simulation_test", seeds(seed, 2000), "Simulation.*")),
        Check("simulation-second-solutions", f"{IN_SECOND_SOLUTIONS}; {simulation}"),
        Check("mistakes", program("simulation_test", seeds(seed, 200), "Mistakes.*")),
        Check("overload", program("simulation_test", seeds(seed, 28), "Overload.*:Growth.*")),
        Check("regions", program("database_regions_test", seeds(seed, 1000))),
        Check("large-cluster", program("database_hooks_test", seeds(seed, 1000), "LargeCluster.*")),
        Check("soak", f"./tinykv soak --minutes 60 --seed {seed}"),
        Check("soak-raw-keys", f"./tinykv soak --stage 3 --minutes 60 --seed {seed}"),
        # This size needs 8 GiB of disk space beside the build. GitHub promises only 14 GB.
        Check("soak-large", f"./tinykv soak --large --data-mib 1024 --seed {seed}", tools=["curl"]),
        Check("all-releases", f"./tinykv build; TINYKV_ALL_RELEASES=1 {releases}"),
        in_python("upgrade", build_old),
        in_python("old-python-tests", "TINYKV_OLD_TESTS=1"),
        in_python("object-storage", tools=["rclone", "weed"]),
        in_python("each-grpcio", "TINYKV_EACH_GRPCIO=1"),
        Check("clients", "./tinykv clients --all --strict"),
        Check(
            "clients-second-solutions", f"./tinykv clients --solution {SECOND_SOLUTIONS} --strict"
        ),
        Check("packages", "./tinykv package --check"),
    ]


def of_manual() -> list[Check]:
    """Returns the checks that run the commands of the manual. They need root."""
    as_root = '$([ "$(id -u)" = 0 ] || echo sudo -n -E) env "PATH=$PATH"'
    return [
        Check(
            f"manual-{scenarios.split()[0]}-{debian}",
            f"{as_root} ./tinykv check-manual {scenarios} --debian {debian} --strict",
            minutes_max=300,
        )
        for debian, of_release in MANUAL.items()
        for scenarios in of_release
    ]
