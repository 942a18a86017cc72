"""Tests the scheduler's dashboard (stage3-multiraft/dashboard) in a real browser.

A small web server takes the place of the scheduler. Each test chooses its answers, and adds a script
that reads the page.
"""

from __future__ import annotations

import http.server
import json
import re
import threading
import unittest
from pathlib import Path

from .browser import needs_browser, visit
from .helpers import ScratchTest

ROOT = Path(__file__).resolve().parents[2]
FOLDER = ROOT / "stage3-multiraft/dashboard"
PAGE_FILES = [path for path in FOLDER.iterdir() if path.suffix not in (".cc", ".h")]
TYPES = {".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml"}

# This module waits for the first answer, and then returns the result of READ.
PLAYER = """
const all = (selector) => [...document.querySelectorAll(selector)];
const texts = (selector) => all(selector).map((found) => found.textContent);
const text = (selector) => texts(selector).join("|");
while (text("#verdict") === "loading") await new Promise((done) => setTimeout(done, 10));
const result = document.createElement("pre");
result.id = "result";
result.textContent = JSON.stringify(await (async () => { READ })());
document.body.append(result);
"""


def store(number: int, **more: object) -> dict:
    """Returns a healthy store."""
    return {
        "id": number,
        "address": f"10.0.0.{number}:20160",
        "location": "",
        "state": "up",
        "silent_seconds": 3,
        "is_busy": False,
        "disk_bytes": 1 << 40,
        "free_bytes": 1 << 39,
        "data_bytes": 5 << 30,
        "requests_per_second": 1200,
        "peers": 2,
        "leaders": 1,
        "lagging": 0,
        **more,
    }


def cluster(keys: list[str], stores: list[dict], **more: object) -> dict:
    """Returns a healthy cluster whose regions begin at these keys."""
    ranges = [
        {
            "start": start,
            "end": end,
            "first_region": 10 + i,
            "regions": 1,
            "bytes": 1 << 20,
            "requests_per_second": 300,
            "unavailable": 0,
            "stores": [[each["id"], 1, int(each["id"] == 1), 0] for each in stores],
        }
        for i, (start, end) in enumerate(zip(keys, [*keys[1:], ""]))
    ]
    return {
        "id": 1,
        "term": 6,
        "leads_seconds": 500,
        "replicas": 3,
        "replace_after_seconds": 1800,
        "is_complete": True,
        "regions": len(keys),
        "bytes": len(keys) << 20,
        "unavailable": 0,
        "too_few_peers": 0,
        "ranges": ranges,
        "stores": stores,
        "stores_left_out": 0,
        "operators": 0,
        "running": [],
        "ended": [],
        **more,
    }


def history(stores: int) -> dict:
    """Returns a history with two points."""
    names = ("stores_up", "regions", "bytes", "requests", "operators", "lagging")
    series = [{"id": i, "leaders": [1, 2], "bytes": [None, 7]} for i in range(1, stores + 1)]
    return {"ages": [10, 0], **{name: [3, 4] for name in names}, "stores": series}


class DashboardFilesTest(unittest.TestCase):
    def test_they_load_nothing_from_outside_and_use_no_markup(self) -> None:
        for path in PAGE_FILES:
            text = path.read_text(encoding="utf-8").replace("http://www.w3.org/2000/svg", "")
            self.assertIsNone(re.search(r"https?:|@import|url\(", text), path)
            self.assertIsNone(re.search(r"innerHTML|outerHTML|insertAdjacent|document\.write", text), path)

    def test_the_server_contains_all_of_them(self) -> None:
        build = (ROOT / "stage3-multiraft/CMakeLists.txt").read_text(encoding="utf-8")
        for path in PAGE_FILES:
            self.assertIn(f"dashboard/{path.name}", build)


