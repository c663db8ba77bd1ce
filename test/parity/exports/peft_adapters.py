"""The PEFT side of peft.check.ts. KIND is a transformers class or a timm architecture.

`peft_adapters.py write KIND SOURCE FOLDER` creates random adapters for SOURCE.
`peft_adapters.py compare KIND SOURCE MODEL ADAPTER` applies ADAPTER to SOURCE and prints the largest logit difference
from MODEL, which has the same adapters merged.
"""

import json
import os
import sys

import torch
import transformers
from peft import LoraConfig, PeftModel, get_peft_model


def opened(kind, source, **options):
    if hasattr(transformers, kind):
        return getattr(transformers, kind).from_pretrained(source, dtype=torch.float32, **options).eval()
    import timm

    return timm.create_model(f"local-dir:{source}", pretrained=True, **options).eval()


def write(kind, source, folder):
    torch.manual_seed(1)
    is_gpt = "GPT2" in kind
    modules = ["c_attn"] if is_gpt else ["q_lin", "v_lin", "lin2"]
    config = LoraConfig(r=3, lora_alpha=5, target_modules=modules, fan_in_fan_out=is_gpt, use_rslora=True)
    model = get_peft_model(opened(kind, source), config)
    for name, parameter in model.named_parameters():
        if ".lora_B." in name:
            torch.nn.init.normal_(parameter, std=0.2)
    model.save_pretrained(folder)


def compare(kind, source, model, adapter):
    torch.manual_seed(2)
    config = json.load(open(f"{adapter}/adapter_config.json"))
    if kind.endswith("ForImageClassification"):
        merged = opened(kind, model if os.path.exists(f"{model}/config.json") else f"{model}/transformers")
        side = merged.config.image_size
        labels = {"num_labels": merged.config.num_labels, "ignore_mismatched_sizes": True}
        given = torch.randn(4, 3, side, side)
        answer = lambda network: network(pixel_values=given).logits
    elif hasattr(transformers, kind):
        merged = opened(kind, model)
        labels = {} if "GPT2" in kind else {"num_labels": merged.config.num_labels}
        given = torch.randint(0, 250, (4, 16))
        answer = lambda network: network(input_ids=given).logits
    else:
        merged = opened(kind, f"{model}/timm")
        labels = {"num_classes": merged.num_classes, **json.load(open(f"{model}/timm/config.json")).get("model_args", {})}
        given = torch.randn(4, 3, 64, 64)
        answer = lambda network: network(given)
    plain = opened(kind, source, **labels)
    with torch.no_grad():
        before = answer(plain)
        adapted = PeftModel.from_pretrained(plain, adapter).eval()
        found, expected = answer(adapted), answer(merged)
    apart = (found - expected).abs().max().item()
    print(json.dumps({"apart": apart, "learned": (found - before).abs().max().item(), "rank": config["r"]}))


if __name__ == "__main__":
    {"write": write, "compare": compare}[sys.argv[1]](*sys.argv[2:])
