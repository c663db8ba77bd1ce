"""Trains the heads of a frozen, COCO-pretrained DETR with transformers' own loss. Images have a short side of 320 pixels
and are also used flipped. The epoch with the best validation mAP is tested."""
import contextlib, json, pathlib, sys
from xml.etree import ElementTree
import torch
from PIL import Image, ImageOps
from pycocotools.coco import COCO
from pycocotools.cocoeval import COCOeval
from torchvision.ops import box_convert
from transformers import AutoImageProcessor, DetrConfig, DetrForObjectDetection

NAME, EPOCHS, BATCH = 'facebook/detr-resnet-50', 20, 16
torch.set_num_threads(1), torch.manual_seed(0)
data = pathlib.Path(json.load(open(sys.argv[1]))['data'])
objects = {file.with_suffix('.jpg'): ElementTree.parse(file).findall('object') for file in sorted(data.glob('*/*.xml'))}
names = sorted({item.findtext('name') for items in objects.values() for item in items})
config = DetrConfig.from_pretrained(NAME, use_pretrained_backbone=False, id2label=dict(enumerate(names)))
model = DetrForObjectDetection.from_pretrained(NAME, config=config, ignore_mismatched_sizes=True).eval()
processor = AutoImageProcessor.from_pretrained(NAME, size=dict(shortest_edge=320, longest_edge=1333))


@torch.no_grad()
def encode(split, flips=(False,)):
    """Returns the decoder's output, [images, queries, width], and each image's targets."""
    states, targets = [], []
    for file, flip in ((file, flip) for file in objects if file.parent.name == split for flip in flips):
        image = Image.open(file).convert('RGB')
        corners = [[float(item.findtext(f'bndbox/{axis}{end}')) for end in ('min', 'max') for axis in 'xy'] for item in objects[file]]
        boxes = box_convert(torch.tensor(corners) / torch.tensor(2 * image.size), 'xyxy', 'cxcywh')
        if flip:
            image, boxes[:, 0] = ImageOps.mirror(image), 1 - boxes[:, 0]
        states.append(model.model(**processor(image, return_tensors='pt')).last_hidden_state)
        targets.append(dict(boxes=boxes, class_labels=torch.tensor([names.index(item.findtext('name')) for item in objects[file]])))
    return torch.cat(states), targets


def as_coco(images):
    """Each image is (labels, boxes, scores). IoU does not depend on the image's size, so boxes stay normalized."""
    rows = [dict(image_id=index, category_id=int(label), bbox=box.tolist(), score=float(score), area=1, iscrowd=0)
            for index, (labels, boxes, scores) in enumerate(images)
            for label, box, score in zip(labels, box_convert(boxes, 'cxcywh', 'xywh'), scores)]
    coco = COCO()
    coco.dataset = dict(images=[dict(id=index) for index in range(len(images))], categories=[dict(id=index) for index in range(len(names))],
                        annotations=[dict(row, id=number) for number, row in enumerate(rows, 1)])
    coco.createIndex()
    return coco


@torch.no_grad()
def evaluate(states, targets):
    scores, labels = model.class_labels_classifier(states).softmax(-1)[..., :-1].max(-1)
    with contextlib.redirect_stdout(None):
        expected = as_coco([(target['class_labels'], target['boxes'], torch.ones(len(target['boxes']))) for target in targets])
        evaluation = COCOeval(expected, as_coco(list(zip(labels, model.bbox_predictor(states).sigmoid(), scores))), 'bbox')
        evaluation.evaluate(), evaluation.accumulate(), evaluation.summarize()
    return dict(map=evaluation.stats[0], map50=evaluation.stats[1])


(states, targets), valid, test = encode('train', (False, True)), encode('valid'), encode('test')
rates = {model.class_labels_classifier: 3e-3, model.bbox_predictor: 1e-4}
optimizer = torch.optim.AdamW([dict(params=head.parameters(), lr=rate) for head, rate in rates.items()])
best = -1
for _ in range(EPOCHS):
    for batch in torch.randperm(len(states)).split(BATCH):
        logits, boxes = model.class_labels_classifier(states[batch]), model.bbox_predictor(states[batch]).sigmoid()
        model.loss_function(logits, [targets[index] for index in batch], 'cpu', boxes, config)[0].backward()
        optimizer.step(), optimizer.zero_grad()
    if (score := evaluate(*valid)['map']) > best:
        best, result = score, evaluate(*test)
print(json.dumps(result))
