"""Runs a text classifier in transformers or onnxruntime.

Arguments: transformers or onnxruntime, the model folder, a JSONL file of texts, and a token file that the
transformers run writes and the onnxruntime run reads. Prints a JSON list with each text's probabilities and token
count.
"""

import json
import os
import sys

import numpy as np


def by_transformers(model, texts, file):
    import torch
    from transformers import AutoModelForSequenceClassification, AutoTokenizer

    tokenizer = AutoTokenizer.from_pretrained(model)
    network = AutoModelForSequenceClassification.from_pretrained(model).eval()
    ids = [tokenizer(text, truncation=True)["input_ids"] for text in texts]
    with open(file, "w") as out:
        json.dump({"ids": ids, "names": [network.config.id2label[i] for i in range(network.config.num_labels)]}, out)
    with torch.no_grad():
        return [torch.softmax(network(input_ids=torch.tensor([one])).logits[0], -1).tolist() for one in ids]


def by_onnxruntime(model, texts, file):
    import onnxruntime

    session = onnxruntime.InferenceSession(os.path.join(model, "model.onnx"))
    names = [output.name for output in session.get_outputs()]
    with open(file) as read:
        ids = [np.array([one], "int64") for one in json.load(read)["ids"]]
    said = [session.run(None, {"input_ids": one, "attention_mask": np.ones_like(one)}) for one in ids]
    return [dict(zip(names, one))["probabilities"][0].tolist() for one in said]


program, model, texts, file = sys.argv[1:]
with open(texts) as lines:
    texts = [json.loads(line)["text"] for line in lines]
answers = {"transformers": by_transformers, "onnxruntime": by_onnxruntime}[program](model, texts, file)
with open(file) as read:
    known = json.load(read)
named = [dict(zip(known["names"], answer)) for answer in answers]
print(json.dumps([{"probabilities": one, "tokens": len(ids)} for one, ids in zip(named, known["ids"])]))
