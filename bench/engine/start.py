"""Minimal timm and transformers scripts: one training step of a new head or the last block, or one prediction.

Usage: start.py OPTIONS.json; prints the completion time in Unix milliseconds as JSON on the last line.
"""

import json
import sys
import time

import torch

with open(sys.argv[1]) as file:
    options = json.load(file)
name, samples, is_step = options["model"], options["samples"], options["work"] == "step"


def images():
    import timm
    from PIL import Image

    network = timm.create_model(f"local-dir:{name}", pretrained=True, num_classes=10)
    prepare = timm.data.create_transform((3, options["size"], options["size"]))
    batch = torch.stack([prepare(Image.open(file).convert("RGB")) for file in samples])
    return network, network.get_classifier(), lambda: network(batch)


def clips():
    import av
    import numpy
    from transformers import AutoModel

    def frames_of(file):
        with av.open(file) as video:
            size = {"width": options["size"], "height": options["size"]}
            return numpy.stack([frame.to_ndarray(format="rgb24", **size) for frame in video.decode(video=0)][:16:2])

    network = AutoModel.from_pretrained(name)
    head = torch.nn.Linear(network.config.hidden_size, 10)
    batch = torch.from_numpy(numpy.stack([frames_of(file) for file in samples])).permute(0, 1, 4, 2, 3) / 255
    return network, head, lambda: head(network(batch, skip_predictor=True).last_hidden_state.mean(1))


def texts():
    from transformers import AutoModelForSequenceClassification, AutoTokenizer

    network = AutoModelForSequenceClassification.from_pretrained(name, num_labels=10)
    batch = AutoTokenizer.from_pretrained(name)(samples, padding=True, return_tensors="pt")
    return network, network.classifier, lambda: network(**batch).logits


def language():
    from transformers import AutoModelForCausalLM, AutoTokenizer

    network = AutoModelForCausalLM.from_pretrained(name, dtype=torch.float32)
    batch = AutoTokenizer.from_pretrained(name)(samples, return_tensors="pt")
    blocks = next(module for module in network.modules() if isinstance(module, torch.nn.ModuleList))
    return network, blocks[-1], lambda: network(**batch).logits[:, -1]


network, trained, logits = {"images": images, "clips": clips, "texts": texts, "language": language}[options["kind"]]()
network.eval().requires_grad_(False)
if is_step:
    optimizer = torch.optim.AdamW(trained.requires_grad_(True).parameters())
    torch.nn.functional.cross_entropy(logits(), torch.zeros(len(samples), dtype=torch.long)).backward()
    optimizer.step()
else:
    with torch.inference_mode():
        logits().argmax().item()
print(json.dumps({"doneAt": time.time() * 1000}))
