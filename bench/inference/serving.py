"""The usual way to serve an ONNX file: FastAPI, Pillow and onnxruntime. Usage: serving.py OPTIONS.json"""

import asyncio
import io
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor

import numpy as np
import onnxruntime
import uvicorn
from fastapi import FastAPI, Request
from PIL import Image


def pixels(body, settings):
    """Preprocesses an image as timm does: resize the shorter side, then center-crop."""
    side = round(settings["height"] / settings["cropFraction"])
    image = Image.open(io.BytesIO(body)).convert("RGB")
    scale = side / min(image.size)
    image = image.resize([round(scale * length) for length in image.size], Image.BICUBIC)
    left, top = [(length - settings["height"]) // 2 for length in image.size]
    image = image.crop((left, top, left + settings["width"], top + settings["height"]))
    rows = np.asarray(image, np.float32) * np.float32(settings["scale"])
    return ((rows - np.float32(settings["mean"])) / np.float32(settings["std"])).transpose(2, 0, 1)[None]


def make_app():
    with open(os.environ["SERVING_OPTIONS"]) as file:
        options = json.load(file)
    session_options = onnxruntime.SessionOptions()
    session_options.intra_op_num_threads = options["threads"]
    session = onnxruntime.InferenceSession(options["model"], session_options, providers=["CPUExecutionProvider"])
    labels = options["labels"]
    pool = ThreadPoolExecutor(options["requestsAtOnce"])
    app = FastAPI()

    def answer(body):
        inputs = {"pixel_values": pixels(body, options["preprocessing"])}
        [probabilities] = session.run(["probabilities"], inputs)[0].tolist()
        probability, label = max(zip(probabilities, labels))
        return {"label": label, "probability": probability, "probabilities": dict(zip(labels, probabilities))}

    @app.post("/predict")
    async def predict(request: Request):
        return await asyncio.get_running_loop().run_in_executor(pool, answer, await request.body())

    return app


if __name__ == "__main__":
    os.environ["SERVING_OPTIONS"] = sys.argv[1]
    with open(sys.argv[1]) as file:
        options = json.load(file)
    quiet = {"log_level": "error", "access_log": False}
    uvicorn.run("serving:make_app", factory=True, port=options["port"], workers=options["workers"], **quiet)
