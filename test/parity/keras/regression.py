"""Trains a regression head in Keras on the same data as Thaw, and runs Thaw's exported model.

Usage: regression.py FOLDER. It contains request.json ({steps, learningRate, unit, scale, mean, std}), start.keras,
batch.safetensors (pixels as 0..255, labels) and out/model/model.keras. Prints {losses, answers}: each step's loss
before its update, in standard deviations of the labels, and the predictions of Thaw's model.
"""

import json
import os
import sys

os.environ["TF_CPP_MIN_LOG_LEVEL"] = "3"
os.environ["CUDA_VISIBLE_DEVICES"] = ""

import keras
import numpy as np
from safetensors.numpy import load_file


def main(folder):
    options = json.load(open(os.path.join(folder, "request.json")))
    batch = load_file(os.path.join(folder, "batch.safetensors"))
    pixels = (batch["pixels"] * options["scale"] - options["mean"]) / options["std"]
    pixels = pixels.astype("float32")
    model = keras.saving.load_model(os.path.join(folder, "start.keras"))
    for layer in model.layers:
        layer.trainable = layer.name.startswith("head_")
    unit = options["unit"]
    model.compile(
        keras.optimizers.Adam(options["learningRate"]),
        lambda truth, answer: keras.ops.mean(keras.ops.square((answer - truth) / unit), axis=-1),
    )
    labels = batch["labels"][:, None]
    losses = [float(model.train_on_batch(pixels, labels)) for _ in range(options["steps"])]
    finished = keras.saving.load_model(os.path.join(folder, "out", "model", "model.keras"))
    answers = np.array(finished(pixels))[:, 0]
    print(json.dumps({"losses": losses, "answers": answers.tolist()}))


if __name__ == "__main__":
    main(sys.argv[1])
