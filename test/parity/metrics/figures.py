"""Judges drawn answers with the tools that others judge theirs with: Thaw's golden numbers.

Usage: figures.py DRAWN.json, with what figures.test.ts draws. Prints pycocotools' mAP and mAP50 of each set of boxes, null where
it has none to tell, and scikit-learn's macro average of the Jaccard index, and accuracy, of each set of masks.
"""

import contextlib
import io
import json
import sys

import numpy as np
from pycocotools.coco import COCO
from pycocotools.cocoeval import COCOeval
from sklearn.metrics import accuracy_score, jaccard_score

UNLABELLED = 255


def precision_of_boxes(drawn):
    truths = [(i + 1, truth) for i, picture in enumerate(drawn["pictures"]) for truth in picture["truths"]]
    found = [(i + 1, box) for i, picture in enumerate(drawn["pictures"]) for box in picture["found"]]
    if not truths or not found:
        return None
    coco = COCO()
    coco.dataset = {
        "info": {},
        "images": [{"id": i + 1} for i in range(len(drawn["pictures"]))],
        "categories": [{"id": label + 1} for label in range(drawn["classes"])],
        "annotations": [
            {
                "id": number + 1,
                "image_id": image,
                "category_id": truth["label"] + 1,
                "bbox": truth["box"],
                "area": truth["box"][2] * truth["box"][3],
                "iscrowd": int(truth["isCrowd"]),
            }
            for number, (image, truth) in enumerate(truths)
        ],
    }
    coco.createIndex()
    results = [
        {"image_id": image, "category_id": one["label"] + 1, "bbox": one["box"], "score": one["score"]} for image, one in found
    ]
    evaluation = COCOeval(coco, coco.loadRes(results), "bbox")
    evaluation.evaluate()
    evaluation.accumulate()
    evaluation.summarize()
    precision, precision_at_half = evaluation.stats[:2]
    return None if precision < 0 else {"map": float(precision), "map50": float(precision_at_half)}


def overlap_of_masks(drawn):
    truth = np.concatenate([picture["truth"] for picture in drawn["pictures"]])
    found = np.concatenate([picture["found"] for picture in drawn["pictures"]])
    known = truth != UNLABELLED
    return {
        "meanIou": float(jaccard_score(truth[known], found[known], average="macro", zero_division=0)),
        "pixelAccuracy": float(accuracy_score(truth[known], found[known])),
    }


with open(sys.argv[1]) as file:
    drawn = json.load(file)
with contextlib.redirect_stdout(io.StringIO()):
    figures = {
        "boxes": [precision_of_boxes(one) for one in drawn["boxes"]],
        "tied": [precision_of_boxes(one) for one in drawn["tied"]],
        "masks": [overlap_of_masks(one) for one in drawn["masks"]],
    }
print(json.dumps(figures))
