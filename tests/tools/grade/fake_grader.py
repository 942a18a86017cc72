"""Imitates the flags and events of a grader program, with one task for each kind of result.

The environment variable FAKE_GRADER changes --list: "deaf" and "unloaded" make it fail, "more"
adds an unknown task.
"""

import json
import os
import signal
import subprocess
import sys
import threading
import time

# A stack as graders/task/crash_stack.h prints it, for a program that does not exist.
STACK = "*** SIGABRT: stack:\n/usr/bin/nothing(+0x10)[0x1010]\n"
SERVER_STACK = '*** crashed with SIGABRT in the thread "a"; stack:\n    #0 0x7f ?\n    #1 +0x20 f\n'


class Run:
    """The flags of one call, and its result pipe."""

    def __init__(self, words):
        self.shrinks = "--no-shrink" not in words
        self.is_strict = "--strict" in words
        words = [word for word in words if word not in ("--no-shrink", "--strict")]
        flags = dict(zip(words[::2], words[1::2]))
        base = int(flags["--seed-base"])
        self.seeds = range(base, base + int(flags["--seeds"]))
        self._pipe = open(int(flags["--result-fd"]), "w", encoding="utf-8")

    def say(self, text):
        self._pipe.write(f"{text}\n")
        self._pipe.flush()

    def begin(self, seed):
        self.say(json.dumps({"event": "seed", "seed": seed}))

    def begin_all(self):
        for seed in self.seeds:
            self.begin(seed)

    def finish(self, verdict, **more):
        self.say(json.dumps({"event": "finished", "verdict": verdict, **more}))

    def passed(self):
        self.begin_all()
        self.finish("passed", seeds=len(self.seeds))


def fail_with(verdict, at=2):
    def body(run):
        for seed in range(run.seeds[0], at + 1):
            run.begin(seed)
        here = os.getcwd()
        run.finish(
            verdict,
            seeds=at,
            seed=at,
            failed_after=0.001,
            sentence=f"{here}/a.cc:1: expected | but got <\x1b[2J",
            program=f"1. put {'x' * 150}\n2. get",
            events=["first", "\x00 second"],
        )
        sys.exit(1)

    return body


def segfaults(run):
    run.begin(1)
    print("to stdout", flush=True)
    print(f"to stderr\n*** the program:\n1. put\n2. get\n{STACK}", file=sys.stderr, flush=True)
    os.kill(os.getpid(), signal.SIGSEGV)


def exits(run):
    run.begin(1)
    os._exit(0)


def is_sanitized(run):
    run.begin(1)
    report = "==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x1\n"
    print("before\n" + report + "    #0 f\n" * 100, file=sys.stderr, flush=True)
    os._exit(1)


def leaks_after_its_end(run):
    run.passed()
    print("==7==ERROR: LeakSanitizer: detected memory leaks", file=sys.stderr, flush=True)
    os._exit(1)


def loops(run):
    run.begin(1)
    run.begin(2)

    def last_words(_number, _frame):
        print("in the loop", file=sys.stderr, flush=True)
        os._exit(9)

    signal.signal(signal.SIGABRT, last_words)
    time.sleep(600)


def is_deaf(run):
    run.passed()
    signal.signal(signal.SIGABRT, signal.SIG_IGN)
    time.sleep(600)


def garbles(run):
    run.begin(1)
    run.say('{"event": "finished", "verd')


def goes_on(run):
    run.passed()
    run.begin(9)


def invents_a_verdict(run):
    run.finish("excellent", seeds=1)


def skips_seeds(run):
    run.begin(run.seeds[0])
    run.finish("passed", seeds=1)


def claims_seeds(run):
    run.begin(run.seeds[0])
    run.finish("passed", seeds=len(run.seeds))


def passes_and_fails(run):
    run.passed()
    sys.exit(7)


def prints_a_pass(run):
    print('{"event":"finished","verdict":"passed","seeds":3}', flush=True)


def chatters(run):
    for number in range(20_000):
        print(f"line {number}")
    sys.stdout.flush()
    fail_with("wrong")(run)


def talks(run):
    for number in range(500):
        print(f"line {number}", file=sys.stderr if number % 2 else sys.stdout, flush=True)
    print("shrinks" if run.shrinks else "one run \x1b")
    run.passed()


def is_half_done(run):
    run.begin(1)
    run.finish("not started", seeds=1, seed=1, sentence="a hole", progress="1 of 3 seeds pass")


