"""Records the outputs of small transformers video models with synthetic weights, for clips.test.ts. Only this script
needs torch and transformers.

Usage: clip_models.py > clips.golden.json. Weights are generated under their save_pretrained names, as in
transformers_models.py. The clips are the images of synthetic_weights.py, with their rows split into frames.
"""

import json
import sys
import tempfile
from pathlib import Path

import numpy as np
import torch
import transformers as t
from safetensors.torch import load_file, save_file

from synthetic_weights import sampled, uniform

FRAMES, SIDE = 6, 24
BLOCKS = {"num_hidden_layers": 2, "num_attention_heads": 2, "hidden_size": 32, "patch_size": 8}
VJEPA = {**BLOCKS, "crop_size": SIDE, "frames_per_clip": FRAMES, "pred_hidden_size": 24, "pred_num_attention_heads": 2, "pred_num_hidden_layers": 1}
VIDEOMAE = {**BLOCKS, "image_size": SIDE, "num_frames": FRAMES, "intermediate_size": 48}
TEXT = {"num_hidden_layers": 1, "num_attention_heads": 1, "hidden_size": 8, "intermediate_size": 8}


def xclip(side):
    return t.XCLIPModel, t.XCLIPConfig(text_config=TEXT, vision_config={**VIDEOMAE, "image_size": side})


NETWORKS = {
    "V-JEPA 2": (t.VJEPA2Model, t.VJEPA2Config(**VJEPA)),
    "VideoMAE": (t.VideoMAEModel, t.VideoMAEConfig(use_mean_pooling=False, **VIDEOMAE)),
    "VideoMAE with a classifier": (t.VideoMAEForVideoClassification, t.VideoMAEConfig(num_labels=3, **VIDEOMAE)),
    "X-CLIP": xclip(SIDE),
    # The test clips are larger than this model's input, so its position embeddings are resized.
    "X-CLIP at another size": xclip(16),
}


def value(name, tensor):
    """clipState() of clips.test.ts."""
    low, high = -0.3, 0.3
    if len(tensor.shape) in (2, 5):
        high = np.sqrt(6 / np.prod(tensor.shape[1:]))
        low = -high
    elif name.endswith("weight"):
        low, high = 0.5, 1.5
    values = low + (high - low) * uniform(name, tensor.numel())
    return torch.from_numpy(values.astype(np.float32).reshape(tensor.shape))


def is_read(config, name):
    return config.model_type != "xclip" or name.startswith("vision_model.")


def made(kind, config):
    with tempfile.TemporaryDirectory() as folder:
        kind(config).save_pretrained(folder)
        file = Path(folder) / "model.safetensors"
        tensors = {name: value(name, tensor) for name, tensor in load_file(file).items()}
        save_file(tensors, file, {"format": "pt"})
        shapes = {name: ["float32", *tensor.shape] for name, tensor in tensors.items() if is_read(config, name)}
        return kind.from_pretrained(folder).eval().double(), json.loads((Path(folder) / "config.json").read_text()), shapes


def clips():
    shape = (2, FRAMES, SIDE, SIDE, 3)
    values = 4 * uniform("clips", int(np.prod(shape))) - 2
    return torch.from_numpy(values.astype(np.float32).reshape(shape)).permute(0, 1, 4, 2, 3).double()


def golden(kind, config):
    model, written, shapes = made(kind, config)
    if written["model_type"] == "xclip":
        state = model.vision_model(clips().flatten(0, 1), interpolate_pos_encoding=True).pooler_output
        # The number of frames affects no weights, so a config may name another count than the test clips have.
        written["vision_config"]["num_frames"] = 4 if config.vision_config.image_size != SIDE else FRAMES
        return {"config": written, "shapes": shapes, "outputs": {"state": sampled(state)}}
    options = {"skip_predictor": True} if written["model_type"] == "vjepa2" else {}
    outputs = {"state": sampled(model.base_model(clips(), **options).last_hidden_state)}
    found = model(clips(), **options)
    if "logits" in found:
        outputs["logits"] = sampled(found.logits)
    return {"config": written, "shapes": shapes, "outputs": outputs}


with torch.no_grad():
    networks = {name: golden(*network) for name, network in NETWORKS.items()}
json.dump({"made": f"torch {torch.__version__.split('+')[0]}, transformers {t.__version__}", "networks": networks}, sys.stdout)
print()