@needs_browser
class PageTest(ScratchTest):
    width = 1400  # of the window, in pixels

    def read(self, script: str, answers: dict[str, dict]) -> dict:
        """Opens the page, and returns what `script` returns. `answers` has JSON by route."""
        files = {f"/{path.name}": path.read_bytes() for path in PAGE_FILES}
        player = b'<script type="module" src="player.js"></script>'
        files["/"] = files["/index.html"] + player
        files["/player.js"] = PLAYER.replace("READ", script).encode()
        files.update({f"/{name}": json.dumps(answer).encode() for name, answer in answers.items()})

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.send_response(200 if self.path in files else 404)
                kind = TYPES.get(Path(self.path).suffix, "application/json")
                self.send_header("Content-Type", "text/html" if self.path == "/" else kind)
                self.end_headers()
                self.wfile.write(files.get(self.path, b""))

            def log_message(self, *_: object) -> None:
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return visit(self, f"http://127.0.0.1:{server.server_port}/", self.width)

    def read_cluster(self, script: str, shown: dict, more: dict | None = None) -> dict:
        """Opens the page of the leading scheduler. `more` has the answers of the product."""
        members = [{"id": 1, "url": "http://127.0.0.1:2379"}]
        view = {"self": 1, "leader": 1, "members": members, "age": 1, "cluster": shown}
        answers = {"cluster": view, "history": history(len(shown["stores"])), **(more or {})}
        return self.read(script, answers)


