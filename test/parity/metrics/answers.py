"""Judges drawn answers as transformers' squad_metrics does, which is the script of SQuAD 2.0: Thaw's golden numbers.

Usage: answers.py DRAWN.json, with what answers.test.ts draws. Prints exact match and F1 of each.
"""

import json
import sys

from transformers.data.metrics.squad_metrics import compute_exact, compute_f1, normalize_answer


def judged(answer, right):
    known = [one for one in right if normalize_answer(one)] or [""]
    return [max(compute_exact(one, answer) for one in known), max(compute_f1(one, answer) for one in known)]


with open(sys.argv[1]) as file:
    print(json.dumps([judged(one["answer"], one["right"]) for one in json.load(file)]))
