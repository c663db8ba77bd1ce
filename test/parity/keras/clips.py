"""Trains the head of a Thaw export in Keras, and prints the loss of every step before its update.

Usage: clips.py FOLDER, with start.keras, clips.bin (float32 model inputs) and request.json: {steps, labels}. The
frozen prefix is computed once, because its outputs never change.
"""

import json
import os
import pathlib
import sys

os.environ["TF_CPP_MIN_LOG_LEVEL"] = "3"
os.environ["CUDA_VISIBLE_DEVICES"] = ""

import keras
import numpy as np

folder = pathlib.Path(sys.argv[1])
request = json.loads((folder / "request.json").read_text())
network = keras.saving.load_model(folder / "start.keras", compile=False)
clips = np.fromfile(folder / "clips.bin", dtype=np.float32).reshape(-1, *network.input_shape[1:])

pooling = next(layer for layer in network.layers if isinstance(layer, keras.layers.GlobalAveragePooling3D))
features = keras.Model(network.input, pooling.output).predict(clips, batch_size=4, verbose=0)

dense = [layer for layer in network.layers if isinstance(layer, keras.layers.Dense)]
head = keras.Sequential([keras.Input(features.shape[1:]), *dense])
head.compile(keras.optimizers.Adam(1e-3), "categorical_crossentropy")
labels = keras.utils.to_categorical(request["labels"])
print(json.dumps([float(head.train_on_batch(features, labels, return_dict=True)["loss"]) for _ in range(request["steps"])]))
