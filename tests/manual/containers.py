"""Builds the image, and runs the compose file and a container with little memory."""

from . import docker
from .check import Check, Scenario, Skipped
from .one_machine import INSTALL, STEP_SECONDS_MAX
from .pages import Block
from .roots import CHECKOUT, Terminal

COMPOSE = Block(INSTALL, "docker compose up")
RECORDS = 100_000  # Each has 4,000 bytes.


def with_image(check: Check) -> Terminal:
    """Builds the image. If there are packages already, they replace the stage that compiles."""
    root = docker.start(check)
    root.clone()
    terminal, fill = Terminal(root, "root", CHECKOUT), {}
    if ready := check.packages.get(""):
        check.note("skipped: the first stage of the Dockerfile, because there are packages")
        root.copy_in(ready, "/ready/source/build/packages")
        fill = {"docker build": "docker build --build-context build=/ready"}
    terminal.type(COMPOSE.commands()[0], fill)
    root.go_offline()
    terminal.seconds_max = STEP_SECONDS_MAX
    return terminal


def compose(check: Check) -> None:
    """Follows the manual, starts the cluster again, and then takes the scheduler's volume away."""
    terminal = with_image(check)
    ctl = "docker run --rm --network host tinykv:local tinykv-ctl --address 127.0.0.1:2379"
    _, *commands, down = COMPOSE.commands()
    for command in commands:
        terminal.type(command)
    terminal.run(f"{ctl} --deadline 60s put stores two")
    terminal.type(down)
    terminal.run("docker compose up --wait")
    found = terminal.run(f"{ctl} --deadline 60s scan").split()
    check.expect(found == ["greeting", "hello", "stores", "two"], "the data is kept", str(found))
    terminal.run("docker compose down && docker volume rm tinykv_scheduler")
    terminal.run("docker compose up --wait", [1])
    terminal.root.wait_for(terminal.script("docker compose logs scheduler | grep cluster.new"))
    check.note("ok: a scheduler that has lost its volume begins no second cluster")


def memory(check: Check) -> None:
    """Loads more data into a container than it has memory."""
    terminal = with_image(check)
    if terminal.run("docker info --format {{.MemoryLimit}}") != "true":
        raise Skipped("Docker cannot limit memory on this machine")
    limit = "--memory 300m --memory-swap 300m"
    terminal.run(f"docker run --detach --name store {limit} tinykv:local tinykv-server")
    beside = "docker run --rm --network container:store"
    settings = ("BOOTSTRAP=true", "ID=7", "STORE_ID=1", "STORES=1=127.0.0.1:2379")
    variables = " ".join(f"--env TINYKV_CLUSTER_{setting}" for setting in settings)
    terminal.run(f"{beside} --detach {variables} tinykv:local tinykv-scheduler")
    terminal.root.wait_for("docker inspect -f {{.State.Health.Status}} store | grep -x healthy")
    terminal.run(f"head -c {RECORDS * 3000} /dev/urandom | base64 -w 4000 | nl -n rz >/data.tsv")
    ctl = f"{beside} --volume /data.tsv:/data.tsv tinykv:local tinykv-ctl"
    terminal.run(f"{ctl} load /data.tsv || {{ docker ps -a; docker logs store; false; }}")
    count = terminal.run(f"{ctl} --deadline 2m scan --count")
    check.expect(str(RECORDS) in count.split(), f"the store has {RECORDS} records", count)
    status = terminal.run("docker stop --time 60 store >/dev/null && docker wait store")
    check.expect(status == "0", "the store stops in order", status)


SCENARIOS = [
    Scenario("compose", "the image and the compose file", compose, [COMPOSE]),
    Scenario("memory", "load 400 MB into a container with 300 MiB", memory),
]
