"""Repeats Thaw's LoRA step with transformers and PEFT, in float32 and under bfloat16 autocast, and compares all four."""
import json
import sys

import peft
import torch
from safetensors.torch import load_file
from transformers import VJEPA2Model

options = json.load(open(sys.argv[1]))
exact, compiled = (load_file(f"{options['folder']}/{mode}.safetensors") for mode in ("off", "bfloat16"))
clips = exact["clips"].permute(0, 1, 4, 2, 3)
encoder = VJEPA2Model.from_pretrained(options["checkpoint"], crop_size=clips.size(-1), frames_per_clip=clips.size(1)).encoder
peft.get_peft_model(encoder, peft.LoraConfig(r=16, lora_alpha=16, target_modules=["query", "key", "value", "attention.proj"]))

adapters = {}
for index, block in enumerate(encoder.layer):
    for name, module in {"query": "query", "key": "key", "value": "value", "output": "proj"}.items():
        layer = getattr(block.attention, module)
        for part, matrix in {"down": layer.lora_A, "up": layer.lora_B}.items():
            key = f"backbone/block_{index}_{name}_adapter_{part}/kernel"
            matrix["default"].weight.data.copy_(exact[key].T)
            adapters[f"gradient {key}"] = matrix["default"].weight


def step(autocast):
    with torch.autocast("cpu", torch.bfloat16, enabled=autocast):
        tokens = encoder(clips).last_hidden_state
    logits = tokens.float().mean(1) @ exact["head/output/kernel"] + exact["head/output/bias"]
    loss = torch.nn.functional.cross_entropy(logits, exact["labels"].long(), reduction="sum")
    gradients = torch.autograd.grad(loss, list(adapters.values()))
    return {"loss": loss.detach().reshape(1), **{name: one.T.flatten() for name, one in zip(adapters, gradients)}}


def errors(found, expected):
    def relative(*names):
        ours, theirs = (torch.cat([step[name] for name in names]) for step in (found, expected))
        return float((ours - theirs).norm() / theirs.norm())

    return {"loss": relative("loss"), "gradient": relative(*adapters), "worstTensor": max(map(relative, adapters))}


reference = step(False)
print(json.dumps({"thaw": errors(compiled, exact), "torch": errors(step(True), reference), "float32": errors(exact, reference)}))
