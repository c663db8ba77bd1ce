"""The usual way to classify or embed videos: transformers and torchcodec, which seeks to the frames, on one thread.

Usage: video_inference.py OPTIONS.json predict FILE... | embed OUT.npy FILE... | serve
"""

import json
import os
import sys
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "video"))
from ffmpeg_libraries import with_ffmpeg

with_ffmpeg(sys.argv[1])

import numpy as np
import torch
import transformers
from safetensors import safe_open
from torchcodec.decoders import VideoDecoder
from torchvision.transforms.v2.functional import InterpolationMode, center_crop, resize


def read_json(*parts):
    with open(os.path.join(*parts)) as file:
        return json.load(file)


def open_backbone():
    """Returns a function from [segments, frames, 3, height, width] to features whose last axis is the channels."""
    if options["model"] == "xclip":
        model = transformers.XCLIPModel.from_pretrained(options["pretrained"]).vision_model
        return lambda clip: model(clip.flatten(0, 1)).pooler_output
    sizes = {"num_hidden_layers": options["blocks"], "pred_num_hidden_layers": 0, "crop_size": settings["height"]}
    encoder = transformers.VJEPA2Model.from_pretrained(options["pretrained"], **sizes).encoder
    return lambda clip: encoder(clip).last_hidden_state


def sample_times(seconds):
    """The times of the frames, as the model card states them."""
    frames, part = settings["frames"], seconds / settings["segments"]
    covered = min(part, frames / settings["framesPerSecond"]) if settings["sampling"] == "dense" else part
    starts = [segment * part + (part - covered) / 2 for segment in range(settings["segments"])]
    return [start + (k + 0.5) * covered / frames + 1e-4 for start in starts for k in range(frames)]


def embedding(video):
    decoder = VideoDecoder(video, num_ffmpeg_threads=1, seek_mode="approximate")
    frames = decoder.get_frames_played_at(sample_times(decoder.metadata.duration_seconds)).data
    side = settings["height"]
    size = [side, side] if settings["resize"] == "squash" else [side]
    frames = center_crop(resize(frames, size, InterpolationMode.BICUBIC, antialias=True), [side, side])
    clip = (frames * settings["scale"] - mean) / std
    return backbone(clip.unflatten(0, (settings["segments"], -1))).flatten(0, -2).mean(0)


def prediction(video):
    probabilities = (embedding(video) @ kernel + bias).softmax(0).tolist()
    return json.dumps({"probabilities": dict(zip(labels, probabilities))})


def timed(work, videos):
    """Returns the result for each video, and prints the seconds that all but the first took."""
    first = work(videos[0])
    start = time.perf_counter()
    others = [work(video) for video in videos[1:]]
    print(time.perf_counter() - start)
    return [first, *others]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = prediction(self.rfile.read(int(self.headers["content-length"]))).encode()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


torch.set_num_threads(1)
torch.set_grad_enabled(False)
transformers.logging.set_verbosity_error()
transformers.logging.disable_progress_bar()
options = read_json(sys.argv[1])
settings, labels = [read_json(options["trained"], name) for name in ("preprocessing.json", "labels.json")]
mean, std = [torch.tensor(settings[name])[:, None, None] for name in ("mean", "std")]
with safe_open(os.path.join(options["trained"], "model.safetensors"), "pt") as head:
    kernel, bias = [head.get_tensor(f"head/output/{name}") for name in ("kernel", "bias")]
backbone = open_backbone()

command, *arguments = sys.argv[2:]
if command == "predict":
    timed(lambda video: print(prediction(video)), arguments)
elif command == "embed":
    np.save(arguments[0], np.stack(timed(lambda video: embedding(video).numpy(), arguments[1:])))
else:
    server = HTTPServer(("127.0.0.1", 0), Handler)
    print(json.dumps({"url": f"http://127.0.0.1:{server.server_port}/"}), flush=True)
    server.serve_forever()
