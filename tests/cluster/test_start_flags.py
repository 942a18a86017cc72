"""Leaves flags on that were meant for one start."""

from .cluster import ClusterTest


class StartFlagsTest(ClusterTest):
    has_faults = False

    def test_late_members_of_a_new_cluster_do_not_wait_for_each_other(self):
        self.stores[:] = self.cluster.add_members("store", "stage2-server", 5)
        for store in self.stores[:3]:
            store.start()
        self.insist("put", "a", "1")
        for store in self.stores[3:]:
            store.start()
        self.wait_until(lambda: all("has rejoined" in store.log() for store in self.stores[3:]))
        for store in self.stores[:2]:
            store.kill()
        self.assertEqual(self.insist("get", "a"), "1\n")

    def test_a_scheduler_that_has_lost_its_disk_does_not_join_again(self):
        self.begin()
        member = self.join_scheduler()
        self.wait_until(lambda: "a learner votes now" in self.scheduler.log())
        member.lose()
        member.spawn()
        self.assertEqual(member.process.wait(60), 1)
        self.assertIn("scheduler 2 has already joined", member.log())

    def test_the_flag_of_a_restore_ends_no_stream_if_there_is_data(self):
        server = self.standalone("alone")
        server.start()
        self.insist("put", "a", "1")
        known = self.timestamp()
        server.stop()
        server.flags += ["--cluster.restore", self.root / "unused"]
        server.start()
        self.insist("put", "b", "2")
        stream = self.open_ctl("watch", "--after", known)
        self.assertIn("b", stream.stdout.readline().split())
