"""Text classification with transformers' Trainer, once per seed, and with a bag of words: `python few_labels.py
OPTIONS.json`. The splits are JSONL files with text and label. Prints {transformers: [...], bagOfWords} as JSON
on the last line.
"""

import json
import os
import sys

import numpy as np
import torch
from last_blocks import train_last_blocks
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from transformers import AutoModelForSequenceClassification, AutoTokenizer, set_seed

options = json.load(open(sys.argv[1]))


def read(name):
    lines = [json.loads(line) for line in open(os.path.join(options["folder"], f"{name}.jsonl"))]
    return [line["text"] for line in lines], [line["label"] for line in lines]


def bag_of_words(train, validation, test):
    """Selects the best of a few common settings on the validation set."""
    made = [
        make_pipeline(TfidfVectorizer(ngram_range=ngrams, sublinear_tf=True), LogisticRegression(C=c, max_iter=2000))
        for ngrams in [(1, 1), (1, 2)]
        for c in [1, 10, 100]
    ]
    return max((one.fit(*train) for one in made), key=lambda one: one.score(*validation)).score(*test)


def rows_of(texts, labels, names, tokenizer):
    rows = tokenizer(texts, truncation=True, max_length=options["tokens"], padding="max_length")
    return [
        {"input_ids": ids, "attention_mask": mask, "labels": names.index(label)}
        for ids, mask, label in zip(rows["input_ids"], rows["attention_mask"], labels)
    ]


def trained(seed, train, test, names):
    set_seed(seed)
    off = {"dropout": 0.0, "attention_dropout": 0.0, "seq_classif_dropout": 0.0}
    model = AutoModelForSequenceClassification.from_pretrained(options["model"], num_labels=len(names), **off)
    trainer = train_last_blocks(model, model.base_model.transformer.layer, train, options, seed)
    answers = trainer.predict(test)
    return float((np.argmax(answers.predictions, 1) == answers.label_ids).mean())


torch.set_num_threads(1)
sets = {name: read(name) for name in ("train", "validation", "test")}
names = sorted(set(sets["train"][1]))
tokenizer = AutoTokenizer.from_pretrained(options["model"])
train, test = (rows_of(*sets[name], names, tokenizer) for name in ("train", "test"))
words = bag_of_words(sets["train"], sets["validation"], sets["test"])
accuracies = [trained(seed, train, test, names) for seed in options["seeds"]]
print(json.dumps({"transformers": accuracies, "bagOfWords": words}))
