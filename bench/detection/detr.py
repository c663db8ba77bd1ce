"""detr.py SCENES SECONDS: fine-tunes transformers' DETR for SECONDS of CPU time, and prints its test mAP50."""

import contextlib
import io
import json
import pathlib
import sys
import time

import torch
from PIL import Image
from pycocotools.coco import COCO
from pycocotools.cocoeval import COCOeval
from transformers import AutoImageProcessor, DetrForObjectDetection

scenes, seconds = pathlib.Path(sys.argv[1]), float(sys.argv[2])
name = "facebook/detr-resnet-50"
torch.manual_seed(7)
size = {"shortest_edge": 336, "longest_edge": 448}
processor = AutoImageProcessor.from_pretrained(name, size=size)


def read(part):
    with contextlib.redirect_stdout(io.StringIO()):
        return COCO(str(scenes / part / "_annotations.coco.json"))


train, test = read("train"), read("test")
labels = {category: i for i, category in enumerate(sorted(train.getCatIds()))}
model = DetrForObjectDetection.from_pretrained(name, num_labels=len(labels), ignore_mismatched_sizes=True)


def sample(coco, part, image):
    picture = Image.open(scenes / part / coco.loadImgs([image])[0]["file_name"]).convert("RGB")
    own = [{**one, "category_id": labels[one["category_id"]]} for one in coco.imgToAnns[image]]
    return picture, {"image_id": image, "annotations": own}


backbone = [p for key, p in model.named_parameters() if "backbone" in key]
others = [p for key, p in model.named_parameters() if "backbone" not in key]
optimizer = torch.optim.AdamW([{"params": backbone, "lr": 1e-5}, {"params": others, "lr": 1e-4}], weight_decay=1e-4)
begun, steps, images = time.process_time(), 0, train.getImgIds()
while time.process_time() - begun < seconds:
    order = torch.randperm(len(images)).tolist()
    for at in range(0, len(order), 4):
        pictures, annotations = zip(*(sample(train, "train", images[i]) for i in order[at : at + 4]))
        batch = processor(images=list(pictures), annotations=list(annotations), return_tensors="pt")
        loss = model(**batch).loss
        optimizer.zero_grad()
        loss.backward()
        torch.nn.utils.clip_grad_norm_(model.parameters(), 0.1)
        optimizer.step()
        steps += 1
        if time.process_time() - begun >= seconds:
            break

model.eval()
found, categories = [], {i: category for category, i in labels.items()}
with torch.no_grad():
    for image in test.getImgIds():
        picture, _ = sample(test, "test", image)
        answer = model(**processor(images=picture, return_tensors="pt"))
        sizes = torch.tensor([picture.size[::-1]])
        (boxes,) = processor.post_process_object_detection(answer, threshold=0.0, target_sizes=sizes)
        for score, label, (x0, y0, x1, y1) in zip(boxes["scores"].tolist(), boxes["labels"].tolist(), boxes["boxes"].tolist()):
            box = [x0, y0, x1 - x0, y1 - y0]
            found.append({"image_id": image, "category_id": categories[label], "bbox": box, "score": score})
with contextlib.redirect_stdout(io.StringIO()):
    evaluation = COCOeval(test, test.loadRes(found), "bbox")
    evaluation.evaluate()
    evaluation.accumulate()
    evaluation.summarize()
print(json.dumps({"map50": float(evaluation.stats[1]), "steps": steps}))
