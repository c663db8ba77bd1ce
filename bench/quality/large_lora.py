"""The preset lp-lora of a large video job in PyTorch, on the first block of V-JEPA 2 at 32 pixels.
Every trainable tensor has a leading axis of replicas, so all seeds, and all shards of local steps, train in one batch."""
import json, math, pathlib, sys
import numpy as np, torch
from torch import nn
from torch.nn import functional as F
from transformers import AutoModel

options = json.load(open(sys.argv[1]))
DEVICE = 'cuda' if torch.cuda.is_available() else 'cpu'
FRAMES, SOURCE, SIZE, WIDTH, RANK, HEADS, SEEDS = 8, options['side'], 32, 1024, 16, 16, options['seeds']
BETA1, BETA2, EPSILON = 0.9, 0.999, 1e-7
torch.set_default_device(DEVICE)
torch.set_num_threads(1)
torch.manual_seed(1)
torch.backends.cuda.matmul.allow_tf32 = True
MEAN, STD = torch.tensor([0.485, 0.456, 0.406]).view(3, 1, 1), torch.tensor([0.229, 0.224, 0.225]).view(3, 1, 1)


def read_split(folder):
    classes = [np.fromfile(file, np.uint8).reshape(-1, FRAMES, SOURCE, SOURCE) for file in sorted(pathlib.Path(folder).iterdir())]
    return torch.as_tensor(np.concatenate(classes)), torch.as_tensor(np.repeat(np.arange(len(classes)), list(map(len, classes))))


def view(clips, augment):
    """Returns [clips, frames, 3, height, width]. A crop has 85 to 100% of the area."""
    frames = clips / 255
    if augment:
        area, aspect, x, y = torch.rand(4, len(clips))
        sides = ((0.85 + 0.15 * area) * 1.18 ** torch.stack([2 * aspect - 1, 1 - 2 * aspect])).sqrt().clamp(max=1)
        affine = torch.cat([sides.T.diag_embed(), ((1 - sides) * (2 * torch.stack([x, y]) - 1)).T[..., None]], 2)
        frames = F.grid_sample(frames, F.affine_grid(affine, frames.shape, False), 'bicubic', 'border', False)
    return (F.interpolate(frames, SIZE, mode='bicubic', antialias=True).clamp(0, 1)[:, :, None] - MEAN) / STD


