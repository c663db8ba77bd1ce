"""Times V-JEPA 2 with LoRA on a GPU, with PEFT, bfloat16 autocast and PyTorch's fastest attention, as gpu-step-member.ts times Thaw.
With the argument `compiled`, torch.compile compiles each block. Unlike Thaw's, these kernels are not deterministic."""
import json
import statistics
import sys
import time

import peft
import torch
import transformers
from transformers.models.vjepa2 import modeling_vjepa2 as vjepa2

CLIPS, SEGMENTS, PASSES, BATCHES = 4, 3, 7, 8
TARGETS = r"embeddings\.patch_embeddings\.proj|layer\.\d+\.(attention\.(query|key|value|proj)|mlp\.fc[12])"


def measure(run):
    """Returns the wall time and the CPU time. The first pass compiles."""
    times = []
    for _ in range(1 + PASSES):
        start = time.perf_counter(), time.process_time()
        for _ in range(BATCHES):
            run()
        torch.cuda.synchronize()
        times.append((time.perf_counter() - start[0], time.process_time() - start[1]))
    return [1000 * statistics.median(column) / BATCHES / CLIPS for column in zip(*times[1:])]


def tokens():
    with torch.autocast("cuda", torch.bfloat16):
        return encoder(clips).last_hidden_state


with torch.device("cuda"):
    config = vjepa2.VJEPA2Config(crop_size=224, frames_per_clip=8, attn_implementation="sdpa")
    encoder = vjepa2.VJEPA2Encoder(config).requires_grad_(False)
    clips = torch.randn(CLIPS * SEGMENTS, 8, 3, 224, 224)
# Autocast would convert the frozen weights in every step.
for module in encoder.modules():
    if isinstance(module, torch.nn.Linear | torch.nn.Conv3d):
        module.bfloat16()
if sys.argv[1] == "compiled":
    for block in encoder.layer:
        block.compile()
frozen, _ = measure(torch.no_grad()(tokens))
peft.get_peft_model(encoder, peft.LoraConfig(r=16, target_modules=TARGETS))
trainable = [one for one in encoder.parameters() if one.requires_grad]
step, step_cpu = measure(lambda: torch.autograd.grad(tokens().float().square().mean(), trainable))
libraries = f"PyTorch {torch.__version__}, transformers {transformers.__version__}, PEFT {peft.__version__}"
print(json.dumps(dict(frozen=frozen, step=step, stepCpu=step_cpu, libraries=libraries)))
