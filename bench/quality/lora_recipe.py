"""The default recipe for small video datasets in PyTorch, on the first blocks of V-JEPA 2: a linear probe, then LoRA.
Two of every five groups of the training and validation clips are held out and scored. The test set is never read."""
import json, math, pathlib, re, sys
import av, numpy as np, torch
from PIL import Image
from torch import nn
from torch.nn import functional as F
from transformers import AutoModel
from video_probe import MEAN, STD

options = json.load(open(sys.argv[1]))
FRAMES, BLOCKS, BATCH, SIZE = 8, 2, 16, options['size']


def decode(clip):
    """Returns all frames of a video or a folder of images as bytes, squashed to twice the input size."""
    if clip.is_dir():
        images = [Image.open(file).convert('RGB') for file in sorted(clip.iterdir())]
    else:
        with av.open(str(clip), metadata_errors='ignore') as container:
            images = [frame.to_image() for frame in container.decode(video=0)]
    return np.stack([image.resize((2 * SIZE, 2 * SIZE)) for image in images])


def read_dataset():
    clips = [clip for split in ('train', 'valid') for clip in sorted(pathlib.Path(options['data'], split).glob('*/*'))]
    cache = pathlib.Path(options['frames'])
    if not cache.exists():
        torch.save([torch.tensor(decode(clip)).permute(0, 3, 1, 2) for clip in clips], cache)
    groups = np.unique([re.search(options['group'], clip.name)[0] for clip in clips], return_inverse=True)[1]
    labels = np.unique([clip.parent.name for clip in clips], return_inverse=True)[1]
    is_held_out = torch.tensor(np.isin(groups % 5, (1, 3)))
    return torch.load(cache), torch.tensor(labels), (~is_held_out).nonzero()[:, 0], is_held_out.nonzero()[:, 0]


def view(video, augment):
    """Returns [frames, 3, height, width]. It draws the same random numbers for every variant."""
    phase, area, aspect, top, left, flip = np.random.random(6) if augment else (0.5, 1, 0.5, 0, 0, 1)
    area, aspect = 1 - (1 - area) * (1 - options['areaMin']), 1.18 ** (2 * aspect - 1)
    side = video.shape[-1]
    height, width = (min(side, round(side * math.sqrt(area * factor))) for factor in (1 / aspect, aspect))
    top, left = round(top * (side - height)), round(left * (side - width))
    chosen = [int((k + phase) * len(video) / FRAMES) for k in range(FRAMES)]
    clip = F.interpolate(video[chosen, :, top:top + height, left:left + width] / 255, SIZE, mode='bilinear', antialias=True)
    return ((clip.flip(-1) if options['flips'] and flip < 0.5 else clip) - MEAN) / STD


def add_lora(layer):
    """Alpha is twice the rank, as in Thaw."""
    rank = options['rank']
    if isinstance(layer, nn.Conv3d):
        down = nn.Conv3d(layer.in_channels, rank, layer.kernel_size, layer.stride, bias=False)
        up = nn.Conv3d(rank, layer.out_channels, 1, bias=False)
    else:
        down, up = nn.Linear(layer.in_features, rank, bias=False), nn.Linear(rank, layer.out_features, bias=False)
    nn.init.zeros_(up.weight)
    layer.register_forward_hook(lambda _, inputs, output: output + 2 * up(down(*inputs)))
    return nn.Sequential(down, up)


def features(rows, augment=False):
    tokens = encoder(torch.stack([view(videos[row], augment) for row in rows])).last_hidden_state
    cells = tokens.unflatten(1, (FRAMES // 2, -1))
    return cells.diff(dim=1).flatten(1) if options['pooling'] == 'motion' else cells.mean((1, 2))


@torch.no_grad()
def plain_features(rows):
    return torch.cat([features(batch) for batch in rows.split(64)])


def fit(features_of, groups, epochs, factor, weight_decay=0):
    """`features_of` takes positions in the training set. `factor` scales the learning rates by the progress in epochs."""
    optimizer = torch.optim.AdamW(groups, weight_decay=weight_decay, fused=True)
    scheduler = torch.optim.lr_scheduler.LambdaLR(optimizer, lambda step: factor((step + 1) / epoch_steps))
    for batch in (batch for _ in range(epochs) for batch in torch.tensor(np.random.permutation(len(train))).split(BATCH)):
        optimizer.zero_grad()
        F.cross_entropy(logits(features_of(batch)), labels[train[batch]], label_smoothing=0.1).backward()
        nn.utils.clip_grad_norm_([one for group in optimizer.param_groups for one in group['params']], 1)
        optimizer.step()
        scheduler.step()


def logits(pooled):
    return head((pooled - mean) / deviation)


@torch.no_grad()
def scores():
    output, wanted = logits(plain_features(held_out)), labels[held_out]
    return dict(accuracy=(output.argmax(1) == wanted).double().mean().item(), loss=F.cross_entropy(output, wanted).item())


torch.set_num_threads(1)
torch.manual_seed(1)
np.random.seed(1)
videos, labels, train, held_out = read_dataset()
epoch_steps, epochs = math.ceil(len(train) / BATCH), options['epochs']
encoder = AutoModel.from_pretrained('facebook/vjepa2-vitl-fpc64-256', num_hidden_layers=BLOCKS).encoder.eval().requires_grad_(False)
for block in encoder.layer:
    block.attention.grid_size = SIZE // 16

frozen = plain_features(train)
mean, deviation = frozen.mean(0), frozen.std(0)
head = nn.Linear(frozen.shape[1], len(labels.unique()))
nn.init.zeros_(head.weight)
probe_rate = 1.6 / (frozen.shape[1] * math.sqrt(epoch_steps))
fit(lambda batch: frozen[batch], [dict(params=head.parameters(), lr=probe_rate)], options['headEpochs'], lambda _: 1)
head_scores = scores()

targets = [layer for name, layer in encoder.named_modules() if name.rpartition('.')[2] in options['targets']]
adapters = nn.ModuleList(map(add_lora, targets))
rates = ((adapters, 1e-3), (head, min(1e-3, probe_rate)))
fit(lambda batch: features(train[batch], augment=True),
    [dict(params=part.parameters(), lr=options['rateFactor'] * rate) for part, rate in rates], epochs,
    lambda at: 2 * at if at < 0.5 else (1 + math.cos(math.pi * (at - 0.5) / (epochs - 0.5))) / 2, options['weightDecay'])
print(json.dumps(dict(clips=len(held_out), head=head_scores, lora=scores())))
