"""Judges drawn points and outlines with pycocotools: Thaw's golden numbers.

Usage: objects.py DRAWN.json, with what objects.test.ts draws. Prints mAP and mAP50 of each set, null where it has none to tell,
and the run lengths of each polygon as text.
"""

import contextlib
import io
import json
import sys

from pycocotools import mask
from pycocotools.coco import COCO
from pycocotools.cocoeval import COCOeval

with open(sys.argv[1]) as file:
    drawn = json.load(file)
size = drawn["size"]


def runs_of(polygon):
    return mask.merge(mask.frPyObjects([polygon], size["height"], size["width"]))


def precision(pictures, kind):
    def listed(part):
        every = [{**one, "image_id": i + 1} for i, picture in enumerate(pictures) for one in picture[part]]
        return [{**one, "id": i + 1, "segmentation": runs_of(one["polygon"])} for i, one in enumerate(every)]

    truths, found = listed("truths"), listed("found")
    if not truths or not found:
        return None
    coco = COCO()
    images = [{"id": i + 1, **size} for i in range(len(pictures))]
    for truth in truths:
        truth["num_keypoints"] = sum(sign > 0 for sign in truth["keypoints"][2::3]) if not truth["iscrowd"] else 0
    coco.dataset = {"info": {}, "images": images, "categories": [{"id": 0}, {"id": 1}], "annotations": truths}
    coco.createIndex()
    wanted = ["image_id", "category_id", "score", "keypoints" if kind == "keypoints" else "segmentation"]
    evaluation = COCOeval(coco, coco.loadRes([{key: one[key] for key in wanted} for one in found]), kind)
    evaluation.evaluate()
    evaluation.accumulate()
    evaluation.summarize()
    mean, at_half = evaluation.stats[:2]
    return None if mean < 0 else {"map": float(mean), "map50": float(at_half)}


with contextlib.redirect_stdout(io.StringIO()):
    figures = {kind: [precision(pictures, kind) for pictures in drawn["sets"]] for kind in ["keypoints", "segm"]}
print(json.dumps({**figures, "polygons": [runs_of(polygon)["counts"].decode() for polygon in drawn["polygons"]]}))
