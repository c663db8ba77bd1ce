"""Prints the outputs of a DETR model in transformers, and its losses while all layers train with SGD.

Usage: detr_model.py FOLDER CASE_JSON. test/parity/torch/detr.check.ts runs it.
"""

import json
import sys

import torch
from synthetic_weights import pictures
from transformers import DetrForObjectDetection

case = json.loads(sys.argv[2])
torch.set_num_threads(1)
model, loading = DetrForObjectDetection.from_pretrained(sys.argv[1], output_loading_info=True)
assert not loading["missing_keys"], loading
model.eval().requires_grad_()
images = pictures(case["height"], case["width"]).float()
objects = [torch.tensor(rows) for rows in case["objects"]]
labels = [{"class_labels": rows[:, 0].long(), "boxes": rows[:, 1:]} for rows in objects]
optimizer = torch.optim.SGD(model.parameters(), case["learningRate"])
losses = []
for step in range(case["steps"]):
    result = model(images, labels=labels)
    if step == 0:
        outputs = torch.cat([result.logits, result.pred_boxes], -1).flatten().tolist()
    losses.append(round(result.loss.item(), 6))
    optimizer.zero_grad()
    result.loss.backward()
    optimizer.step()
print(json.dumps({"outputs": [round(value, 6) for value in outputs], "losses": losses}))
