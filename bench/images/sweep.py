"""An Optuna search as in its PyTorch guide: a grid with a successive halving pruner. Each trial trains from the
start, first the head on a frozen backbone, then blocks.

Usage: sweep.py OPTIONS.json; prints {seconds, accuracy, reachedSeconds} as JSON on the last line.
"""

import json
import os
import sys
import time

import numpy as np
import optuna
import timm
import torch
from PIL import Image
from torch import nn
from torchvision.transforms import v2

BATCH = 128


def images(folder, size):
    """Decodes all images into memory once, with the same per-class split fractions as Thaw."""
    sets = {"train": ([], []), "validation": ([], [])}
    for label, name in enumerate(sorted(os.listdir(folder))):
        files = sorted(os.listdir(os.path.join(folder, name)))
        for i, file in enumerate(files):
            part = "validation" if i % 10 == 8 else "test" if i % 10 == 9 else "train"
            if part == "test":
                continue
            image = Image.open(os.path.join(folder, name, file)).convert("RGB").resize((size, size), Image.BICUBIC)
            sets[part][0].append(np.asarray(image))
            sets[part][1].append(label)
    tensors = lambda pixels, labels: (torch.tensor(np.stack(pixels)).permute(0, 3, 1, 2), torch.tensor(labels))
    return {name: tensors(*one) for name, one in sets.items()}


def blocks_of(network, count):
    return [network.fc, *network.layer4[-count:]]


def objective(trial, options, data, report):
    augment = trial.suggest_categorical("augment", ["rotate", "crop"])
    count = trial.suggest_categorical("blocks", options["blocks"])
    rate = trial.suggest_categorical("learningRate", options["learningRate"])
    vary = v2.RandomRotation(10) if augment == "rotate" else v2.RandomResizedCrop(options["size"], scale=(0.7, 1))
    torch.manual_seed(7)
    network = timm.create_model("hf-hub:timm/resnet18.a1_in1k", pretrained=True, num_classes=10)
    normalize = v2.Compose([v2.ToDtype(torch.float32, scale=True), v2.Normalize((0.485, 0.456, 0.406), (0.229, 0.224, 0.225))])
    network.eval()  # Batch normalization statistics stay frozen.
    best = 0
    stages = [([network.fc], 3e-3, options["epochs"]["head"]), (blocks_of(network, count), rate, options["epochs"]["blocks"])]
    for stage, (modules, learning_rate, epochs) in enumerate(stages):
        network.requires_grad_(False)
        trained = [one.requires_grad_(True) for module in modules for one in module.parameters()]
        optimizer = torch.optim.AdamW(trained, learning_rate)
        for epoch in range(epochs):
            pixels, labels = data["train"]
            for batch in torch.randperm(len(labels)).split(BATCH):
                varied = torch.stack([vary(one) for one in pixels[batch]])
                optimizer.zero_grad()
                nn.functional.cross_entropy(network(normalize(varied)), labels[batch]).backward()
                optimizer.step()
            pixels, labels = data["validation"]
            with torch.no_grad():
                right = sum((network(normalize(x)).argmax(1) == y).sum().item() for x, y in zip(pixels.split(BATCH), labels.split(BATCH)))
            accuracy = right / len(labels)
            best = max(best, accuracy)
            report(accuracy)
            if stage == 1:
                trial.report(accuracy, epoch + 1)
                if trial.should_prune():
                    raise optuna.TrialPruned()
    return best


def main():
    options = json.load(open(sys.argv[1]))
    optuna.logging.set_verbosity(optuna.logging.WARNING)
    began, seen = time.perf_counter(), {"best": 0, "reached": None}

    def report(accuracy):
        seen["best"] = max(seen["best"], accuracy)
        if seen["reached"] is None and accuracy >= options["accuracy"]:
            seen["reached"] = time.perf_counter() - began

    data = images(options["images"], options["size"])
    grid = {"augment": ["rotate", "crop"], "blocks": options["blocks"], "learningRate": options["learningRate"]}
    pruner = optuna.pruners.SuccessiveHalvingPruner(min_resource=1, reduction_factor=3)
    study = optuna.create_study(direction="maximize", sampler=optuna.samplers.GridSampler(grid, seed=7), pruner=pruner)
    # Stop at the target accuracy, or after six times as long as Thaw.
    enough = lambda study, _: study.stop() if seen["reached"] else None
    study.optimize(lambda trial: objective(trial, options, data, report), n_trials=12, timeout=6 * options["seconds"], callbacks=[enough])
    print(json.dumps({"seconds": time.perf_counter() - began, "accuracy": seen["best"], "reachedSeconds": seen["reached"]}))


main()
