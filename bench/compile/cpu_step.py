"""Prints the CPU milliseconds per clip of V-JEPA 2's forward and backward pass with PEFT's LoRA, as cpu-step-member.ts does for Thaw.
The arguments are the number of blocks and the frame size."""
import json
import statistics
import sys
import time

import peft
import torch
from transformers.models.vjepa2 import modeling_vjepa2 as vjepa2

CLIPS, PASSES = 16, 3
TARGETS = r"embeddings\.patch_embeddings\.proj|layer\.\d+\.(attention\.(query|key|value|proj)|mlp\.fc[12])"

blocks, pixels = map(int, sys.argv[1:])
torch.set_num_threads(1)
config = vjepa2.VJEPA2Config(crop_size=pixels, frames_per_clip=8, num_hidden_layers=blocks, attn_implementation="sdpa")
encoder = vjepa2.VJEPA2Encoder(config)
peft.get_peft_model(encoder, peft.LoraConfig(r=16, target_modules=TARGETS))
trainable = [one for one in encoder.parameters() if one.requires_grad]
clips = torch.randn(CLIPS, 8, 3, pixels, pixels)


def measure(is_autocast):
    start = time.process_time()
    with torch.autocast("cpu", torch.bfloat16, is_autocast):
        loss = encoder(clips).last_hidden_state.float().square().mean()
    torch.autograd.grad(loss, trainable)
    return 1000 * (time.process_time() - start) / CLIPS


has_bfloat16 = torch.cpu._is_avx512_bf16_supported()
times = {}
for name in ["float32", "bfloat16"][: 1 + has_bfloat16]:
    times[name] = statistics.median([measure(name == "bfloat16") for _ in range(1 + PASSES)][1:])
print(json.dumps(times))
