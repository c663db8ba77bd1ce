"""Question answering with transformers, before and after training, once per seed: `python answers.py OPTIONS.json`.
The splits are JSONL files with question, context and answers. Prints {untrained, transformers: [...]} as
JSON on the last line.
"""

import json
import os
import re
import string
import sys

import torch
from transformers import AutoModelForQuestionAnswering, AutoTokenizer, set_seed

options = json.load(open(sys.argv[1]))
tokenizer = AutoTokenizer.from_pretrained(options["model"])


def read(name):
    return [json.loads(line) for line in open(os.path.join(options["folder"], f"{name}.jsonl"))]


def encoded(questions):
    """Adds the start and end token of each answer; both are 0 if there is no answer."""
    rows = tokenizer(
        [one["question"] for one in questions],
        [one["context"] for one in questions],
        max_length=options["tokens"],
        truncation="only_second",
        padding="max_length",
        return_offsets_mapping=True,
        return_tensors="pt",
    )
    positions = []
    for i, one in enumerate(questions):
        own = [(0, 0)]
        if one["answers"]["text"]:
            start = one["answers"]["answer_start"][0]
            end = start + len(one["answers"]["text"][0])
            inside = [
                token
                for token, ((first, last), part) in enumerate(zip(rows["offset_mapping"][i].tolist(), rows.sequence_ids(i)))
                if part == 1 and first < end and last > start
            ]
            own = [(inside[0], inside[-1])]
        positions += own
    return rows, torch.tensor(positions)


def normalised(text):
    words = "".join(letter for letter in text.lower() if letter not in string.punctuation)
    return re.sub(r"\b(a|an|the)\b", " ", words).split()


def answered(logits, rows, i, context):
    """Returns the highest-scoring span of the context, or an empty string if the first token scores higher."""
    starts, ends = (one[i].tolist() for one in logits)
    own = [token for token, part in enumerate(rows.sequence_ids(i)) if part == 1]
    score, first, last = max((starts[a] + ends[b], a, b) for a in own for b in own if b >= a)
    if starts[0] + ends[0] > score:
        return ""
    offsets = rows["offset_mapping"][i].tolist()
    return context[offsets[first][0] : offsets[last][1]]


def exact_match(model, questions):
    rows, _ = encoded(questions)
    model.eval()
    with torch.no_grad():
        parts = [
            model(input_ids=rows["input_ids"][at : at + 32], attention_mask=rows["attention_mask"][at : at + 32])
            for at in range(0, len(questions), 32)
        ]
    logits = (torch.cat([part.start_logits for part in parts]), torch.cat([part.end_logits for part in parts]))
    right = [
        normalised(answered(logits, rows, i, one["context"])) == normalised("".join(one["answers"]["text"]))
        for i, one in enumerate(questions)
    ]
    return sum(right) / len(right)


def opened():
    model = AutoModelForQuestionAnswering.from_pretrained(options["model"], dropout=0.0, attention_dropout=0.0, qa_dropout=0.0)
    model.base_model.requires_grad_(False)
    model.base_model.transformer.layer[-options["blocks"] :].requires_grad_(True)
    return model


def trained(seed, questions):
    set_seed(seed)
    model = opened()
    rows, positions = encoded(questions)
    learning = [one for one in model.parameters() if one.requires_grad]
    optimizer = torch.optim.AdamW(learning, lr=options["learningRate"], weight_decay=0.01)
    for _ in range(options["epochs"]):
        for batch in torch.randperm(len(questions)).split(options["batch"]):
            given = {name: rows[name][batch] for name in ("input_ids", "attention_mask")}
            loss = model(**given, start_positions=positions[batch, 0], end_positions=positions[batch, 1]).loss
            optimizer.zero_grad()
            loss.backward()
            optimizer.step()
    return model


torch.set_num_threads(1)
train, test = read("train"), read("test")
after = [exact_match(trained(seed, train), test) for seed in options["seeds"]]
print(json.dumps({"untrained": exact_match(opened(), test), "transformers": after}))
