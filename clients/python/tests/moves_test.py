"""Tests what the client expects of other servers after one has failed, or has stopped leading."""

from tinykv_client import _messages as pb
from tinykv_client._channels import Code, Failure
from tinykv_client._job import Job
from tinykv_client._router import Router
from tinykv_client._runtime import BlockingRuntime, finish
from tinykv_client._scheduler import Scheduler

BOUNDS = (b"a", b"b", b"c", b"d")


class Servers:
    """Stands for the channels to two servers. Each is a scheduler, and a store of all regions."""

    def __init__(self):
        self.leader, self.is_other_down = 1, False
        self.events = []
        self.scheduler = Scheduler(["server:1"], self)
        self.router = Router(["server:1"], self.scheduler, self)
        self.job = Job(BlockingRuntime(self, None), 60)
        for bound in BOUNDS[:-1]:
            self.get(bound)
        self.events.clear()

    def get(self, bound):
        finish(self.router.call(self.job, pb.KV_GET, pb.GetRequest(), bound))

    def doubt_quiet_names(self):
        self.events.append("doubt")

    def call(self, address, path, _body, _timeout):
        self.events.append(address)
        is_leader = address == f"server:{self.leader}"
        if not is_leader and self.is_other_down:
            raise Failure(address, Code.UNAVAILABLE, "failed to connect to all addresses")
        if path == pb.TSO.path and not is_leader:
            raise Failure(address, Code.UNAVAILABLE, "this scheduler is not the leader")
        return self.answer(path, is_leader).SerializeToString()

    def answer(self, path, is_leader):
        peers = [pb.Peer(id=number, store_id=number) for number in (1, 2)]
        leader = peers[self.leader - 1]
        if path == pb.GET_MEMBERS.path:
            members = [pb.Member(client_urls=[f"server:{peer.id}"]) for peer in peers]
            return pb.GetMembersResponse(members=members, leader=members[self.leader - 1])
        if path == pb.TSO.path:
            return pb.TsoResponse(count=1)
        if path == pb.GET_ALL_STORES.path:
            stores = [pb.Store(id=peer.id, address=f"server:{peer.id}") for peer in peers]
            return pb.GetAllStoresResponse(stores=stores)
        if path == pb.SCAN_REGIONS.path:
            regions = [
                pb.Region(id=start[0], start_key=start, end_key=end, peers=peers)
                for start, end in zip(BOUNDS, BOUNDS[1:], strict=False)
            ]
            return pb.ScanRegionsResponse(regions=regions, leaders=[leader] * len(regions))
        error = pb.RegionError(not_leader=pb.NotLeader(leader=leader))
        return pb.GetResponse() if is_leader else pb.GetResponse(region_error=error)


def test_names_are_doubted_before_the_first_call_to_a_new_scheduler():
    servers = Servers()
    finish(servers.scheduler.timestamp(servers.job))
    assert set(servers.events) == {"server:1"}
    servers.leader = 2
    finish(servers.scheduler.timestamp(servers.job))
    assert servers.events[servers.events.index("server:2") - 1] == "doubt"


def test_names_are_doubted_before_the_first_call_to_a_new_leader_of_a_region():
    servers = Servers()
    servers.get(b"a")
    servers.leader = 2
    servers.get(b"a")
    assert servers.events == ["server:1", "server:1", "doubt", "server:2"]


def test_only_one_region_tries_a_store_that_has_stopped():
    servers = Servers()
    for down, up in ((1, 2), (2, 1), (1, 2)):
        servers.leader, servers.is_other_down = up, True
        servers.events.clear()
        for bound in BOUNDS[:-1]:
            servers.get(bound)
        assert servers.events == [f"server:{down}", "doubt", *[f"server:{up}"] * 3]
