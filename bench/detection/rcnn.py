"""rcnn.py segm|keypoints DATA PREDICTIONS BACKBONE SECONDS: scores Thaw's test predictions and torchvision.

The R-CNN's backbone is frozen like Thaw's, and it uses fewer region proposals than the default, which gives it more
steps in its time.
"""

import contextlib
import json
import pathlib
import sys
import time

import numpy as np
import timm
import torch
from PIL import Image
from pycocotools import mask
from pycocotools.coco import COCO
from pycocotools.cocoeval import COCOeval
from torchvision.models import detection
from torchvision.models.detection.anchor_utils import AnchorGenerator
from torchvision.ops import FeaturePyramidNetwork, MultiScaleRoIAlign
from torchvision.transforms.functional import to_tensor

kind, data, answers, backbone_folder = sys.argv[1], pathlib.Path(sys.argv[2]), sys.argv[3], sys.argv[4]
seconds = float(sys.argv[5])
torch.manual_seed(7)
torch.set_num_threads(1)


def judged(found):
    evaluation = COCOeval(test, test.loadRes(found), kind)
    evaluation.evaluate()
    evaluation.accumulate()
    evaluation.summarize()
    return {"map": float(evaluation.stats[0]), "map50": float(evaluation.stats[1])}


def result(image, category, score, shape):
    """A prediction in COCO format. `shape` is an image-sized mask, or x and y of each keypoint."""
    common = {"image_id": image, "category_id": category, "score": score}
    if kind == "segm":
        return {**common, "segmentation": mask.encode(np.asfortranarray(shape, np.uint8))}
    return {**common, "keypoints": [float(number) for x, y in shape for number in (x, y, 1)]}


def objects_of_thaw():
    images = {image["file_name"]: image for image in test.imgs.values()}
    categories = {category["name"]: number for number, category in test.cats.items()}
    for line in map(json.loads, open(answers)):
        for one in line["objects"]:
            yield images[pathlib.Path(line["file"]).name], categories[one["class"]], one


def of_thaw(image, category, one):
    shape = mask.decode(one["segmentation"]) if kind == "segm" else [(at["x"], at["y"]) for at in one["points"]]
    return result(image["id"], category, one["score"], shape)


class Backbone(torch.nn.Module):
    out_channels = 256

    def __init__(self):
        super().__init__()
        whole = timm.create_model(f"local-dir:{backbone_folder}", pretrained=True)
        self.body = timm.models.FeatureListNet(whole, out_indices=(2, 3, 4))
        self.pyramid = FeaturePyramidNetwork(self.body.feature_info.channels(), self.out_channels)

    def forward(self, pictures):
        with torch.no_grad():
            features = self.body.eval()(pictures)
        return self.pyramid({str(level): one for level, one in enumerate(features)})


def new_model():
    pool = lambda size: MultiScaleRoIAlign(["0", "1", "2"], size, 2)
    options = {
        "num_classes": len(train.cats) + 1,
        "min_size": 336,
        "max_size": 448,
        "rpn_anchor_generator": AnchorGenerator(((48,), (96,), (192,)), ((0.5, 1.0, 2.0),) * 3),
        "rpn_post_nms_top_n_train": 300,
        "rpn_post_nms_top_n_test": 300,
        "box_roi_pool": pool(7),
        "box_batch_size_per_image": 32,
        "box_detections_per_img": 20,
    }
    if kind == "segm":
        return detection.MaskRCNN(Backbone(), mask_roi_pool=pool(14), **options)
    return detection.KeypointRCNN(Backbone(), keypoint_roi_pool=pool(14), **options)


def picture_of(coco, part, image):
    return to_tensor(Image.open(data / part / coco.imgs[image]["file_name"]).convert("RGB"))


def target_of(image):
    own = train.imgToAnns[image]
    boxes = torch.tensor([one["bbox"] for one in own], dtype=torch.float32)
    boxes[:, 2:] += boxes[:, :2]
    target = {"boxes": boxes, "labels": torch.tensor([one["category_id"] for one in own])}
    if kind == "segm":
        return {**target, "masks": torch.from_numpy(np.stack([train.annToMask(one) for one in own]))}
    return {**target, "keypoints": torch.tensor([one["keypoints"] for one in own], dtype=torch.float32).reshape(len(own), -1, 3)}


def answers_of(model):
    for image in test.imgs:
        with torch.no_grad():
            (found,) = model.eval()([picture_of(test, "test", image)])
        shapes = found["masks"][:, 0] > 0.5 if kind == "segm" else found["keypoints"][..., :2]
        for label, score, shape in zip(found["labels"].tolist(), found["scores"].tolist(), shapes.numpy()):
            yield result(image, label, score, shape)


def of_torchvision():
    """Trains with one image per step. Only the steps count toward its time."""
    model = new_model()
    optimizer = torch.optim.AdamW([one for name, one in model.named_parameters() if ".body." not in name], 2e-4)
    images, used, steps = [image for image in train.imgs if train.imgToAnns[image]], 0, 0
    for times in [1, 4]:
        while used < times * seconds:
            begun, image = time.process_time(), images[torch.randint(len(images), ()).item()]
            optimizer.zero_grad()
            sum(model.train()([picture_of(train, "train", image)], [target_of(image)]).values()).backward()
            optimizer.step()
            used, steps = used + time.process_time() - begun, steps + 1
        found = list(answers_of(model))
        yield f"torchvision after {used:.0f} s, {steps} steps", judged(found) if found else {"map": 0, "map50": 0}


with contextlib.redirect_stdout(sys.stderr):
    train, test = (COCO(str(data / part / "_annotations.coco.json")) for part in ["train", "test"])
    rows = {
        "Thaw": judged([of_thaw(*one) for one in objects_of_thaw()]),
        **dict(of_torchvision()),
    }
print(json.dumps(rows))
