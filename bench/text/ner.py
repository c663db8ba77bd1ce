"""NER with transformers, trained once per seed: `python ner.py OPTIONS.json`. The splits are JSONL files with
tokens (words) and tags. Prints each seed's entity-level F1 as JSON on the last line.
"""

import json
import os
import sys

import torch
from last_blocks import train_last_blocks
from transformers import (
    AutoModelForTokenClassification,
    AutoTokenizer,
    DataCollatorForTokenClassification,
    set_seed,
)

options = json.load(open(sys.argv[1]))
tokenizer = AutoTokenizer.from_pretrained(options["model"])


def read(name):
    return [json.loads(line) for line in open(os.path.join(options["folder"], f"{name}.jsonl"))]


def rows_of(texts, tags):
    """The first token of a word has its class, as in transformers' own example."""
    encoded = tokenizer([text["tokens"] for text in texts], is_split_into_words=True, truncation=True, max_length=options["tokens"])
    rows = []
    for i, text in enumerate(texts):
        words = encoded.word_ids(i)
        labels = [
            tags.index(text["tags"][word]) if word is not None and word != before else -100
            for word, before in zip(words, [None, *words])
        ]
        rows.append({"input_ids": encoded["input_ids"][i], "attention_mask": encoded["attention_mask"][i], "labels": labels})
    return rows


def entities_in(tags):
    """Entities as (type, start word, exclusive end word), decoded as conlleval does."""
    found, start, kind = set(), 0, None
    for position, tag in enumerate([*tags, "O"]):
        if kind is not None and tag != f"I-{kind}":
            found.add((kind, start, position))
            kind = None
        if kind is None and tag != "O":
            start, kind = position, tag[2:]
    return found


def viterbi(logits, tags):
    """The most probable sequence in which every I- tag continues an entity of its type, which is how Thaw decodes."""
    best = {"O": (0.0, [])}
    for word in logits:
        before, best = best, {}
        for tag, logit in zip(tags, word):
            allowed = [one for last, one in before.items() if not tag.startswith("I-") or last[2:] == tag[2:]]
            if allowed:
                score, sequence = max(allowed)
                best[tag] = (score + float(logit), [*sequence, tag])
    return max(best.values())[1]


def f1(answers, rows, tags):
    labelled = found = right = 0
    for answer, row in zip(answers, rows):
        positions = [position for position, label in enumerate(row["labels"]) if label != -100]
        truth = entities_in([tags[row["labels"][position]] for position in positions])
        named = entities_in(viterbi(answer[positions], tags))
        labelled, found, right = labelled + len(truth), found + len(named), right + len(truth & named)
    return 2 * right / (labelled + found)


def trained(seed, train, test, tags):
    set_seed(seed)
    off = {"hidden_dropout_prob": 0.0, "attention_probs_dropout_prob": 0.0}
    model = AutoModelForTokenClassification.from_pretrained(options["model"], num_labels=len(tags), **off)
    collator = DataCollatorForTokenClassification(tokenizer)
    trainer = train_last_blocks(model, model.base_model.encoder.layer, train, options, seed, collator)
    return f1(trainer.predict(test).predictions, test, tags)


torch.set_num_threads(1)
sets = {name: read(name) for name in ("train", "test")}
tags = ["O", *sorted({tag for text in sets["train"] for tag in text["tags"]} - {"O"})]
train, test = (rows_of(sets[name], tags) for name in ("train", "test"))
print(json.dumps({"transformers": [trained(seed, train, test, tags) for seed in options["seeds"]]}))
