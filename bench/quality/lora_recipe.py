"""The preset lp-lora in PyTorch, on the first blocks of V-JEPA 2: a linear probe, then LoRA.
Two of every five groups of the training and validation clips are held out and scored. The test set is never read."""
import json, math, pathlib, re, sys, time
import av, numpy as np, torch
from PIL import Image
from torch import nn
from torch.nn import functional as F
from transformers import AutoModel
from video_probe import MEAN, STD

options = json.load(open(sys.argv[1]))
FRAMES, WIDTH, SIZE, BATCH = 8, 1024, options['size'], options['batch']
HEAD_BATCH, ATTENTION_RATE = 128, 1e-4
FIRST = max(0, options['blocks'] - options['adapted'])


def cached(name, compute):
    file = pathlib.Path(f"{options['cache']}-{name}.pt")
    if not file.exists():
        torch.save(compute(), file.with_suffix('.part'))
        file.with_suffix('.part').rename(file)
    return torch.load(file)


def decode(clip):
    """Returns all frames of a video or a folder of images as bytes, squashed to twice the input size."""
    if clip.is_dir():
        images = [Image.open(file).convert('RGB') for file in sorted(clip.iterdir())]
    else:
        with av.open(str(clip), metadata_errors='ignore') as container:
            images = [frame.to_image() for frame in list(container.decode(video=0))[:96:4]]
    return torch.tensor(np.stack([image.resize((2 * SIZE, 2 * SIZE)) for image in images])).permute(0, 3, 1, 2)


def read_dataset():
    clips = [clip for split in ('train', 'valid') for clip in sorted(pathlib.Path(options['data'], split).glob('*/*'))]
    groups = np.unique([re.search(options['group'], clip.name)[0] for clip in clips], return_inverse=True)[1]
    labels = np.unique([clip.parent.name for clip in clips], return_inverse=True)[1]
    is_held_out = torch.tensor(np.isin(groups % 5, (1, 3)))
    videos = cached('frames', lambda: list(map(decode, clips)))
    return videos, torch.tensor(labels), (~is_held_out).nonzero()[:, 0], is_held_out.nonzero()[:, 0]


def view(video, augment):
    """Returns [frames, 3, height, width]. It draws the same random numbers for every variant."""
    phase, area, aspect, top, left = np.random.random(5) if augment else (0.5, 1, 0.5, 0, 0)
    area, aspect = 1 - (1 - area) * (1 - options['areaMin']), min(1.18, 1 / options['areaMin']) ** (2 * aspect - 1)
    side = video.shape[-1]
    height, width = (min(side, round(side * math.sqrt(area * factor))) for factor in (1 / aspect, aspect))
    top, left = round(top * (side - height)), round(left * (side - width))
    chosen = [int((k + phase) * len(video) / FRAMES) for k in range(FRAMES)]
    clip = F.interpolate(video[chosen, :, top:top + height, left:left + width] / 255, SIZE, mode='bilinear', antialias=True)
    return (clip - MEAN) / STD


@torch.no_grad()
def frozen_tokens(rows, augment=False):
    """Returns the input of the first adapted block."""
    tokens = encoder.embeddings(torch.stack([view(videos[row], augment) for row in rows]))
    for block in encoder.layer[:FIRST]:
        tokens = block(tokens)[0]
    return tokens


