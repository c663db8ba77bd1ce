"""Text pair classification with transformers' Trainer, once per seed: `python pairs.py OPTIONS.json`. The splits are
JSONL files with text, text_pair and label. Prints the accuracies as JSON on the last line.
"""

import json
import os
import sys

import numpy as np
import torch
from last_blocks import train_last_blocks
from transformers import AutoModelForSequenceClassification, AutoTokenizer, set_seed

options = json.load(open(sys.argv[1]))


def read(name):
    return [json.loads(line) for line in open(os.path.join(options["folder"], f"{name}.jsonl"))]


def rows_of(pairs, names, tokenizer):
    texts = ([one[column] for one in pairs] for column in ("text", "text_pair"))
    rows = tokenizer(*texts, truncation=True, max_length=options["tokens"], padding="max_length")
    return [{**{name: rows[name][i] for name in rows}, "labels": names.index(one["label"])} for i, one in enumerate(pairs)]


def trained(seed, train, test, names):
    set_seed(seed)
    off = {"hidden_dropout_prob": 0.0, "attention_probs_dropout_prob": 0.0}
    # The classifier of the source has one output, and is left out.
    kept = {"num_labels": len(names), "ignore_mismatched_sizes": True}
    model = AutoModelForSequenceClassification.from_pretrained(options["model"], **kept, **off)
    answers = train_last_blocks(model, model.base_model.encoder.layer, train, options, seed).predict(test)
    return float((np.argmax(answers.predictions, 1) == answers.label_ids).mean())


torch.set_num_threads(1)
sets = {name: read(name) for name in ("train", "test")}
names = sorted({one["label"] for one in sets["train"]})
tokenizer = AutoTokenizer.from_pretrained(options["model"])
train, test = (rows_of(sets[name], names, tokenizer) for name in ("train", "test"))
print(json.dumps({"transformers": [trained(seed, train, test, names) for seed in options["seeds"]]}))
