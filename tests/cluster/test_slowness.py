"""Opens the dashboard of a real cluster in a browser, while a key is hot or a disk is slow."""

import html
import re
import threading
import time

from tests.tools.browser import needs_browser, opened

from .cluster import ClusterTest
from .test_lock_waits import Session

HOT_KEY = "<b>counter</b>"


@needs_browser
class SlownessTest(ClusterTest):
    def load(self):
        return self.scheduler.json("/load")

    def open(self, server, query=""):
        """Returns a page after its first answers, for which a follower may lead to the leader."""
        with opened(self, f"http://{server.status}/{query}") as page:
            page.wait_for_timeout(1800)
            page.locator("#verdict", has_not_text="loading").wait_for()
            # Unlike page.content(), a locator waits while the page moves to the leader.
            return page.locator("html").inner_html()

    def causes(self):
        found = re.findall(r'<p class="cause warn">([^<]*)</p>', self.open(self.scheduler))
        return html.unescape(" ".join(found))

    def repeat(self, step):
        """Calls `step` with a session again and again, until the test ends."""
        session = Session(self)
        is_over = threading.Event()

        def run():
            while not is_over.is_set():
                step(session)

        thread = threading.Thread(target=run)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(is_over.set)

    def keep_writing(self, key, read="get-for-update"):
        def write(session):
            session.ask(f"{read} {key}")
            time.sleep(0.02)
            session.ask(f"put {key} 1\ncommit")
            session.ask("begin")

        self.repeat(write)

    def test_it_names_a_hot_key(self):
        self.begin(stores=1)
        self.split("<", "=")
        for _ in range(4):
            self.keep_writing(HOT_KEY)
        self.wait_until(lambda: self.scheduler.json("/load-history")["ranges"])
        self.wait_until(lambda: self.load()["hot_key"] and self.load()["contended_key"])
        self.assertRegex(self.causes(), f"for a lock.* “{HOT_KEY}” on store")
        busiest = self.scheduler.json("/load-history")["ranges"][0]
        self.assertEqual((busiest["start"], busiest["end"]), ("<", "="))
        for server in (self.scheduler, self.stores[0]):
            metrics = server.page("/metrics")
            self.assertRegex(metrics, r"\ntinykv_process_memory_bytes [1-9]")
            self.assertRegex(metrics, r"\ntinykv_process_cpu_seconds_total [0.]*[1-9]")

    def test_it_blames_conflicts_on_no_key_that_is_only_read(self):
        self.begin(stores=1)
        for _ in range(3):
            self.keep_writing("stock", read="get")
        lines = ("get flags", "rollback", "begin")
        self.repeat(lambda session: [session.ask(line) for line in lines])

        def keys():
            return [(self.load()[kind] or {}).get("key") for kind in ("hot_key", "contended_key")]

        self.wait_until(lambda: keys() == ["flags", "stock"])
        self.assertIn("conflict. The likely cause is a hot key: “stock”", self.causes())
        self.wait_until(lambda: self.load()["cluster"].get("commits"))

    def test_it_names_a_slow_disk(self):
        self.begin(stores=1)
        self.stores[0].fault("sync", 150)  # This is too fast for a finding of the doctor.
        for key in "abc":
            self.keep_writing(key)

        def is_slow(store):
            return store["sync_ms"] >= 150 and store["writes"] >= 1 and store["write_p50_ms"] > 100

        self.wait_until(lambda: any(map(is_slow, self.load()["stores"])))
        cause = f"The likely cause is that store {self.stores[0].id()} has a slow disk"
        self.assertRegex(self.causes(), f"^Writes are slow: .* {cause}")

    def test_the_page_of_a_follower_opens_that_of_the_leader(self):
        self.begin(stores=1, schedulers=3)

        def views():
            return [member.json("/cluster") for member in self.schedulers]

        self.wait_until(lambda: len({view["leader"] for view in views()} - {0}) == 1)
        follower = self.schedulers[views()[0]["leader"] % 3]
        # On a busy machine, another member may take the lead at any time.
        self.wait_until(lambda: "<title>Cluster 1</title>" in self.open(follower))
        self.assertIn("Open its page", self.open(follower, "?stay"))

        number = self.schedulers.index(follower) + 1
        follower.kill()
        other = self.schedulers[number % 3]
        self.wait_until(lambda: f"Scheduler {number} does not answer" in self.open(other))
