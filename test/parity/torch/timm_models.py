"""Records the outputs of timm models, and of the same families in transformers, with synthetic weights. Only this
script needs torch, timm and transformers. test/parity/torch/timm.check.ts runs it with the names.

Usage: timm_models.py NAME... > timm.golden.json
"""

import hashlib
import json
import os
import re
import sys
import tempfile

import numpy as np
import timm
import torch
import transformers
from safetensors.torch import load_file, save_file

from synthetic_weights import pictures, uniform

CLASSES = 6
PERIOD = 65537
# Additional image sizes: odd sizes pad differently, and attention windows must be padded or shrunk.
ODD = ["resnet18d", "efficientnet_b0", "mobilenetv2_100", "tf_efficientnetv2_b0", "mobilenetv3_small_100", "convnext_atto"]
OTHER_SIZES = {**{name: (75, 61) for name in ODD}, "swin_tiny_patch4_window7_224": (160, 96)}
# Some deep models need a non-default weight variance. With the default, their logits either ignore the image or grow
# until rounding dominates.
USUAL_GAIN = 4.5
GAINS = {"(tf_)?efficientnet_b3|efficientnet_b[02]": 5.5, "tf_efficientnetv2_[ml]|efficientnetv2_rw_s": 3}
STAGES = {"hidden_sizes": [8, 16, 24, 32], "depths": [1, 2, 2, 1]}
SWIN = {"model_type": "swin", "embed_dim": 8, "depths": [2, 2], "num_heads": [2, 4], "window_size": 4}
SIGLIP = {"hidden_size": 16, "intermediate_size": 24, "num_hidden_layers": 2, "num_attention_heads": 2, "image_size": 48}
TRANSFORMERS = {
    "transformers resnet": ({"model_type": "resnet", "embedding_size": 12, **STAGES}, 64),
    "transformers resnet, basic": ({"model_type": "resnet", "layer_type": "basic", "embedding_size": 8, **STAGES}, 61),
    "transformers convnext": ({"model_type": "convnext", **STAGES}, 64),
    "transformers convnextv2": ({"model_type": "convnextv2", **STAGES}, 64),
    "transformers swin": (SWIN, 64),
    "transformers swin, filled up": (SWIN, 42),
    "transformers siglip": ({"model_type": "siglip", "vision_config": {**SIGLIP, "vision_use_head": False}}, 48),
}


def made_value(name, shape, gain):
    count = int(np.prod(shape))
    is_matrix = name.endswith("weight") and len(shape) > 1 and ".grn." not in name
    high = np.sqrt(gain / np.prod(shape[1:])) if is_matrix else 0.3
    middle = 1 if not is_matrix and re.search("(running_var|weight|gamma|scale_parameter)$", name) else 0
    values = (middle + high * (2 * uniform(name, min(PERIOD, count)) - 1)).astype(np.float32)
    return torch.from_numpy(np.resize(values, count).reshape(shape))


def made(state, gain=USUAL_GAIN):
    return {name: made_value(name, tuple(tensor.shape), gain) for name, tensor in state.items() if tensor.is_floating_point()}


def recorded(state, logits_of, height, width):
    listed = sorted(f"{name} {','.join(map(str, tensor.shape))}" for name, tensor in state.items())
    logits = logits_of(pictures(height, width).float()).flatten()
    shapes = hashlib.sha256("\n".join(listed).encode()).hexdigest()[:16]
    return {"shapes": shapes, "height": height, "width": width, "logits": [float(f"{value:.7g}") for value in logits]}


def of_timm(name, size=None):
    is_sized = re.match("vit|deit|swin", name)
    side = 384 if "window12" in name else 224 if re.match("swin|vgg", name) else 0
    height, width = size or ((side, side) if side else (64, 96))
    settings = {"num_classes": CLASSES, **({"img_size": (height, width)} if is_sized else {})}
    # Swin computes constants when it is built. The other models can skip weight initialization.
    with torch.device("cpu" if name.startswith("swin") else "meta"):
        model = timm.create_model(name, **settings).eval()
    other = {"gain": gain for names, gain in GAINS.items() if re.fullmatch(names, name)}
    state = made(model.state_dict(), **other)
    model.load_state_dict(state, strict=False, assign=True)
    return {**other, **recorded(state, model, height, width)}


def of_transformers(settings, side):
    classifier = transformers.AutoModelForImageClassification
    with tempfile.TemporaryDirectory() as folder:
        classifier.from_config(transformers.AutoConfig.for_model(**settings, num_labels=CLASSES)).save_pretrained(folder)
        file = os.path.join(folder, "model.safetensors")
        state = made(load_file(file))
        save_file(state, file, {"format": "pt"})
        model = classifier.from_pretrained(folder).eval()
        return {"config": settings, **recorded(state, lambda x: model(x).logits, side, side)}


with torch.no_grad():
    networks = {name: of_transformers(*case) for name, case in TRANSFORMERS.items()}
    networks |= {f"{name} at {size[0]} x {size[1]}": of_timm(name, size) for name, size in OTHER_SIZES.items()}
    networks |= {name: of_timm(name) for name in sys.argv[1:]}
versions = f"torch {torch.__version__.split('+')[0]}, timm {timm.__version__}, transformers {transformers.__version__}"
rows = ",\n".join(f"{json.dumps(name)}: {json.dumps(case)}" for name, case in networks.items())
print(f'{{"made": "{versions}", "networks": {{\n{rows}\n}}}}')
