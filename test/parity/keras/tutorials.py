"""Saves small models as the Keras tutorials do, with Keras' predictions for some images.

Usage: tutorials.py FOLDER. Writes NAME.keras and answers.json: {pixels, shape, answers: {NAME: [[...], ...]}}.
"""

import json
import os
import sys

os.environ["TF_CPP_MIN_LOG_LEVEL"] = "3"
os.environ["CUDA_VISIBLE_DEVICES"] = ""

import keras
import numpy as np
from keras import layers

SIZE, PICTURES, CLASSES = 24, 4, 3
PREPARED_FOR = ("mobilenet_v2", "resnet50", "vgg16", "densenet", "efficientnet", "xception")


def augmentation():
    return keras.Sequential([layers.RandomFlip("horizontal"), layers.RandomRotation(0.1), layers.RandomZoom(0.1)])


def backbone():
    """A stem like those of keras.applications, some of which pad before the first convolution."""
    inputs = keras.Input((SIZE, SIZE, 3))
    x = layers.ZeroPadding2D(1)(inputs)
    x = layers.Conv2D(8, 3, strides=2, activation="tanh", name="stem")(x)
    return keras.Model(inputs, layers.Conv2D(8, 3, activation="relu")(x), name="backbone")


def transferred(prepare):
    """The tutorial on transfer learning."""
    inputs = keras.Input((SIZE, SIZE, 3))
    x = backbone()(prepare(augmentation()(inputs)), training=False)
    x = layers.Dropout(0.2)(layers.GlobalAveragePooling2D()(x))
    return keras.Model(inputs, layers.Dense(CLASSES)(x))


def from_scratch():
    """The tutorial on classifying images."""
    varied = [layers.RandomFlip("horizontal"), layers.RandomRotation(0.1), layers.RandomZoom(0.1)]
    first = [keras.Sequential(varied), layers.Rescaling(1.0 / 255)]
    convolutions = [layers.Conv2D(8, 3, padding="same", activation="relu"), layers.MaxPooling2D()]
    last = [layers.Dropout(0.2), layers.Flatten(), layers.Dense(CLASSES)]
    model = keras.Sequential([keras.Input((SIZE, SIZE, 3)), *first, *convolutions, *last])
    return model


def computed():
    """Constants on both sides of operators, and channels reversed by a slice."""
    inputs = keras.Input((SIZE, SIZE, 3))
    x = 2.0 - inputs[..., ::-1] / np.array([100, 200, 50], "float32")
    x = layers.Conv2D(8, 3)(x * 0.5 + 1.0)
    x = keras.ops.relu(x) + keras.ops.sigmoid(-x)
    return keras.Model(inputs, layers.Dense(CLASSES)(layers.GlobalMaxPooling2D()(x)))


def main(folder):
    keras.utils.set_random_seed(7)
    rng = np.random.default_rng(7)
    colours = rng.uniform(0, 255, (PICTURES, 1, 1, 3))
    pixels = np.clip(colours + rng.normal(0, 30, (PICTURES, SIZE, SIZE, 3)), 0, 255).astype("float32")
    models = {name: transferred(getattr(keras.applications, name).preprocess_input) for name in PREPARED_FOR}
    models |= {"from-scratch": from_scratch(), "computed": computed()}
    answers = {}
    for name, model in models.items():
        model.save(os.path.join(folder, f"{name}.keras"))
        answers[name] = np.asarray(model(pixels, training=False)).tolist()
    said = {"pixels": pixels.ravel().tolist(), "shape": pixels.shape, "answers": answers}
    json.dump(said, open(os.path.join(folder, "answers.json"), "w"))


main(*sys.argv[1:])
