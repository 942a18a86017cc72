"""Lists the scenarios, and the blocks of commands that none of them runs."""

from . import (
    containers,
    course,
    first_steps,
    kubernetes,
    laptop,
    one_machine,
    placement,
    services,
    three_machines,
)
from .check import Scenario
from .pages import Block

# A test fails if one of these has a block of commands that is in neither list below.
PAGES = (
    "README.md",
    "docs/tutorial.md",
    "docs/book/setup.md",
    "docs/operate/install.md",
    "docs/operate/kubernetes.md",
    "docs/teach/course.md",
    "docs/teach/adapting.md",
    "docs/operate/upgrading.md",
    "tools/packaging/archive/README.md",
)

SCENARIOS: list[Scenario] = [
    *course.SCENARIOS,
    *first_steps.SCENARIOS,
    *one_machine.SCENARIOS,
    *three_machines.SCENARIOS,
    *containers.SCENARIOS,
    *kubernetes.SCENARIOS,
    *placement.SCENARIOS,
    *laptop.SCENARIOS,
    *services.SCENARIOS,
]

LEFT_OUT: dict[Block, str] = {
    Block(course.INSTRUCTORS, "gh repo create"): "it needs an account on GitHub",
    Block(course.STUDENTS, "$ ./tinykv debug"): "it needs a wrong solution, and a person at gdb",
    Block(kubernetes.GUIDE, "docker push"): "it needs a registry; `compose` builds this image",
}