class DashboardTest(PageTest):
    def test_it_shows_a_healthy_cluster(self) -> None:
        seen = self.read_cluster(
            """return {title: document.title, verdict: text("#verdict"), summary: text("#summary"),
                       findings: texts(".finding"), tiles: texts(".tile b"),
                       stores: texts("tbody tr td:first-child b"), lines: all(".chart .line").length,
                       map: document.querySelector("canvas").getAttribute("aria-label")};""",
            cluster(["", "g", "p"], [store(1), store(2), store(3)]),
        )
        self.assertEqual(seen["title"], "Cluster 1")
        self.assertEqual(seen["verdict"], "healthy")
        self.assertEqual(seen["summary"], "All regions have 3 working peers.")
        self.assertEqual(seen["findings"], [])
        self.assertEqual(seen["tiles"], ["3 of 3", "3", "3.0 MiB", "3,600", "0", "0"])
        self.assertEqual(seen["stores"], ["Store 1", "Store 2", "Store 3"])
        self.assertEqual((seen["lines"], seen["map"]), (6, "3 regions on 3 stores"))

    def test_it_shows_the_advice_of_the_doctor(self) -> None:
        stores = [store(1), store(2, trouble="does not check in"), store(3, trouble="is full")]
        reported = [
            {"server": "store 2", "cause": "silent", "problem": "it is away", "remedy": "start it"},
            {"server": "store 3", "cause": "full_disk", "problem": "no <b>", "remedy": "delete"},
        ]
        script = """return [text("#verdict"), texts(".finding")];"""
        seen = self.read_cluster(script, cluster([""], stores), {"findings": reported})
        expected = ["No <b>. To do: delete", "Store 2 does not check in. To do: start it"]
        self.assertEqual(seen, ["degraded", expected])

    def test_it_says_what_is_wrong(self) -> None:
        stores = [
            store(1, free_bytes=1 << 30),
            store(2, state="silent", silent_seconds=120, requests_per_second=9000),
            store(3, state="leaving"),
            store(4),
        ]
        script = """return {verdict: text("#verdict"), findings: texts(".finding"),
                            work: text("[data-title=Leaders], [data-title='Requests/s']"),
                            bar: all("[data-title='Requests/s'] i")[0].style.width};"""
        seen = self.read_cluster(script, cluster([""], stores, unavailable=1, replicas=2))
        self.assertEqual((seen["work"], seen["bar"]), ("1|1,200|none|none|1|1,200|1|1,200", "100%"))
        self.assertEqual(seen["verdict"], "unavailable")
        self.assertEqual(
            seen["findings"],
            [
                "1 region cannot serve requests, because the leader or most of the peers do not work."
                ' "tinykv-ctl doctor" says what to do.',
                "The disk of store 1 is 100% full.",
                "Store 2 has been silent for 2 min. It has 2 peers.",
                "Store 3 leaves the cluster. It still has 2 peers.",
            ],
        )
        seen = self.read_cluster(script, cluster([""], stores, too_few_peers=1, replicas=2))
        self.assertEqual(seen["verdict"], "degraded")

    def test_it_promises_new_peers_only_if_they_will_come(self) -> None:
        silent, dead = (store(1, state=state, silent_seconds=60) for state in ("silent", "dead"))
        unfit = [{"state": "leaving"}, {"free_bytes": 1}, {"is_busy": True}, {"is_stalled": True}]
        cases = [
            ([silent, store(4)], "Its 2 peers will be replaced in 29 min."),
            ([dead, store(4)], "The scheduler is replacing its 2 peers."),
            ([dead | {"peers": 0}], 'It has no peers. "tinykv-ctl store offline 1" removes it'),
            ([silent | {"silent_seconds": 2000}, store(4)], "It has 2 peers."),
            *(([one], "Too few other stores can take its 2 peers.") for one in (silent, dead)),
            *(([silent, store(4, **why)], "Too few other stores") for why in unfit),
        ]
        shown = json.dumps([cluster([""], [*stores, store(2), store(3)]) for stores, _ in cases])
        script = f"""const {{findingsOf}} = await import("./findings.js");
                     return {shown}.map((one) => findingsOf(one).map((found) => found.text).join());"""
        for seen, (_, end) in zip(self.read_cluster(script, cluster([""], [])), cases, strict=True):
            self.assertIn(end, seen)

    def test_advice_stays_selected_while_the_findings_change(self) -> None:
        seen = self.read_cluster(
            """getSelection().selectAllChildren(all(".finding")[0]);
               const answer = await (await fetch("cluster")).json(), plain = fetch;
               answer.cluster.stores[0].silent_seconds = 120;
               answer.cluster.too_few_peers = 1;
               window.fetch = async (path) => path === "cluster" ? Response.json(answer) : plain(path);
               while (all(".finding").length < 2) await new Promise((done) => setTimeout(done, 10));
               return String(getSelection()).trim();""",
            cluster([""], [store(1, state="silent"), store(2), store(3), store(4)]),
        )
        advice = "Store 1 has been silent for 2 min. Its 2 peers will be replaced in 28 min."
        self.assertEqual(seen, advice)

    def test_it_shows_servers_that_have_just_died(self) -> None:
        stores = [store(1), store(2), store(3, is_stalled=True, trouble="does not check in")]
        members = [{"id": i, "url": f"http://10.0.0.{i}:2379"} for i in (1, 2, 3)]
        view = {"self": 1, "leader": 1, "members": members, "age": 1}
        seen = self.read(
            """return [text("#verdict"), texts(".tile b")[0], text("#stores .pill"),
                       texts(".finding").map((finding) => finding.split(".")[0])];""",
            {
                "cluster": view | {"cluster": cluster([""], stores)},
                "history": history(3),
                "pages": [{"id": 1, "address": "10.0.0.1:2381"}, {"id": 2, "address": None}],
            },
        )
        findings = ["Store 3 does not check in", "Scheduler 2 does not answer"]
        self.assertEqual(seen, ["degraded", "2 of 3", "up|up|stalled", findings])

    def test_keys_show_readable_utf8_as_text(self) -> None:
        others = [r"\\xc3\xa9", r"\xc3", r"\x00\xff", r"\xe2\x80\xae", r"\xef\xbb\xbf\xc3\xa9"]
        keys = json.dumps([r"a/\xe8\xae\xa2\xe5\x8d\x95/caf\xc3\xa9", *others])
        script = f"""return {keys}.map((await import("./text.js")).keyText);"""
        self.assertEqual(self.read_cluster(script, cluster([""], [])), ["a/订单/café", *others])

    def test_data_of_clients_is_never_markup(self) -> None:
        evil = "<img src=x onerror='document.title=1'><script>document.title = 2</script>"
        stores = [store(i, address=evil, location=evil) for i in (1, 2, 3)]
        seen = self.read_cluster(
            """const map = document.querySelector("#map");
               const {left, top, width} = map.getBoundingClientRect();
               map.dispatchEvent(new PointerEvent("pointermove",
                   {clientX: left + width * 0.7, clientY: top + 40, bubbles: true}));
               return {title: document.title, images: all("main img, #tip img").length,
                       scripts: all("main script, #tip script").length, tip: texts("#tip div")[0],
                       place: texts("tbody .dim")[0]};""",
            cluster(["", evil], stores),
        )
        self.assertEqual((seen["title"], seen["images"], seen["scripts"]), ("Cluster 1", 0, 0))
        self.assertEqual(seen["tip"], f"{evil} … end")
        self.assertEqual(seen["place"], f"{evil} · {evil}")

    def test_the_legend_has_the_colours_of_the_cells(self) -> None:
        stores = [store(i) for i in (2, 1, 3)] + [store(4, state="silent"), store(5)]
        shown = cluster([""], stores)
        shown["ranges"][0]["stores"] = [[2, 1, 0, 0], [1, 1, 1, 0], [3, 1, 0, 1], [4, 1, 0, 0]]
        seen = self.read_cluster(
            """const map = document.querySelector("canvas").getContext("2d");
               const column = [...map.getImageData(300, 0, 1, 150).data];
               return ["follows", "leads", "lags", "silent", "none"].map((name, row) => {
                 const brush = document.createElement("canvas").getContext("2d");
                 brush.fillStyle = getComputedStyle(all(`.legend .${name}`)[0]).backgroundColor;
                 brush.fillRect(0, 0, 1, 1);
                 const at = 4 * (38 + 24 * row);
                 return [name, [...brush.getImageData(0, 0, 1, 1).data], column.slice(at, at + 4)];
               });""",
            shown,
        )
        for name, legend, cell in seen:
            self.assertLessEqual(max(abs(a - b) for a, b in zip(legend, cell)), 2, name)
        self.assertEqual(len({tuple(legend) for _, legend, _ in seen}), 5)

    def test_another_member_leads_to_the_leader(self) -> None:
        members = [{"id": i, "url": f"http://10.0.0.{i}:2379"} for i in (1, 2, 3)]
        view = {"self": 2, "leader": 3, "members": members, "age": 0}
        seen = self.read(
            """return {verdict: text("#verdict"), finding: text(".finding"), port: location.port,
                       link: document.querySelector(".finding a").href,
                       isEmpty: document.querySelector("#cluster").hidden};""",
            {"cluster": view},
        )
        self.assertEqual((seen["verdict"], seen["isEmpty"]), ("follows", True))
        self.assertIn("Scheduler 3 leads.", seen["finding"])
        self.assertEqual(seen["link"], f"http://10.0.0.3:{seen['port']}/")

    def test_a_follower_opens_only_a_page_that_the_browser_can_reach(self) -> None:
        seen = self.read(
            """const {Members} = await import("./members.js");
               window.setTimeout = () => {};
               const follow = (host, own, leader) => new Members(
                   {self: 1, leader: 2, members: [{id: 1, url: "http://127.0.0.1:1"},
                                                  {id: 2, url: `http://${host}:2`}]},
                   [{id: 1, address: own}, {id: 2, address: leader}]).follow();
               return [follow("127.0.0.2", location.host, "127.0.0.2:9"),
                       follow("127.0.0.2", "scheduler-1:2381", "127.0.0.2:9"),
                       follow("other", location.host, "127.0.0.1:9")]
                   .map((p) => [p.textContent.split(". ")[2], p.querySelector("a")?.href]);""",
            {"cluster": {"self": 1, "leader": 0, "members": [], "age": 0}},
        )
        direct, mapped, private = seen
        self.assertEqual(direct, ["Its page opens now.", "http://127.0.0.2:9/"])
        self.assertEqual(mapped, ["Open its page", "http://127.0.0.2:9/"])
        self.assertEqual(private, ["It serves its page only on its own machine, at 127.0.0.1:9", None])
