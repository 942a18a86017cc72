"""Tests what the dashboard says about speed, in a real browser with chosen answers.

tests/cluster/test_slowness.py does the same with a real cluster.
"""

import json

from .test_dashboard import PageTest, cluster, store

CALM = {
    **dict.fromkeys(("errors", "retries", "conflicts", "deadlocks"), 0),
    **{"lock_waits": 0, "lock_waiters": 0},
    **{"requests": 300, "reads": 200, "writes": 100, "prewrites": 50, "commits": 45},
    **{"read_p50_ms": 0.08, "read_p90_ms": 0.2, "read_p99_ms": 0.9},
    **{"write_p50_ms": 2, "write_p90_ms": 3, "write_p99_ms": 7.5},
}
MACHINE = {
    **{"sync_ms": 1, "write_stalls": 0, "processors": 4, "processors_used": 0.5},
    **{"processors_awaited": 0, "memory_bytes": 1 << 30, "memory_limit_bytes": 8 << 30},
}
STARVED = MACHINE | {"processors_awaited": 2, "sync_ms": 50}
SLOW_WRITES = {"write_p50_ms": 200, "write_p99_ms": 1500}
SLOW_READS = {"read_p99_ms": 120}
HOT_KEY = {"key": "counter", "store": 2, "share": 0.8, "per_second": 900}
CONTENDED = {"key": "stock", "store": 1, "share": 0.9}


def load(together=None, second=None, hot_key=None, **more):
    """Returns /load of two stores. The arguments change the cluster and the second store."""
    stores = [{"id": 1, **CALM, **MACHINE}, {"id": 2, **CALM, **MACHINE, **(second or {})}]
    return {"cluster": CALM | (together or {}), "stores": stores, "hot_key": hot_key, **more}


def past(start="a"):
    stores = [{"id": i, **{name: [None, 1] for name in MACHINE}} for i in (1, 2)]
    busy = [{"region": 7, "start": start, "end": "", "store": 2, "requests": [None, 900]}]
    series = {name: [value, value] for name, value in CALM.items()}
    return {"ages": [10, 0], "cluster": series, "stores": stores, "ranges": busy}


# Each case has the answer to /load, the level of the first sentence, and parts of all sentences.
CASES = [
    (load(), "good", ["99% of the reads within 900 µs, and of the writes within 7.5 ms"]),
    (load({"reads": 0, "writes": 0}), "note", ["300 requests per second, but these are refused"]),
    (load({"requests": 0, "reads": 0, "writes": 0}), "good", ["get no reads or writes"]),
    (load(hot_key=HOT_KEY), "good", ["Nothing points"]),
    (load(second={"sync_ms": 90}), "good", ["Nothing points", "store 2 has a slow disk"]),
    (
        load(SLOW_WRITES | {"conflicts": 25}, {"sync_ms": 190}),
        "warn",
        [
            "Writes are slow: half take over 200 ms, and 1% over 1.5 s. The likely cause is that"
            " store 2 has a slow disk: a sync takes 190 ms.",
            "50% of the attempts to commit meet a conflict",
        ],
    ),
    (load(SLOW_WRITES, {"write_stalls": 3}), "warn", ["store 2 holds writes back"]),
    (load(SLOW_READS, {"sync_ms": 90}), "warn", ["Check the network", "slow disk"]),
    (load(SLOW_READS, hot_key=HOT_KEY), "warn", ["a hot key: “counter” on store 2 gets 80%"]),
    (load(second=SLOW_READS | {"processors_used": 3.8}), "warn", ["store 2 uses 95% of its proc"]),
    (load(SLOW_WRITES, {"processors_awaited": 2, "sync_ms": 3}), "warn", ["other programs use"]),
    (
        load(SLOW_WRITES, {"processors_awaited": 2, "sync_ms": 20}),
        "warn",
        ["store 2 has a slow disk", "other programs use"],
    ),
    (
        load(SLOW_WRITES, stores=[{"id": i, **CALM, **STARVED} for i in (1, 2)]),
        "warn",
        ["like 1 other, waits for processors"],
    ),
    (load(SLOW_WRITES | {"writes": 0.2}, {"sync_ms": 190}), "warn", ["store 2 has a slow disk"]),
    (load({"writes": 0.2, "write_p50_ms": 30}), "good", ["Nothing points"]),
    (load({"retries": 200}, unavailable=1), "warn", ["regions cannot serve them"]),
    (load(SLOW_READS, {"memory_bytes": 15 << 29}), "warn", ["uses 7.5 GiB of its 8.0 GiB"]),
    (
        load({"lock_waits": 40, "lock_waiters": 4}, hot_key=HOT_KEY, contended_key=CONTENDED),
        "warn",
        ["40 requests per second wait 100 ms for a lock. The likely cause is a hot key: “stock”"],
    ),
    (load({"conflicts": 25}, hot_key=HOT_KEY), "warn", ['meet a conflict. "tinykv-ctl locks"']),
    (
        load({"lock_waits": 10, "lock_waiters": 5}, contended_key=CONTENDED),
        "warn",
        ["5 requests wait for a lock, for 500 ms or longer. The key “stock” on store 1 has 90%"],
    ),
    (
        load({"conflicts": 25}, contended_key=CONTENDED),
        "warn",
        ['Change a counter with "add", and read other values with "get_for_update"'],
    ),
    (load({"deadlocks": 2}), "warn", ['2 deadlocks per second. "tinykv-ctl locks"']),
    (load({"errors": 30, "retries": 150}), "warn", ["10% of the requests fail", "repeat 50%"]),
]


