"""Runs exported models in third-party runtimes, on samples that Thaw has decoded.

Arguments: onnxruntime, tensorflow or pytorch, then a JSON list of {"model": FOLDER, "rows": FILE, "shape": [...]}. Each file contains
the image or clip bytes of every sample, or int32 token IDs padded with -1. Prints a JSON list: for each model and sample,
the outputs by name, channels last.
"""

import json
import os
import sys

import numpy as np


def pixel_values(pixels, model):
    """Normalizes already resized images like a transformers image processor."""
    with open(os.path.join(model, "preprocessor_config.json")) as file:
        how = json.load(file)
    values = (pixels * how["rescale_factor"] - np.array(how["image_mean"])) / np.array(how["image_std"])
    return np.moveaxis(values, -1, -3).astype("float32")


def text_inputs(tokens):
    """Returns tokenizer-style inputs, without padding."""
    ids = tokens[tokens >= 0][None].astype("int64")
    return {"input_ids": ids, "attention_mask": np.ones_like(ids)}


def by_onnxruntime(model):
    import onnxruntime

    session = onnxruntime.InferenceSession(os.path.join(model, "model.onnx"))
    names = [output.name for output in session.get_outputs()]
    pictures = session.get_inputs()[0].name

    def ask(sample):
        inputs = text_inputs(sample) if sample.ndim == 1 else {pictures: pixel_values(sample[None], model)}
        outputs = dict(zip(names, session.run(None, inputs)))
        return {name: np.moveaxis(one, 1, -1) if one.ndim == 4 else one for name, one in outputs.items()}

    return ask


def by_tensorflow(model):
    import tensorflow as tf

    loaded = tf.saved_model.load(os.path.join(model, "saved_model"))
    serve = loaded.signatures["serving_default"]

    def ask(sample):
        inputs = text_inputs(sample) if sample.ndim == 1 else {"pixels": sample[None].astype("float32")}
        answers = serve(**{name: tf.constant(value) for name, value in inputs.items()})
        return {name: one.numpy() for name, one in answers.items()}

    return ask


def by_pytorch(model):
    """Runs the model with timm or transformers. Both return logits."""
    import torch

    folder = os.path.join(model, "timm")
    if os.path.exists(folder):
        import timm

        network = timm.create_model("local-dir:" + folder, pretrained=True).eval()
        how = timm.data.resolve_model_data_config(network)

        def logits(sample):
            values = (sample[None] / 255 - np.array(how["mean"])) / np.array(how["std"])
            return {"logits": network(torch.tensor(np.moveaxis(values, -1, 1).astype("float32")))}

    else:
        import transformers

        if os.path.exists(os.path.join(model, "transformers")):
            model = os.path.join(model, "transformers")
        with open(os.path.join(model, "config.json")) as file:
            kind = json.load(file)["architectures"][0]
        network = getattr(transformers, kind).from_pretrained(model).eval()

        def logits(sample):
            inputs = text_inputs(sample) if sample.ndim == 1 else {"pixel_values": pixel_values(sample[None], model)}
            return dict(network(**{name: torch.tensor(value) for name, value in inputs.items()}))

    def ask(sample):
        with torch.no_grad():
            answers = logits(sample)
        if "logits" in answers:
            answers["probabilities"] = answers["logits"].softmax(-1)
        return {name: one.numpy() for name, one in answers.items() if isinstance(one, torch.Tensor)}

    return ask


os.environ["TF_CPP_MIN_LOG_LEVEL"] = "3"
program, requests = sys.argv[1:]
answers = []
for request in json.loads(requests):
    ask = {"onnxruntime": by_onnxruntime, "tensorflow": by_tensorflow, "pytorch": by_pytorch}[program](request["model"])
    shape = request["shape"]
    rows = np.fromfile(request["rows"], dtype="int32" if len(shape) == 1 else "uint8").reshape(-1, *shape)
    answers.append([{name: one[0].tolist() for name, one in ask(row).items()} for row in rows])
print(json.dumps(answers))