def cells_of(rows, augment=False):
    """Returns [clips, time steps, quadrants, channels]."""
    if FIRST == 0:
        tokens = encoder.embeddings(torch.stack([view(videos[row], augment) for row in rows]))
    else:
        tokens = frozen_tokens(rows, augment) if augment and options['areaMin'] < 1 else plain_tokens[rows]
    for block in encoder.layer[FIRST:]:
        tokens = block(tokens)[0]
    return encoder.layernorm(tokens).unflatten(1, (FRAMES // 2, 2, SIZE // 32, 2, SIZE // 32)).mean((3, 5)).flatten(2, 3)


@torch.no_grad()
def plain_cells(rows):
    return torch.cat([cells_of(batch) for batch in rows.split(64)])


class Head(nn.Module):
    """A linear probe on standardized pooled features, with attentive pooling appended."""

    def __init__(self, cells):
        super().__init__()
        pooled = self.pool(cells)
        self.mean, variance = pooled.mean(0), pooled.var(0)
        self.deviation = (variance + 0.02 * variance.median()).sqrt()
        self.rate = 1.6 / (pooled.shape[1] * math.sqrt(len(cells) / HEAD_BATCH))
        self.linear = nn.Linear(pooled.shape[1], len(labels.unique()))
        self.attention = nn.ModuleList([nn.Linear(WIDTH, 16), nn.Linear(WIDTH, WIDTH), nn.Linear(WIDTH, self.linear.out_features)])
        for layer in (self.linear, self.attention[0], self.attention[2]):
            nn.init.zeros_(layer.weight)

    @staticmethod
    def pool(cells):
        return dict(mean=cells.mean((1, 2)), ordered=cells.mean(2), motion=cells.diff(dim=1))[options['pooling']].flatten(1)

    def forward(self, cells):
        pooled, mean, deviation = self.pool(cells), self.mean, self.deviation
        if options['statistics'] != 'frozen' and cells.requires_grad:
            self.mean = mean.lerp(pooled.detach().mean(0), 0.3)
            self.deviation = deviation.square().lerp((pooled.detach() - mean).square().mean(0), 0.1).sqrt()
            if options['statistics'] == 'batch':
                mean, deviation = pooled.mean(0), (pooled.var(0) + 1e-10).sqrt()
        logits = self.linear((pooled - mean) / deviation)
        if options['attentionRate'] == 0:
            return logits
        (query, value, output), tokens = self.attention, cells.flatten(1, 2)
        attended = query(tokens).softmax(1).transpose(1, 2) @ tokens
        return logits + output(torch.einsum('bhc,hdc->bhd', attended, value.weight.unflatten(0, (16, -1))).flatten(1) + value.bias)

    def groups(self, factor, attention_factor):
        return [dict(params=self.linear.parameters(), lr=factor * self.rate), dict(params=self.attention.parameters(), lr=attention_factor * ATTENTION_RATE)]


def add_lora(layer):
    """Alpha is twice the rank, as in Thaw."""
    rank = options['rank']
    if isinstance(layer, nn.Conv3d):
        down = nn.Conv3d(layer.in_channels, rank, layer.kernel_size, layer.stride, bias=False)
        up = nn.Conv3d(rank, layer.out_channels, 1, bias=False)
    else:
        down, up = nn.Linear(layer.in_features, rank, bias=False), nn.Linear(rank, layer.out_features, bias=False)
    nn.init.zeros_(up.weight)
    layer.register_forward_hook(lambda _, inputs, output: output + up(2 * down(*inputs)))
    return nn.Sequential(down, up)


def adapter_groups():
    """The patch embedding is adapted together with the first block."""
    parts = [*([encoder.embeddings] if FIRST == 0 else []), *encoder.layer[FIRST:]]
    for distance, part in enumerate(reversed(parts)):
        layers = [layer for name, layer in part.named_modules() if isinstance(layer, (nn.Linear, nn.Conv3d)) and (options['mlp'] or 'mlp' not in name)]
        yield dict(params=nn.ModuleList(map(add_lora, layers)).parameters(), lr=options['rate'] * options['layerDecay'] ** distance)


@torch.no_grad()
def assign(weights, values):
    for weight, value in zip(weights, values):
        weight.copy_(value)


def fit(cells_at, groups, batch_size, epochs, factor, forecast=None):
    """`cells_at` takes positions in the training set. `factor` scales the rates by the progress in epochs. Returns the losses.
    With `forecast`, a gradient is computed before the previous one is applied, at weights that are extrapolated by this many steps."""
    optimizer = torch.optim.Adam(groups, fused=True)
    scheduler = torch.optim.lr_scheduler.LambdaLR(optimizer, lambda step: factor((step + 1) / math.ceil(len(train) / batch_size)))
    weights = [one for group in optimizer.param_groups for one in group['params']]
    losses, history = [], 2 * [[one.detach().clone() for one in weights]]
    for batch in (batch for _ in range(epochs) for batch in torch.tensor(np.random.permutation(len(train))).split(batch_size)):
        optimizer.zero_grad()
        if forecast is not None:
            history.append([one.detach().clone() for one in weights])
            assign(weights, (older.lerp(old, 1 + forecast) for older, old in zip(history.pop(0), history[0])))
        loss = F.cross_entropy(head(cells_at(batch)), labels[train[batch]], label_smoothing=0.1)
        loss.backward()
        if forecast is not None:
            assign(weights, history[1])
        nn.utils.clip_grad_norm_(weights, 1)
        optimizer.step()
        scheduler.step()
        losses.append(loss.item())
    return losses


@torch.no_grad()
def scores(cells):
    logits, wanted = head(cells), labels[held_out]
    return dict(accuracy=(logits.argmax(1) == wanted).double().mean().item(), loss=F.cross_entropy(logits, wanted).item())


torch.set_num_threads(1)
torch.manual_seed(1)
np.random.seed(1)
videos, labels, train, held_out = read_dataset()
encoder = AutoModel.from_pretrained('facebook/vjepa2-vitl-fpc64-256', num_hidden_layers=options['blocks']).encoder.eval().requires_grad_(False)
for block in encoder.layer:
    block.attention.grid_size = SIZE // 16

if FIRST > 0:
    plain_tokens = cached(f'tokens-{FIRST}', lambda: torch.cat([frozen_tokens(rows) for rows in torch.arange(len(labels)).split(64)]))
frozen = cached(options['blocks'], lambda: plain_cells(torch.arange(len(labels))))
train_cells = frozen[train]
head = Head(train_cells)
fit(lambda batch: train_cells[batch], head.groups(1, 1), HEAD_BATCH, options['headEpochs'], lambda _: 1)
head_scores = scores(frozen[held_out])

epochs, start = options['epochs'], time.process_time()
losses = fit(lambda batch: cells_of(train[batch], augment=True), [*adapter_groups(), *head.groups(options['headRate'], options['attentionRate'])], BATCH, epochs,
             lambda at: 2 * at if at < 0.5 else (1 + math.cos(math.pi * (at - 0.5) / (epochs - 0.5))) / 2, options['forecast'])
print(json.dumps(dict(
    clips=len(held_out), head=head_scores, cpuSeconds=round(time.process_time() - start), lora=scores(plain_cells(held_out)),
    trainLosses=[round(part.mean(), 2) for part in np.array_split(losses, 12)])))
