"""Exports models with random weights to ONNX, with two images and PyTorch's outputs for them.

    python3 onnx_export.py FOLDER 'timm:resnet18 traced fixed 64' ...

Each argument has LIBRARY:NAME, the exporter (traced or dynamo), the batch axis (fixed, or open for dynamic) and an
optional image size. FOLDER receives NAME.onnx, NAME.pictures (float32, channels last) and NAME.json.
"""

import contextlib
import copy
import io
import json
import logging
import sys
import time
import warnings
from pathlib import Path

import torch

warnings.simplefilter("ignore")
logging.disable(logging.WARNING)

CALMINGS_MAX = 10


class Logits(torch.nn.Module):
    """Wraps a transformers model so that it returns a plain tensor."""

    def __init__(self, model):
        super().__init__()
        self.model = model

    def forward(self, pixel_values):
        return self.model(pixel_values).logits


def built(library, name, size):
    """Returns the model and its image size."""
    if library == "timm":
        import timm

        own = timm.get_pretrained_cfg(name)
        wishes = {"img_size": size} if size and own.fixed_input_size else {}
        return timm.create_model(name, **wishes), size or own.input_size[1]
    if library == "torchvision":
        import torchvision

        return torchvision.models.get_model(name), size or 224
    import transformers

    config = getattr(transformers, f"{name}Config")(num_labels=10)
    return Logits(getattr(transformers, f"{name}ForImageClassification")(config)), size or 224


@torch.no_grad()
def randomise(model, given):
    """Leaves no tensor at a value that would hide a mistake, such as a scale of 0 or statistics of 0 and 1."""
    for name, tensor in model.named_parameters():
        is_even = bool((tensor == tensor.flatten()[0]).all())
        if tensor.squeeze().dim() > 1 and not name.endswith("weight"):
            tensor.add_(torch.randn_like(tensor) * 0.2)
        elif tensor.squeeze().dim() > 1:
            tensor.normal_(0, tensor[0].numel() ** -0.5)
        elif name.endswith(("bias", "beta", "token")):
            tensor.normal_(0, 0.1)
        elif is_even and tensor.flatten()[0].abs() < 0.2:
            tensor.uniform_(0.1, 0.4)
        elif is_even:
            tensor.mul_(torch.empty_like(tensor).uniform_(0.7, 1.3))
    norms = [one for one in model.modules() if isinstance(one, torch.nn.modules.batchnorm._BatchNorm)]
    model.eval()
    for norm in norms:
        norm.training, norm.momentum = True, 1.0
    if norms:
        model(pictures(4, given.shape[-1]))
    for norm in norms:
        variance = norm.running_var
        variance.add_(0.02 * variance.mean() + 1e-3).mul_(torch.empty_like(variance).uniform_(0.8, 1.2))
    # Some models cache tables when eval() is called.
    model.train().eval()
    # A deep model with statistics from four images can be chaotic. Larger variances stabilize it.
    for _ in range(CALMINGS_MAX if norms else 0):
        if rounding_error(model, given) < 1e-4:
            break
        for norm in norms:
            norm.running_var.mul_(1.1)


def rounding_error(model, given):
    """The error of PyTorch's logits against float64, relative to the largest logit."""
    exact = copy.deepcopy(model).double()(given.double())
    return (model(given) - exact).abs().max() / exact.abs().max()


def pictures(count, size):
    """Noise on coarse patches, so that the images still differ after pooling."""
    coarse = torch.nn.functional.interpolate(torch.randn(count, 3, 3, 3), size)
    return coarse + 0.5 * torch.randn(count, 3, size, size)


def export(folder, line):
    source, exporter, batch, *size = line.split()
    library, name = source.split(":")
    torch.manual_seed(1)
    model, size = built(library, name, int(size[0]) if size else None)
    given = pictures(2, size)
    randomise(model, given)
    with torch.no_grad():
        logits = model(given)
    wishes = {"dynamo": exporter == "dynamo", "input_names": ["pictures"], "output_names": ["scores"]}
    if batch == "open" and exporter == "dynamo":
        wishes["dynamic_shapes"] = ({0: torch.export.Dim("batch")},)
    elif batch == "open":
        wishes["dynamic_axes"] = {"pictures": {0: "batch"}, "scores": {0: "batch"}}
    stem = "-".join([name, *line.split()[1:]])
    with contextlib.redirect_stdout(io.StringIO()), torch.no_grad():
        torch.onnx.export(model, (given if batch == "open" else given[:1],), folder / f"{stem}.onnx", **wishes)
    given.permute(0, 2, 3, 1).contiguous().numpy().tofile(folder / f"{stem}.pictures")
    (folder / f"{stem}.json").write_text(json.dumps({"size": size, "logits": logits.flatten().tolist()}))


def main(folder, *lines):
    torch.set_num_threads(1)
    for line in lines:
        began = time.process_time()
        try:
            export(Path(folder), line)
            print(f"exported {line} in {time.process_time() - began:.0f} s", flush=True)
        except Exception as error:
            print(f"PyTorch cannot export {line}: {str(error).splitlines()[0][:200]}", flush=True)


main(*sys.argv[1:])
