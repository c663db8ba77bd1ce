"""V-JEPA 2 with LoRA in eager PyTorch, with PEFT, bfloat16 autocast and FlashAttention, under the null driver's cost model.

The tensors are fake, so nothing is computed. torch.compile needs a GPU and is not measured.
"""
import json
import sys

import peft
import torch
from torch._subclasses import FakeTensorMode
from torch.fx.experimental.symbolic_shapes import ShapeEnv
from torch.utils._python_dispatch import TorchDispatchMode
from torch.utils._pytree import tree_leaves
from torch.utils.flop_counter import flop_registry
from transformers.models.vjepa2 import modeling_vjepa2 as vjepa2

GPU = json.load(open(sys.argv[1]))
CLIPS, SEGMENTS = 2, 3


class CostModel(TorchDispatchMode):
    def __init__(self):
        super().__init__()
        self.work = {"milliseconds": 0, "flops": 0, "kernels": 0}

    def __torch_dispatch__(self, function, _types, args=(), kwargs=None):
        output = function(*args, **(kwargs or {}))
        name = function.overloadpacket.__name__
        launches = not function.is_view and not name.startswith(("empty", "_unsafe_view"))
        if launches and any(map(torch.is_tensor, tree_leaves(output))):
            self.charge(function, args, output)
        return output

    def charge(self, function, args, output):
        useful = recomputed = 0
        if "flash" in function.name():
            matmul = 2 * args[0].numel() * args[0].size(2)
            useful, recomputed = (4 * matmul, matmul) if "backward" in function.name() else (2 * matmul, 0)
        elif function.overloadpacket in flop_registry:
            useful = flop_registry[function.overloadpacket](*args, out_val=output)
        # A broadcast tensor is read only once.
        traffic = sum(min(one.nbytes, one.untyped_storage().nbytes()) for one in tree_leaves([args, output]) if torch.is_tensor(one))
        seconds = max((useful + recomputed) / GPU["matmulFlops"]["bfloat16"], traffic / GPU["memoryBytesPerSecond"])
        self.work["milliseconds"] += 1000 * seconds / CLIPS
        self.work["flops"] += useful / CLIPS
        self.work["kernels"] += 1


def measure(encoder):
    trainable = [one for one in encoder.parameters() if one.requires_grad]
    with FakeTensorMode(allow_non_fake_inputs=True, shape_env=ShapeEnv()), CostModel() as cost:
        with torch.autocast("cpu"):
            tokens = encoder(torch.empty(CLIPS * SEGMENTS, 8, 3, 224, 224)).last_hidden_state
        if trainable:
            torch.autograd.grad(tokens.sum(), trainable)
    return cost.work


def fused_attention(*qkv, **_options):
    return torch.ops.aten._scaled_dot_product_flash_attention_for_cpu(*(one.bfloat16() for one in qkv))[0]


torch.nn.functional.scaled_dot_product_attention = fused_attention
config = vjepa2.VJEPA2Config(crop_size=224, frames_per_clip=8, attn_implementation="sdpa")
encoder = vjepa2.VJEPA2Encoder(config).requires_grad_(False)
# Autocast would convert the frozen weights in every step.
for module in encoder.modules():
    if isinstance(module, torch.nn.Linear | torch.nn.Conv3d):
        module.bfloat16()
frozen = measure(encoder)
targets = r"embeddings\.patch_embeddings\.proj|layer\.\d+\.(attention\.(query|key|value|proj)|mlp\.fc[12])"
peft.get_peft_model(encoder, peft.LoraConfig(r=16, target_modules=targets))
print(json.dumps({"frozen": frozen, "step": measure(encoder)}))
