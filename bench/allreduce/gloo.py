"""All-reduces float32 with PyTorch's Gloo on this machine, one process per member. Prints a JSON list last."""

import ctypes
import json
import os
import sys
import time

import torch
import torch.distributed as dist
import torch.multiprocessing as mp

WARM_ROUNDS = 5


def timed_rounds(vector, rounds):
    """Milliseconds of each round on the slowest member."""
    times = []
    for _ in range(rounds):
        start = time.perf_counter()
        dist.all_reduce(vector)
        times.append((time.perf_counter() - start) * 1000)
    slowest = torch.tensor(times)
    dist.all_reduce(slowest, op=dist.ReduceOp.MAX)
    return slowest.tolist()


def member(rank, members, options, queue):
    os.environ.update(MASTER_ADDR="127.0.0.1", MASTER_PORT=str(29500 + members))
    if hosts := options.get("hosts"):
        if ctypes.CDLL(None).setns(os.open(f"/run/netns/{hosts[rank]['namespace']}", os.O_RDONLY), 0):
            raise OSError("setns failed")
        os.environ.update(MASTER_ADDR=hosts[0]["address"], GLOO_SOCKET_IFNAME="eth0")
    torch.set_num_threads(1)
    dist.init_process_group("gloo", rank=rank, world_size=members)
    for megabytes in options["megabytes"]:
        vector = torch.ones(int(megabytes * 1e6 / 4)) / 1e9
        warm = timed_rounds(vector, 1 if "rounds" in options else WARM_ROUNDS)
        rounds = options.get("rounds") or max(3, int(options["seconds"] * 1000 / (sum(warm) / WARM_ROUNDS)) + 1)
        milliseconds = timed_rounds(vector, rounds)
        if rank == 0:
            queue.put({"members": members, "megabytes": megabytes, "milliseconds": milliseconds})
    dist.destroy_process_group()


def main():
    options = json.loads(sys.argv[1])
    results = []
    for members in options["members"]:
        queue = mp.get_context("fork").SimpleQueue()
        context = mp.start_processes(member, (members, options, queue), members, join=False, start_method="fork")
        # A pipe holds 64 KiB, so read it while the members run, or they would block forever.
        results.extend(queue.get() for _ in options["megabytes"])
        while not context.join():
            pass
    print(json.dumps(results))


if __name__ == "__main__":
    main()
