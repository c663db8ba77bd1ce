"""Counts one Keras train step of ResNet-50 under the null driver: batch 16, Adam, deterministic ops, no XLA.

Usage: gpu_step.py; prints {counters, version} as JSON on the last line.
"""

import ctypes
import json
import os

os.environ["KERAS_BACKEND"] = "tensorflow"
os.environ["TF_FORCE_GPU_ALLOW_GROWTH"] = "true"

import keras
import numpy as np
import tensorflow as tf

BATCH = 16
WARMUP_STEPS = 2


def main():
    if not tf.config.list_physical_devices("GPU"):
        raise SystemExit("TensorFlow does not see the null driver's device")
    take_counters = ctypes.CDLL("libcuda.so.1").nullGpuTake
    take_counters.restype = ctypes.c_char_p
    keras.utils.set_random_seed(7)
    tf.config.experimental.enable_op_determinism()
    model = keras.applications.ResNet50(weights=None, classes=3)
    model.compile(keras.optimizers.Adam(), "categorical_crossentropy", jit_compile=False)
    images, labels = np.ones((BATCH, 224, 224, 3), "float32"), np.eye(BATCH, 3, dtype="float32")
    for _ in range(WARMUP_STEPS + 1):
        model.train_on_batch(images, labels)
        counters = json.loads(take_counters())
    print(json.dumps({"counters": counters, "version": keras.__version__}))


if __name__ == "__main__":
    main()
