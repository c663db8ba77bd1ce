"""Runs transformers on three synthetic clips: `clip_outputs.py MODEL FOLDER`. It writes clips.json and, for each
clip, the preprocessed pixels (float32, [frames, height, width, 3]) and the encoder's last hidden state (float64).
clips.ts compares Thaw with them.

The model config is set to each clip's size, because transformers derives patch positions from the config.
"""

import json
import sys
import time
from pathlib import Path

import numpy as np
import torch
import transformers

name, folder = sys.argv[1], Path(sys.argv[2])
folder.mkdir(parents=True, exist_ok=True)
sizes = [[8, 112], [16, 128], [4, 256]]


def clip(frames, side, seed):
    """Moving waves, with a different direction per color channel, plus noise."""
    draw = np.random.default_rng(seed)
    time, row, column = np.meshgrid(np.arange(frames), np.arange(side), np.arange(side), indexing="ij")
    waves = [np.sin(draw.uniform(0.05, 0.3) * row + draw.uniform(0.05, 0.3) * column + draw.uniform(-1, 1) * time) for _ in range(3)]
    return (1.5 * np.stack(waves, axis=-1) + 0.3 * draw.standard_normal((frames, side, side, 3))).astype(np.float32)


listed = []
for index, (frames, side) in enumerate(sizes):
    kind = {"skip_predictor": True} if "vjepa2" in name else {}
    model = transformers.AutoModel.from_pretrained(name, crop_size=side, image_size=side, frames_per_clip=frames).eval().double()
    pixels = clip(frames, side, index)
    given = torch.from_numpy(pixels).permute(0, 3, 1, 2)[None].double()
    begun = time.process_time()
    with torch.no_grad():
        state = model(given, **kind).last_hidden_state[0].numpy()
    pixels.tofile(folder / f"{index}.pixels")
    state.tofile(folder / f"{index}.state")
    listed.append({"frames": frames, "side": side, "shape": list(state.shape)})
    print(f"{frames} x {side} x {side}: {list(state.shape)}, {time.process_time() - begun:.1f} s CPU", flush=True)
(folder / "clips.json").write_text(json.dumps(listed))