def cells_of(clips, augment=False):
    """Returns [clips, tokens, channels]."""
    pixels = view(clips, augment)
    with torch.autocast(DEVICE, torch.bfloat16, enabled=DEVICE == 'cuda'):
        patches = pixels.view(-1, FRAMES // 2, 2, 3, SIZE // 16, 16, SIZE // 16, 16).permute(0, 1, 4, 6, 3, 2, 5, 7).flatten(4).flatten(1, 3)
        return encoder.layernorm(encoder.layer[0](embedding(patches).float())[0])


def pooled(cells):
    return cells.unflatten(-2, (FRAMES // 2, -1)).mean(-2).flatten(-2)


def logits_of(cells):
    """Takes [replicas, clips, tokens, channels]: a linear probe on ordered pooling, plus attentive pooling."""
    attended = torch.einsum('rnth,rntc->rnhc', torch.einsum('rntc,rch->rnth', cells, current['query']).softmax(2), cells)
    values = torch.einsum('rnhc,rhcd->rnhd', attended, current['value']).flatten(2)
    return (pooled(cells) - mean) / deviation @ current['linear'] + values @ current['output'] + current['bias']


def use(weights):
    """Makes [replicas, parameters] the weights of the next forward pass."""
    parts = weights.split([start[0].numel() for start, _ in tensors.values()], 1)
    current.update({name: part.unflatten(1, start.shape[1:]) for (name, (start, _)), part in zip(tensors.items(), parts)})


def add_lora(name, layer):
    """Alpha is twice the rank, as in Thaw."""
    tensors[name + 'down'] = (2 * torch.rand(SEEDS, layer.in_features, RANK) - 1) / math.sqrt(layer.in_features), 1
    tensors[name + 'up'] = torch.zeros(SEEDS, RANK, layer.out_features), 1
    change = lambda x: 2 * (x.reshape(len(current[name + 'up']), -1, x.shape[-1]) @ current[name + 'down']) @ current[name + 'up']
    layer.register_forward_hook(lambda _, inputs, output: output + change(*inputs).view_as(output))


def gradient_at(weights, rows, cells_at, norm_max):
    """`rows` is [replicas, clips]."""
    use(weights := weights.detach().requires_grad_())
    logits = logits_of(cells_at(rows.flatten()).unflatten(0, rows.shape))
    loss = F.cross_entropy(logits.flatten(0, 1), labels[rows.flatten()], label_smoothing=0.1) * len(rows)
    gradient, = torch.autograd.grad(loss, weights)
    return gradient * (norm_max / gradient.norm(dim=1, keepdim=True)).clamp(max=1)


def fit(cells_at, batch, epochs, rate, warmup, norm_max, forecast=None, local=None, **_):
    """Trains `tensors` with Adam and cosine decay. Local steps end a round as Thaw's round-words.ts does."""
    weights = torch.cat([start.flatten(1) for start, _ in tensors.values()], 1)
    factors = torch.cat([torch.full([start[0].numel()], float(factor)) for start, factor in tensors.values()])
    shards, steps = (local['shards'], local['steps']) if local else (1, 1)
    rounds = len(labels) // batch
    m, v, history, updates = torch.zeros_like(weights), torch.zeros_like(weights), [weights] * 3, 0
    for _ in range(epochs):
        order = torch.stack([torch.randperm(len(labels))[:rounds * batch] for _ in range(SEEDS)])
        for rows in order.view(SEEDS, rounds, steps, shards, -1).permute(1, 2, 0, 3, 4).flatten(2, 3):
            own, own_m, own_v = (one.repeat_interleave(shards, 0) for one in (weights, m, v))
            rates = step_sizes = 0
            for step_rows in rows:
                at = own if forecast is None else history[0].lerp(history[1], 1 + forecast)
                gradient = gradient_at(at, step_rows, cells_at, norm_max * math.sqrt(shards))
                updates += 1
                epoch = updates / rounds / steps
                now = rate * (epoch / warmup if epoch < warmup else (1 + math.cos(math.pi * (epoch - warmup) / (epochs - warmup))) / 2) + 1e-12
                step_size = now * math.sqrt(1 - BETA2 ** updates) / (1 - BETA1 ** updates)
                own_m.lerp_(gradient, 1 - BETA1), own_v.mul_(BETA2).addcmul_(gradient, gradient, value=(1 - BETA2) / shards)
                own = own.addcdiv(own_m * factors, own_v.sqrt() + EPSILON, value=-step_size)
                rates, step_sizes = rates + now, step_sizes + step_size
            if local:
                direction = (weights - own.unflatten(0, (SEEDS, shards)).mean(1)) / (step_sizes * factors)
                share = (1 - 1 / shards) * (1 - BETA2 ** steps) / (1 - BETA2 ** updates) * (step_sizes / rates) ** 2
                growth = 1 + share * direction.square()
                v = own_v.clamp(min=2 ** -64).log().unflatten(0, (SEEDS, shards)).mean(1).exp() * growth
                direction /= growth.sqrt()
                weights, m = weights - direction * step_sizes * factors, direction * (v.sqrt() + EPSILON)
            else:
                weights, m, v = own, own_m, own_v
            history = [*history[1:], weights]
    use(weights)


@torch.no_grad()
def accuracies():
    predicted = [logits_of(cells_of(part.repeat(SEEDS, 1, 1, 1)).unflatten(0, (SEEDS, -1))).argmax(2) for part in test_clips.split(500)]
    return (torch.cat(predicted, 1) == test_labels).double().mean(1).tolist()


(clips, labels), (test_clips, test_labels) = read_split(options['train']), read_split(options['test'])
encoder = AutoModel.from_pretrained('facebook/vjepa2-vitl-fpc64-256', num_hidden_layers=1).encoder.to(DEVICE).eval().requires_grad_(False)
encoder.layer[0].attention.grid_size = SIZE // 16
convolution = encoder.embeddings.patch_embeddings.proj
embedding = nn.Linear(convolution.weight[0].numel(), WIDTH).requires_grad_(False)
embedding.weight.copy_(convolution.weight.flatten(1)), embedding.bias.copy_(convolution.bias)

frozen = torch.cat([cells_of(part).half() for part in clips.split(1000)])
sample = pooled(frozen[torch.randperm(len(frozen))[:10000]].float())
mean, deviation = sample.mean(0), (sample.var(0) + 0.02 * sample.var(0).median()).sqrt()
classes = len(labels.unique())
# Each tensor's initial value and its factor for the learning rate.
current, tensors = {}, dict(
    linear=(torch.zeros(SEEDS, len(mean), classes), 1), bias=(torch.zeros(SEEDS, 1, classes), 1), query=(torch.zeros(SEEDS, WIDTH, HEADS), 1),
    value=(torch.randn(SEEDS, HEADS, WIDTH, WIDTH // HEADS) / math.sqrt(3 * WIDTH), 1), output=(torch.zeros(SEEDS, WIDTH, classes), 1))
fit(lambda rows: frozen[rows].float(), batch=512, epochs=8, rate=1e-3, warmup=0, norm_max=math.inf)
head = accuracies()

del frozen
tensors = {name: (value.detach(), 0.5) for name, value in current.items()}
for name, layer in [('embedding', embedding), *encoder.layer[0].named_modules()]:
    if isinstance(layer, nn.Linear):
        add_lora(name, layer)
fit(lambda rows: cells_of(clips[rows], augment=True), warmup=0.5, norm_max=1, **options)
print(json.dumps(dict(head=head, lora=accuracies())))
