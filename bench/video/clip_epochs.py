"""Epochs of a new head on an inflated ResNet-18 that stays frozen, as PyTorch's guides train it: a DataLoader decodes the videos
with torchcodec. Usage: clip_epochs.py OPTIONS.json; prints {seconds, processorSeconds, peakBytes, accuracy, version} as JSON on the
last line."""

import csv
import json
import multiprocessing
import os
import resource
import sys
import time

from ffmpeg_libraries import with_ffmpeg

with_ffmpeg(sys.argv[1])

import torch  # noqa: E402
from safetensors.torch import load_file  # noqa: E402
from torch import nn  # noqa: E402
from torch.utils.data import DataLoader, Dataset  # noqa: E402
from torchcodec.decoders import VideoDecoder  # noqa: E402
from torchvision.transforms import InterpolationMode  # noqa: E402
from torchvision.transforms.v2.functional import resize  # noqa: E402


class Clips(Dataset):
    """The middle of each video, [3, frames, height, width]."""

    def __init__(self, options, name):
        with open(options["list"]) as rows:
            self.rows = [row for row in csv.DictReader(rows) if row["split"] == name]
        self.classes = options["classes"]
        self.count, self.rate, self.side = options["frames"], options["framesPerSecond"], options["side"]

    def __len__(self):
        return len(self.rows)

    def __getitem__(self, index):
        row = self.rows[index]
        video = VideoDecoder(row["path"], num_ffmpeg_threads=1, seek_mode="approximate")
        first = (video.metadata.duration_seconds - self.count / self.rate) / 2
        frames = video.get_frames_played_at([first + i / self.rate for i in range(self.count)]).data
        frames = resize(frames, (self.side, self.side), interpolation=InterpolationMode.BICUBIC, antialias=True)
        return frames.transpose(0, 1), self.classes.index(row["label"])


class Convolution(nn.Module):
    """A convolution and its normalization, with replicate padding in time."""

    def __init__(self, inputs, outputs, size, stride=1):
        super().__init__()
        self.time = size // 2
        self.conv = nn.Conv3d(inputs, outputs, size, stride, (0, size // 2, size // 2), bias=False)
        self.bn = nn.BatchNorm3d(outputs)

    def forward(self, x):
        return self.bn(self.conv(nn.functional.pad(x, (0, 0, 0, 0, self.time, self.time), mode="replicate")))


class Block(nn.Module):
    def __init__(self, inputs, outputs, stride):
        super().__init__()
        self.one = Convolution(inputs, outputs, 3, stride)
        self.two = Convolution(outputs, outputs, 3)
        self.zero = nn.Identity() if inputs == outputs else Convolution(inputs, outputs, 1, stride)

    def forward(self, x):
        return torch.relu_(self.two(torch.relu_(self.one(x))) + self.zero(x))


class Network(nn.Module):
    def __init__(self, options):
        super().__init__()
        self.stem = Convolution(3, 64, 7, 2)
        self.blocks, inputs = nn.Sequential(), 64
        for stage, (outputs, stride) in enumerate([(64, 1), (128, (1, 2, 2)), (256, 2), (512, 2)], 2):
            self.blocks.add_module(f"conv{stage}_block1", Block(inputs, outputs, stride))
            self.blocks.add_module(f"conv{stage}_block2", Block(outputs, outputs, 1))
            inputs = outputs
        self.head = nn.Sequential(nn.Linear(512, 256), nn.ReLU(), nn.Linear(256, len(options["classes"])))
        preparation = options["preprocessing"]
        self.scale = preparation["scale"]
        for name in ("mean", "std"):
            self.register_buffer(name, torch.tensor(preparation[name]).view(1, 3, 1, 1, 1))

    @torch.no_grad()
    def features(self, clips):
        x = (clips * self.scale - self.mean) / self.std
        x = torch.relu_(self.stem(x.contiguous(memory_format=torch.channels_last_3d)))
        x = nn.functional.max_pool3d(x, (1, 3, 3), (1, 2, 2), (0, 1, 1))
        return self.blocks(x).mean((2, 3, 4))

    def forward(self, clips):
        return self.head(self.features(clips))


def set_weights(network, stored):
    """Loads the frozen weights, which have Keras names and layouts. The head keeps its own initialization."""
    convolutions = {"conv1": network.stem}
    for name, block in network.blocks.named_children():
        convolutions |= {f"{name}_1": block.one, f"{name}_2": block.two}
        if isinstance(block.zero, Convolution):
            convolutions[f"{name}_0"] = block.zero
    kinds = {"gamma": "weight", "beta": "bias", "moving_mean": "running_mean", "moving_variance": "running_var"}
    for name, module in convolutions.items():
        kernel = stored.pop(f"backbone/{name}_conv/kernel").permute(4, 3, 0, 1, 2)
        module.conv.weight.data.copy_(kernel)
        for kind, target in kinds.items():
            getattr(module.bn, target).data.copy_(stored.pop(f"backbone/{name}_bn/{kind}"))
    left = [name for name in stored if name.startswith("backbone/")]
    assert not left, left


def epoch(network, batches, optimizer=None):
    """Returns the accuracy. Trains if an optimizer is given."""
    right = count = 0
    for clips, labels in batches:
        with torch.set_grad_enabled(optimizer is not None):
            answers = network(clips)
            if optimizer:
                optimizer.zero_grad()
                nn.functional.cross_entropy(answers, labels).backward()
                optimizer.step()
        right, count = right + (answers.argmax(1) == labels).sum().item(), count + len(labels)
    return right / count


def processor_seconds():
    """CPU time of this process and its persistent DataLoader workers."""
    ticks = 0
    for pid in [os.getpid(), *(worker.pid for worker in multiprocessing.active_children())]:
        with open(f"/proc/{pid}/stat") as stat:
            ticks += sum(map(int, stat.read().rsplit(") ", 1)[1].split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


def main(options):
    torch.manual_seed(7)
    torch.set_num_threads(options["threads"])
    network = Network(options).eval()
    set_weights(network, load_file(options["weights"]))
    network.blocks.to(memory_format=torch.channels_last_3d)
    workers = {"num_workers": options["workers"], "persistent_workers": options["workers"] > 0}
    loaders = {
        name: DataLoader(Clips(options, name), options["batch"], shuffle=name == "train", **workers)
        for name in ("train", "validation")
    }
    optimizer = torch.optim.Adam(network.head.parameters(), 1e-3)
    seconds, processor, accuracy = [], [], 0
    for _ in range(options["epochs"]):
        start, used = time.perf_counter(), processor_seconds()
        epoch(network, loaders["train"], optimizer)
        accuracy = epoch(network, loaders["validation"])
        seconds.append(time.perf_counter() - start)
        processor.append(processor_seconds() - used)
    costs = {"processorSeconds": processor, "peakBytes": 1024 * resource.getrusage(resource.RUSAGE_SELF).ru_maxrss}
    print(json.dumps({"seconds": seconds, **costs, "accuracy": accuracy, "version": torch.__version__}))


if __name__ == "__main__":
    main(json.load(open(sys.argv[1])))
