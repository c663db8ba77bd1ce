"""Records the outputs of torchvision's ResNet50 for resnet50.slow.test.ts. Only this script needs torch and
torchvision.

Usage: resnet50.py > resnet50.golden.json. It stores values at fixed indices, for the stem and every block.
"""

import json
import sys

import torch
import torchvision

from synthetic_weights import fill, pictures, sampled, shapes

SIZES = [(64, 96), (75, 61)]


def settings(model):
    """The settings that the weights do not determine."""
    convolutions = {
        name: [list(layer.stride), list(layer.padding), layer.bias is not None]
        for name, layer in model.named_modules()
        if isinstance(layer, torch.nn.Conv2d)
    }
    epsilons = {layer.eps for layer in model.modules() if isinstance(layer, torch.nn.BatchNorm2d)}
    return {"convolutions": convolutions, "epsilons": sorted(epsilons)}


def outputs(model, height, width):
    found = {}
    x = model.maxpool(model.relu(model.bn1(model.conv1(pictures(height, width)))))
    found["maxpool"] = sampled(x)
    for name in ("layer1", "layer2", "layer3", "layer4"):
        for index, block in enumerate(getattr(model, name)):
            x = block(x)
            found[f"{name}.{index}"] = sampled(x)
    return {"height": height, "width": width, "outputs": found}


model = torchvision.models.resnet50(weights=None)
state = fill(model)
with torch.no_grad():
    cases = [outputs(model, height, width) for height, width in SIZES]
made = f"torch {torch.__version__.split('+')[0]}, torchvision {torchvision.__version__.split('+')[0]}"
json.dump({"made": made, "shapes": shapes(state), "settings": settings(model), "cases": cases}, sys.stdout)
print()