def counts(run):
    run.begin_all()
    run.finish("passed", seeds=len(run.seeds), work={"writes": 2 * len(run.seeds)})


def remarks(run):
    if run.is_strict:
        fail_with("wrong")(run)
    run.begin_all()
    run.finish("passed", seeds=len(run.seeds), remark="size() is 3, and must be 2")


def leaves_a_server(run):
    server = subprocess.Popen(["sleep", "600"])
    with open(os.path.join(os.environ["TMPDIR"], "left"), "w", encoding="utf-8"):
        pass
    with open("left-behind", "w", encoding="utf-8") as file:
        file.write(f"{server.pid} {os.environ['TMPDIR']}")
    run.passed()


def for_ever(step, where="task"):
    """Returns a task that repeats `step` in its second seed, in its own process or in a server."""

    def body(run):
        run.begin(1)
        run.begin(2)
        if where == "server" and os.fork() != 0:
            time.sleep(600)
        if where == "server":
            os.dup2(os.open(f"{os.environ['TMPDIR']}/log", os.O_WRONLY | os.O_CREAT), 2)

        def last_words(_number, _frame):
            os.write(2, (SERVER_STACK if where == "server" else STACK).encode())
            os._exit(9)

        signal.signal(signal.SIGABRT, last_words)
        signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
        kept = []
        while len(kept) < 20_000:  # If the limits fail, this must not take the machine down.
            kept.append(step(len(kept)))
            time.sleep(0.001)
        os._exit(3)

    return body


def spin(seconds):
    end = time.process_time() + seconds
    while time.process_time() < end:
        pass


def write_file(name, size):
    with open(name, "ab") as file:
        file.write(b"x" * size)


def in_scratch(number):
    return f"{os.environ['TMPDIR']}/{number}"


def start_thread(number):
    if number < 100:
        threading.Thread(target=time.sleep, args=[600]).start()


def shrinks(run):
    run.begin(1)
    for _ in range(50):
        run.say("")
        spin(0.02)
    run.finish("wrong", seeds=1, seed=1)


def searches(run):
    run.begin_all()
    kept = []
    for _ in range(25):
        run.say("")
        kept.append(b"x" * (6 << 20))
        time.sleep(0.04)
    run.finish("passed", seeds=len(run.seeds))


def eat(number):
    return b"x" * (1 << 20) if number < 600 else None


ENDLESS = {
    "eats": for_ever(eat),
    "spins": for_ever(lambda _: spin(60)),
    "shouts": for_ever(lambda _: os.write(2, b"x" * 10_000)),
    "fills": for_ever(lambda number: write_file(in_scratch(number % 40), 20_000)),
    "appends": for_ever(lambda _: write_file("debug.log", 20_000)),
    "creates": for_ever(lambda number: write_file(in_scratch(number), 0)),
    "litters": for_ever(lambda number: (write_file(f"file-{number}", 0), spin(0.002))),
    "opens": for_ever(lambda number: number < 300 and os.dup(0)),
    "starts": for_ever(start_thread),
    "server-eats": for_ever(eat, "server"),
    "server-spins": for_ever(lambda _: spin(60), "server"),
}

TASKS = {
    **ENDLESS,
    "shrinks": shrinks,
    "searches": searches,
    "passes": Run.passed,
    "not-started": fail_with("not started", at=1),
    "wrong": fail_with("wrong"),
    "stuck": fail_with("stuck"),
    "check": fail_with("crashed"),
    "segfaults": segfaults,
    "exits": exits,
    "sanitized": is_sanitized,
    "leaks": leaks_after_its_end,
    "loops": loops,
    "deaf": is_deaf,
    "garbles": garbles,
    "goes-on": goes_on,
    "invents": invents_a_verdict,
    "skips-seeds": skips_seeds,
    "claims-seeds": claims_seeds,
    "passes-and-fails": passes_and_fails,
    "prints": prints_a_pass,
    "chatters": chatters,
    "talks": talks,
    "half-done": is_half_done,
    "counts": counts,
    "remarks": remarks,
    "server": leaves_a_server,
}


def list_tasks():
    mood = os.environ.get("FAKE_GRADER")
    if mood == "deaf":
        sys.exit("cannot open libsomething.so")
    if mood == "unloaded":
        sys.exit(127)
    names = list(TASKS)
    if mood == "more":
        names.append("secret")
    print("\n".join(names))


if __name__ == "__main__":
    if sys.argv[1] == "--list":
        list_tasks()
    else:
        TASKS[sys.argv[2]](Run(sys.argv[3:]))
