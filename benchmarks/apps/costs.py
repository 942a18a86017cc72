"""Names what a commit costs, and reads these counts from the metrics of our servers."""

import http.client
from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import closing

from tinykv.cluster import security
from tinykv.console import Failure

from tests.harness import WAIT_SECONDS_MAX, Cluster, Server

COMMITS = "commits"
PROCESSOR = "processor_us"
BUSIEST = "busiest_server_us"
OTHER_SERVERS = "other_servers_us"
SWITCHES = "switches"  # of the clients and all servers

# The field in the JSON file, the label and the format of each cost.
COSTS = (
    (PROCESSOR, "processor time, µs", ",.0f"),
    ("client_us", "  clients", ",.0f"),
    ("scheduler_us", "  scheduler", ",.0f"),
    (BUSIEST, "  busiest server", ",.0f"),
    (OTHER_SERVERS, "  other servers", ",.0f"),
    (SWITCHES, "thread switches", ",.1f"),
    ("attempts", "attempts", ".2f"),
    ("requests", "requests to stores", ".2f"),
    ("raft_messages", "Raft messages", ".2f"),
    ("raft_writes", "  writes that send them", ".2f"),
    ("syncs", "syncs", ".2f"),
    ("engine_gets", "engine gets", ".1f"),
    ("engine_iterators", "engine iterators", ".1f"),
    ("table_blocks", "blocks of tables", ".1f"),
    ("engine_bytes", "bytes written to engines", ",.0f"),
)
# The metrics of the stores that add to each cost, whatever their labels are.
METRICS = {
    "tinykv_requests_total": "requests",
    "tinykv_transport_messages_sent_total": "raft_messages",
    "tinykv_transport_writes_total": "raft_writes",
    "tinykv_engine_wal_syncs_total": "syncs",
    "tinykv_store_gets_total": "engine_gets",
    "tinykv_store_iterators_total": "engine_iterators",
    "tinykv_engine_block_cache_hits_total": "table_blocks",
    "tinykv_engine_block_cache_misses_total": "table_blocks",
    "tinykv_engine_write_bytes_total": "engine_bytes",
}


def counts_of(cluster: Cluster) -> dict[str, float]:
    """Returns the sums over the stores since their start."""
    return sum_metrics("".join(map(metrics_page, cluster.stores)))


def metrics_page(server: Server) -> str:
    """Returns the answer to GET /metrics. Errors: Failure."""
    host, port = server.status.host, server.status.port
    connection = http.client.HTTPConnection(host, port, timeout=WAIT_SECONDS_MAX)
    if tls := security.credentials_of(list(map(str, server.flags)))[0]:
        connection = http.client.HTTPSConnection(host, port, timeout=WAIT_SECONDS_MAX, context=tls)
    try:
        with closing(connection):
            connection.request("GET", "/metrics")
            return connection.getresponse().read().decode()
    except (OSError, http.client.HTTPException) as error:
        server.check()
        raise Failure(f"cannot read the metrics of {server.name}: {error}") from None


def sum_metrics(page: str, metrics: Mapping[str, str] = METRICS) -> dict[str, float]:
    """Adds up the series of some metrics in a text of Prometheus' format."""
    sums: dict[str, float] = {}
    for line in page.splitlines():
        series, _, value = line.rpartition(" ")
        if cost := metrics.get(series.partition("{")[0]):
            sums[cost] = sums.get(cost, 0) + float(value)
    return sums


def processor_us(
    clients: Sequence[float], schedulers: Sequence[float], servers: Sequence[float]
) -> dict[str, float]:
    """Takes the seconds of each process, and returns the microseconds of each kind."""
    busiest = max(servers, default=0)
    seconds = {
        PROCESSOR: sum(clients) + sum(schedulers) + sum(servers),
        "client_us": sum(clients),
        BUSIEST: busiest,
        OTHER_SERVERS: sum(servers) - busiest,
    }
    if schedulers:
        seconds["scheduler_us"] = sum(schedulers)
    return {kind: 1e6 * time for kind, time in seconds.items()}


def per_commit(rounds: Sequence[Mapping[str, float]]) -> dict[str, float]:
    """Divides the totals of all rounds by their commits. A median would miss the flushes."""
    totals: Counter[str] = Counter()
    for one in rounds:
        totals.update(one)
    commits = totals[COMMITS]
    return {name: totals[name] / commits for name, _, _ in COSTS if commits and name in totals}
