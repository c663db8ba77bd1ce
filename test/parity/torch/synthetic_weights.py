"""Synthetic weights and images, identical to those of synthetic-weights.ts, so that only outputs need to be stored."""

import zlib

import numpy as np
import torch

PICTURES = 2
SAMPLES = 24
STEP = 7919


def uniform(name, count):
    """Values in 0..1, keyed by name and index: MurmurHash3's finalizer over a counter."""
    x = (np.arange(count, dtype=np.uint64) * 2654435761 + zlib.crc32(name.encode())).astype(np.uint32)
    for shift, factor in ((16, 0x85EBCA6B), (13, 0xC2B2AE35)):
        x ^= x >> np.uint32(shift)
        x = (x.astype(np.uint64) * factor).astype(np.uint32)
    x ^= x >> np.uint32(16)
    return x.astype(np.float64) / 2**32


def value(name, shape):
    low, high = -0.3, 0.3
    if len(shape) == 4:
        high = np.sqrt(6 / np.prod(shape[1:]))
        low = -high
    elif name.endswith(("running_var", "weight")):
        low, high = 0.5, 1.5
    values = low + (high - low) * uniform(name, int(np.prod(shape)))
    return torch.from_numpy(values.astype(np.float32).reshape(shape))


def fill(model):
    """Gives the model its weights. Returns them by name."""
    state = {
        name: value(name, tensor.shape) if tensor.is_floating_point() else tensor
        for name, tensor in model.state_dict().items()
    }
    model.load_state_dict(state)
    model.eval().double()
    return state


def shapes(state):
    return {name: [str(tensor.dtype).replace("torch.", ""), *tensor.shape] for name, tensor in state.items()}


def pictures(height, width):
    shape = (PICTURES, 3, height, width)
    values = 4 * uniform("pictures", int(np.prod(shape))) - 2
    return torch.from_numpy(values.astype(np.float32).reshape(shape)).double()


def sampled(output):
    flat = output.flatten()
    places = [(place * STEP) % len(flat) for place in range(SAMPLES)]
    return {"deviation": float(flat.std()), "values": [float(flat[place]) for place in places]}
