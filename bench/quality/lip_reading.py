"""Two PyTorch baselines for folders of frames: a small 3D CNN trained from scratch, and a head followed by LoRA on the
first 12 blocks of V-JEPA 2. Both have fixed schedules, and ignore the validation set."""
import json, math, pathlib, sys
import numpy as np, torch
from PIL import Image
from torch import nn

options = json.load(open(sys.argv[1]))
FRAMES = 8


def read_split(name):
    clips = sorted(pathlib.Path(options['data'], name).glob('*/*'))
    return clips, torch.tensor(np.unique([clip.parent.name for clip in clips], return_inverse=True)[1])


def read_clip(folder, size, phase=0.5, box=(0, 0, 1, 1)):
    """Returns gray [frames, height, width] from 0 to 1. `box` is the crop, in fractions of a frame."""
    files = sorted(folder.iterdir())
    images = [Image.open(files[int((k + phase) * len(files) / FRAMES)]).convert('L') for k in range(FRAMES)]
    return torch.tensor(np.stack([one.resize(size, box=tuple(np.multiply(box, one.size * 2))) for one in images])) / 255


def maybe_flip(clip):
    return clip.flip(-1) if options['flips'] and np.random.random() < 0.5 else clip


def fit(logits_of, groups, epochs, batch, warmup):
    """Trains with AdamW and one cycle. `groups` are pairs of parameters and their peak learning rate."""
    optimizer = torch.optim.AdamW([dict(params=parameters) for parameters, _ in groups], weight_decay=0.05)
    steps = epochs * math.ceil(len(labels) / batch)
    scheduler = torch.optim.lr_scheduler.OneCycleLR(optimizer, [rate for _, rate in groups], steps, pct_start=warmup)
    for rows in (rows for _ in range(epochs) for rows in torch.randperm(len(labels)).split(batch)):
        optimizer.zero_grad()
        nn.functional.cross_entropy(logits_of(rows), labels[rows], label_smoothing=0.1).backward()
        optimizer.step()
        scheduler.step()


def cnn():
    def standardized(folders):
        return nn.functional.instance_norm(torch.stack([read_clip(folder, (36, 20)) for folder in folders])[:, None])

    def window(batch, top, left):
        return batch[..., top:top + 16, left:left + 32]

    model = nn.Sequential()
    for inputs, outputs in ((1, 16), (16, 32), (32, 48)):
        model.extend([nn.Conv3d(inputs, outputs, 3, padding=1), nn.BatchNorm3d(outputs), nn.ReLU(), nn.MaxPool3d((1, 2, 2))])
    model.extend([nn.AdaptiveAvgPool3d((4, 1, 1)), nn.Flatten(), nn.Dropout(0.3), nn.Linear(4 * 48, classes)])
    pixels = standardized(clips)
    fit(lambda rows: model(maybe_flip(window(pixels[rows], *np.random.randint(5, size=2)))),
        [(model.parameters(), 5e-3)], epochs=25, batch=32, warmup=0.3)
    return model.eval()(window(standardized(test_clips), 2, 2))


def add_lora(linear):
    adapter = nn.Sequential(nn.Linear(linear.in_features, 16, bias=False), nn.Linear(16, linear.out_features, bias=False))
    nn.init.zeros_(adapter[1].weight)
    linear.register_forward_hook(lambda _, inputs, output: output + adapter(*inputs))
    return adapter


def staged(size=64):
    from transformers import AutoModel
    from video_probe import MEAN, STD
    encoder = AutoModel.from_pretrained('facebook/vjepa2-vitl-fpc64-256').encoder.eval().requires_grad_(False)
    del encoder.layer[12:]
    adapters = nn.ModuleList()
    for attention in (block.attention for block in encoder.layer):
        attention.grid_size = size // 16
        adapters.extend(map(add_lora, (attention.query, attention.key, attention.value, attention.proj)))

    def encode(batch):
        tokens = encoder((torch.stack(batch)[:, :, None] - MEAN) / STD).last_hidden_state
        return tokens.unflatten(1, (4, -1)).mean(2).flatten(1)

    @torch.no_grad()
    def plain_features(folders):
        return torch.cat([encode([read_clip(one, (size, size)) for one in folders[i:i + 16]]) for i in range(0, len(folders), 16)])

    def augmented(folder):
        box = np.random.uniform((0, 0, 0.92, 0.92), (0.08, 0.08, 1, 1))
        return maybe_flip(read_clip(folder, (size, size), np.random.random(), box))

    head = nn.Sequential(nn.BatchNorm1d(4096, affine=False), nn.Dropout(0.3), nn.Linear(4096, classes))
    frozen = plain_features(clips)
    fit(lambda rows: head(frozen[rows]), [(head.parameters(), 3e-4)], epochs=20, batch=16, warmup=0.1)
    fit(lambda rows: head(encode([augmented(clips[row]) for row in rows])),
        [(head.parameters(), 2e-4), (adapters.parameters(), 1e-3)], epochs=4, batch=16, warmup=0.1)
    return head.eval()(plain_features(test_clips))


torch.set_num_threads(1)
torch.manual_seed(options['seed'])
np.random.seed(options['seed'])
(clips, labels), (test_clips, test_labels) = read_split('train'), read_split('test')
classes = len(labels.unique())
logits = dict(cnn=cnn, staged=staged)[options['method']]()
print(json.dumps(dict(accuracy=(logits.argmax(1) == test_labels).double().mean().item())))