class SpeedTest(PageTest):
    def read_speed(self, script, now, before):
        shown = cluster([""], [store(1), store(2), store(3)])
        return self.read_cluster(script, shown, {"load": now, "load-history": before})

    def test_it_names_the_likely_cause(self):
        loads = json.dumps([case[0] for case in CASES])
        script = f"""return {loads}.map((await import("./causes.js")).causesOf);"""
        seen = self.read_speed(script, load(), past())
        for found, (_, level, parts) in zip(seen, CASES, strict=True):
            self.assertEqual((found[0]["level"], len(found)), (level, len(parts)), found)
            for sentence, part in zip(found, parts, strict=True):
                self.assertIn(part, sentence["text"])

    def test_it_shows_the_figures_and_keeps_keys_as_text(self):
        evil = "<img src=x onerror='document.title=1'>"
        waits = {"lock_waits": 2.5, "lock_waiters": 1}
        seen = self.read_speed(
            """return {row: texts("#loads tr:nth-child(2) td"), high: texts(".high"),
                       slow: !all("#slow")[0].hidden, missing: text("#missing"),
                       lines: all("#speed .line").length, cells: all(".strip rect").length,
                       keys: [text(".cause"), text("#hot"), text(".keys b")],
                       images: all("main img").length, tile: texts(".tile")[0]};""",
            load(waits, waits, HOT_KEY | {"key": evil}, contended_key=CONTENDED | {"key": evil}),
            past(evil),
        )
        times = ["80 µs / 900 µs", "2 ms / 7.5 ms"]
        machine = ["1 ms", "0.50 of 4", "1.0 GiB of 8.0 GiB"]
        self.assertEqual(seen["row"], ["Store 2", *times, "45", "0", "0", "2.5", *machine])
        self.assertEqual((seen["high"], seen["slow"]), (["2.5"], True))
        self.assertEqual(seen["tile"], "Commits per second45")
        self.assertIn("lack 1 store", seen["missing"])
        self.assertEqual((seen["lines"], seen["cells"], seen["images"]), (16, 1, 0))
        self.assertEqual([evil in text for text in seen["keys"]], [True] * 3)

    def test_a_spike_does_not_flatten_the_latencies(self):
        before = past()
        before["cluster"]["write_p99_ms"] = [9000, 7.5]
        seen = self.read_speed(
            """return {marks: texts("#writes .grid + text"),
                       ends: all("#writes .line").map((line) => line.getPointAtLength(1e6).y)};""",
            load(),
            before,
        )
        self.assertEqual(seen["marks"], ["1 ms", "10 ms", "100 ms", "1 s", "10 s"])
        self.assertGreater(seen["ends"][2] - seen["ends"][0], 20, "pixels between 2 and 7.5 ms")

    def test_an_idle_cluster_shows_its_last_burst(self):
        burst = [None] * 300 + [5] + [None] * 59
        before = past() | {"ages": list(range(3590, -1, -10)), "stores": []}
        before["cluster"] = {"write_p99_ms": burst}
        before["ranges"][0]["requests"] = burst
        seen = self.read_speed(
            """return [texts("#reads .name"), texts("#writes .name"), text(".keys .dim"),
                       Math.round(all("#writes .line")[0].getTotalLength())];""",
            load(),
            before,
        )
        names = ["99%", "90%", "50%"]
        self.assertEqual(seen, [names, names, "busy until 10 min ago", 10])

    def test_a_narrow_page_shows_all_stores_and_no_unknown_sum(self):
        self.width = 390
        stores = [{"id": i, **CALM, **MACHINE} for i in range(1, 7)]
        stores[0]["commits"] = None
        seen = self.read_speed(
            """return {narrow: getComputedStyle(all("thead")[0]).display === "none",
                       cut: all(".list").map((list) => list.scrollHeight - list.clientHeight),
                       commits: texts("[data-title='Commits/s']"), tiles: text(".tile")};""",
            load({"commits": None}, stores=stores),
            past(),
        )
        self.assertEqual((seen["narrow"], seen["cut"]), (True, [0, 0]))
        self.assertEqual(seen["commits"][:2], ["unknown", "45"])
        self.assertNotIn("Commits", seen["tiles"])

    def test_it_shows_no_speed_while_all_stores_are_old(self):
        seen = self.read_speed(
            """return {verdict: text("#verdict"), hidden: all("#speed")[0].hidden};""",
            {"cluster": {}, "stores": [], "hot_key": None},
            {"ages": [], "cluster": {}, "stores": [], "ranges": []},
        )
        self.assertEqual(seen, {"verdict": "healthy", "hidden": True})
