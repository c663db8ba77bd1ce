"""The PyTorch side of published.ts: `published.py FOLDER`, with the model files, `pixels` and `asked.json`. Prints
JSON.
"""

import json
import statistics
import sys
import time

import numpy as np
import torch

torch.set_num_threads(1)
folder = sys.argv[1]
asked = json.load(open(f"{folder}/asked.json"))
config = json.load(open(f"{folder}/config.json"))
pixels = torch.from_numpy(np.fromfile(f"{folder}/pixels", dtype=np.uint8)).reshape(-1, asked["height"], asked["width"], 3)
# The pixels are channels-last in memory, which is also faster in PyTorch.
images = ((pixels * asked["scale"] - torch.tensor(asked["mean"])) / torch.tensor(asked["std"])).permute(0, 3, 1, 2)


class Siglip(torch.nn.Module):
    """A transformers classifier with timm's interface. Without classes it returns its features."""

    def __init__(self, network):
        super().__init__()
        self.vision_model, self.classifier = network.vision_model, torch.nn.Identity()
        self.vision_model.use_head = False

    def reset_classifier(self, classes):
        self.classifier = torch.nn.Linear(self.vision_model.config.hidden_size, classes)

    def get_classifier(self):
        return self.classifier

    def forward(self, x):
        return self.classifier(self.vision_model(x).last_hidden_state.mean(1))


def opened():
    if "architecture" in config:
        import timm

        return timm.create_model(f"local-dir:{folder}", pretrained=True).eval()
    import transformers

    if config["model_type"] == "siglip":
        return Siglip(transformers.SiglipForImageClassification.from_pretrained(folder)).eval()
    classifier = transformers.AutoModelForImageClassification.from_pretrained(folder).eval()
    return lambda x: classifier(x).logits


def frozen_modules(module):
    """The largest modules in which nothing is trained."""
    if not any(parameter.requires_grad for parameter in module.parameters()):
        return [module]
    return [found for child in module.children() for found in frozen_modules(child)]


def keep_frozen_outputs(model, turn):
    """Caches the frozen prefix's outputs per batch, as Thaw does. `turn[0]` identifies the batch."""
    for module in frozen_modules(model):

        def forward(*inputs, usual=module.forward, kept={}, **options):
            if turn[0] in kept:
                return kept[turn[0]]
            output = usual(*inputs, **options)
            if not output.requires_grad:
                kept[turn[0]] = output
            return output

        module.forward = forward


def milliseconds(work):
    before = time.process_time()
    result = work()
    return 1000 * (time.process_time() - before), result


def trained(model, tensors, kernel, rate, steps, microBatch, classes, blockSize):
    model.reset_classifier(classes)
    model.eval()
    head = model.get_classifier()
    head.weight.data = torch.tensor(kernel).reshape(-1, classes).T.contiguous()
    head.bias.data.zero_()
    for name, parameter in model.named_parameters():
        parameter.requires_grad = name in tensors
    head.requires_grad_(True)
    block = images[torch.arange(blockSize) % len(images)]
    spent = []
    for module in frozen_modules(model):
        module.register_forward_pre_hook(lambda *_: spent.append(-time.process_time()))
        module.register_forward_hook(lambda *_: spent.append(time.process_time()))
    with torch.no_grad():
        model(block)
    frozen = 1000 * sum(spent) / blockSize
    turn = [0]
    keep_frozen_outputs(model, turn)
    optimizer = torch.optim.SGD([parameter for parameter in model.parameters() if parameter.requires_grad], lr=rate)

    def gradients(rows):
        loss = torch.nn.functional.cross_entropy(model(images[rows]), torch.arange(len(images))[rows] % classes)
        loss.backward()
        return loss.item()

    measured = []
    for step in range(steps):
        turn[0] = step % 2
        optimizer.zero_grad()
        measured.append(milliseconds(lambda: gradients(slice(turn[0] * microBatch, (turn[0] + 1) * microBatch))))
        optimizer.step()
    times, losses = zip(*measured)
    return {"losses": losses, "frozenMs": frozen, "stepMs": statistics.median(times)}


network = opened()
with torch.no_grad():
    logits = network(images).tolist()
print(json.dumps({"logits": logits, **(trained(network, **asked["training"]) if "training" in asked else {})}))
