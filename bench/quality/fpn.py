"""Semantic segmentation with a feature pyramid (FPN) on ResNet-18. All layers train for 10 epochs with a one-cycle
schedule and random flips."""
import json, pathlib, sys, time
import numpy as np, timm, torch
from PIL import Image
from torch import nn
from torch.nn.functional import cross_entropy, interpolate

EPOCHS, BATCH, WIDTH = 10, 2, 32
torch.set_num_threads(1), torch.manual_seed(0)
data = pathlib.Path(json.load(open(sys.argv[1]))['data'])
classes = len((data / 'classes.txt').read_text().split())
encoder = timm.create_model('resnet18.a1_in1k', pretrained=True, features_only=True, out_indices=(1, 2, 3, 4))
laterals = nn.ModuleList(nn.Conv2d(channels, WIDTH, 1) for channels in encoder.feature_info.channels())
head = nn.Sequential(nn.Conv2d(WIDTH, WIDTH, 3, padding=1), nn.BatchNorm2d(WIDTH), nn.ReLU(), nn.Conv2d(WIDTH, classes, 1))
model = nn.ModuleList([encoder, laterals, head])


def load(split):
    images, masks = (np.stack([Image.open(file) for file in sorted((data / split / part).iterdir())]) for part in ('images', 'masks'))
    images = (images[..., :3] / 255 - encoder.pretrained_cfg['mean']) / encoder.pretrained_cfg['std']
    return torch.tensor(images).float().permute(0, 3, 1, 2), torch.tensor(masks).long()


def logits(images):
    levels = [lateral(features) for lateral, features in zip(laterals, encoder(images))]
    merged = sum(interpolate(level, levels[0].shape[2:], mode='bilinear') for level in levels)
    return interpolate(head(merged), images.shape[2:], mode='bilinear')


images, masks = load('train')
optimizer = torch.optim.AdamW([dict(params=part.parameters()) for part in model], fused=True)
scheduler = torch.optim.lr_scheduler.OneCycleLR(optimizer, [1e-3, 1e-2, 1e-2], EPOCHS * -(-len(images) // BATCH))
for _ in range(EPOCHS):
    for batch in torch.randperm(len(images)).split(BATCH):
        axes = [-1] if torch.rand(1) < 0.5 else []
        cross_entropy(logits(images[batch].flip(axes)), masks[batch].flip(axes)).backward()
        optimizer.step(), scheduler.step(), optimizer.zero_grad()

model.eval()
images, masks = load('test')
with torch.no_grad():
    predicted = logits(images).argmax(1)
ious = [((predicted == c) & (masks == c)).sum() / ((predicted == c) | (masks == c)).sum() for c in range(classes)]
print(json.dumps(dict(meanIou=float(np.mean(ious)), cpuSeconds=round(time.process_time()))))
