"""Judges drawn answers with several labels for a sample by scikit-learn: Thaw's golden numbers.

Usage: tags.py DRAWN.json, with what tags.test.ts draws. Prints for each set the mean average precision over the labels that occur,
micro and macro F1 at the given thresholds, macro without labels that neither occur nor are told, and the best F1 of each label.
"""

import json
import sys

import numpy as np
from sklearn.metrics import average_precision_score, f1_score, precision_recall_curve


def best_f1(truth, scores):
    precision, recall, _ = precision_recall_curve(truth, scores)
    return float(np.max(2 * precision * recall / np.maximum(precision + recall, 1e-300)))


def known(value):
    return 0.0 if np.isnan(value) else float(value)


def judged(drawn):
    thresholds = np.array(drawn["thresholds"])
    scores = np.array([sample["probabilities"] for sample in drawn["samples"]])
    truth = np.zeros(scores.shape, int)
    for row, sample in enumerate(drawn["samples"]):
        truth[row, sample["tags"]] = 1
    occurring = truth.any(axis=0)
    told = (scores >= thresholds).astype(int)
    each = [f1_score(truth[:, label], told[:, label], zero_division=np.nan) for label in range(len(thresholds))]
    precision = average_precision_score(truth[:, occurring], scores[:, occurring], average="macro") if occurring.any() else 0
    return {
        "averagePrecision": float(precision),
        "microF1": known(f1_score(truth, told, average="micro", zero_division=np.nan)),
        "macroF1": known(np.mean([one for one in each if not np.isnan(one)] or [0])),
        "bestF1": [best_f1(truth[:, label], scores[:, label]) if occurring[label] else None for label in range(len(thresholds))],
    }


with open(sys.argv[1]) as file:
    print(json.dumps([judged(one) for one in json.load(file)]))
