"""Measures transactions with TiKV's client for Python, and draws the results.

Usage: python benchmark.py [ADDRESS_OF_THE_SCHEDULER]
"""

import asyncio
import os
import statistics
import sys
import time

from matplotlib.figure import Figure
from tikv_client.asynchronous import TransactionClient

ADDRESS = sys.argv[1] if len(sys.argv) > 1 else "127.0.0.1:2379"
IN_FLIGHT = [1, 2, 4, 8, 16, 32, 64]
SECONDS = 2
PICTURE = "benchmark.png"


async def read(client, key):
    """Reads a key in a new snapshot."""
    snapshot = client.snapshot(await client.current_timestamp(), pessimistic=False)
    await snapshot.get(key)


async def increment(client, key):
    """Adds 1 to a counter in a transaction."""
    txn = await client.begin()
    value = await txn.get(key)
    await txn.put(key, b"%d" % (int(value or 0) + 1))
    await txn.commit()


async def measure(client, operation, in_flight):
    """Returns the operations per second, and the median and the 99th percentile in milliseconds."""
    latencies = []
    begin = time.perf_counter()

    async def repeat(key):
        while (start := time.perf_counter()) < begin + SECONDS:
            await operation(client, key)
            latencies.append(1000 * (time.perf_counter() - start))

    # Each task has its own key, so there are no conflicts.
    await asyncio.gather(*(repeat(b"benchmark/%d" % number) for number in range(in_flight)))
    rate = len(latencies) / (time.perf_counter() - begin)
    percentiles = statistics.quantiles(latencies, n=100, method="inclusive")
    return rate, percentiles[49], percentiles[98]


def draw(results):
    """Saves a picture of the rates and the latencies."""
    figure = Figure(figsize=(10, 4), layout="constrained")
    left, right = figure.subplots(1, 2)
    for name, rows in results.items():
        rates, medians, tails = zip(*rows)
        [line] = left.plot(IN_FLIGHT, rates, "o-")
        right.plot(IN_FLIGHT, medians, "o-", color=line.get_color(), label=name)
        right.plot(IN_FLIGHT, tails, "--", color=line.get_color(), label=f"{name}, 99th percentile")
    left.set(title="Throughput", ylabel="transactions per second", ylim=(0, None))
    right.set(title="Median and 99th percentile of the latency", ylabel="milliseconds", yscale="log")
    right.yaxis.set_major_formatter("{x:g}")
    for axes in (left, right):
        axes.set(xlabel="transactions in flight", xscale="log")
        axes.set_xticks(IN_FLIGHT, map(str, IN_FLIGHT))
        axes.minorticks_off()
        axes.grid(alpha=0.3)
    figure.legend(*right.get_legend_handles_labels(), loc="outside lower center", ncols=4)
    figure.savefig(PICTURE)


async def main():
    client = await TransactionClient.connect([ADDRESS])
    results = {}
    for operation in (increment, read):
        name = operation.__name__
        results[name] = []
        for in_flight in IN_FLIGHT:
            rate, median, tail = await measure(client, operation, in_flight)
            results[name].append((rate, median, tail))
            print(f"{name:<9} {in_flight:2} in flight: {rate:6.0f} per second, median {median:.1f} ms")
    draw(results)
    print(f"wrote {PICTURE}", flush=True)
    os._exit(0)  # The package can crash during a normal exit.


asyncio.run(main())
