"""Trains transformers' GPT-2 on token sequences: DistributedDataParallel over Gloo, one thread per process, no
dropout.

Usage: texts.py OPTIONS.json. The last line is JSON. Mode "steps" prints {steps: CPU milliseconds of each on the
slower process, version}. Mode "train" prints {before, after: test perplexity, processorSeconds, version}.
"""

import json
import math
import os
import sys
import time

import numpy as np
import torch
import torch.distributed as dist
import torch.multiprocessing as mp
import transformers
from torch.nn.parallel import DistributedDataParallel
from transformers import GPT2LMHeadModel


def network(options):
    off = {"resid_pdrop": 0.0, "embd_pdrop": 0.0, "attn_pdrop": 0.0}
    model = GPT2LMHeadModel.from_pretrained(options["model"], dtype=torch.float32, **off)
    model.requires_grad_(False)
    for module in [*model.transformer.h[-options["blocks"] :], model.transformer.ln_f]:
        module.requires_grad_(True)
    return model.train()


def rows_of(options, name):
    rows = np.fromfile(os.path.join(options["folder"], f"{name}.rows"), dtype=np.int32)
    return torch.from_numpy(rows.astype(np.int64)).view(-1, options["tokens"])


def step(model, optimizer, rows):
    optimizer.zero_grad()
    model(input_ids=rows, labels=rows, use_cache=False).loss.backward()
    optimizer.step()


def time_steps(model, optimizer, options):
    times = []
    for _ in range(options["warmSteps"] + options["steps"]):
        rows = torch.randint(0, 50000, (options["microBatch"], options["tokens"]))
        dist.barrier()
        start = time.process_time()
        step(model, optimizer, rows)
        times.append((time.process_time() - start) * 1000)
    slower = torch.tensor(times[options["warmSteps"] :])
    dist.all_reduce(slower, op=dist.ReduceOp.MAX)
    return {"steps": slower.tolist()}


@torch.no_grad()
def perplexity(model, rows, rank, processes):
    sums = torch.zeros(2, dtype=torch.float64)
    for batch in rows[rank::processes].split(8):
        loss = model(input_ids=batch, labels=batch, use_cache=False).loss
        sums += torch.tensor([loss.item() * len(batch), len(batch)], dtype=torch.float64)
    dist.all_reduce(sums)
    return math.exp(sums[0] / sums[1])


def train(model, optimizer, options, rank):
    processes, batch = options["processes"], options["microBatch"]
    rows, validation, test = (rows_of(options, name) for name in ("train", "validation", "test"))
    before = perplexity(model.module, test, rank, processes)
    for epoch in range(options["epochs"]):
        order = torch.randperm(len(rows), generator=torch.Generator().manual_seed(epoch))
        own = order[: len(rows) // processes * processes][rank::processes]
        for chosen in own.split(batch):
            step(model, optimizer, rows[chosen])
        found = perplexity(model.module, validation, rank, processes)
        if rank == 0:
            print(f"epoch {epoch + 1}: perplexity {found:.2f}", file=sys.stderr, flush=True)
    return {"before": before, "after": perplexity(model.module, test, rank, processes)}


def process(rank, options):
    os.environ.update(MASTER_ADDR="127.0.0.1", MASTER_PORT=str(options["port"]))
    torch.set_num_threads(1)
    torch.manual_seed(rank)
    dist.init_process_group("gloo", rank=rank, world_size=options["processes"])
    model = DistributedDataParallel(network(options), broadcast_buffers=False)
    wanted = [p for p in model.parameters() if p.requires_grad]
    optimizer = torch.optim.AdamW(wanted, options.get("learningRate", 3e-4), weight_decay=0.01)
    with_steps = options["mode"] == "steps"
    found = time_steps(model, optimizer, options) if with_steps else train(model, optimizer, options, rank)
    seconds = torch.tensor([time.process_time()])
    dist.all_reduce(seconds)
    if rank == 0:
        version = f"PyTorch {torch.__version__}, transformers {transformers.__version__}"
        print(json.dumps({**found, "processorSeconds": seconds.item(), "version": version}))
    dist.destroy_process_group()


if __name__ == "__main__":
    given = json.load(open(sys.argv[1]))
    mp.spawn(process, args=(given,), nprocs=given["processes"])
