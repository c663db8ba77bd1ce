"""Cross-validates ridge probes on block 16 of V-JEPA 2, for the raw clips that copy-accuracy.ts has written."""
import json, sys
import numpy as np, torch
from sklearn.linear_model import RidgeClassifierCV
from sklearn.model_selection import StratifiedGroupKFold
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from transformers import AutoModel

MEAN, STD = torch.tensor([0.485, 0.456, 0.406]).view(3, 1, 1), torch.tensor([0.229, 0.224, 0.225]).view(3, 1, 1)
options = json.load(open(sys.argv[1]))
frames, size, labels = options['frames'], options['size'], np.array(options['labels'])
model = AutoModel.from_pretrained('facebook/vjepa2-vitl-fpc64-256').eval()
model.encoder.layer = model.encoder.layer[:16]
for layer in model.encoder.layer:
    # RoPE derives a patch's position from this attribute instead of the input's shape.
    layer.attention.grid_size = size // model.config.patch_size


@torch.inference_mode()
def features(name):
    clips = np.memmap(f'{options["folder"]}/{name}', mode='r').reshape(-1, frames, size, size, 3)
    pooled = []
    for start in range(0, len(clips), 4):
        x = torch.tensor(clips[start:start + 4]).flatten(0, 1).permute(0, 3, 1, 2) / 255
        x = (x - MEAN) / STD
        pooled.append(model(x.unflatten(0, (-1, frames)), skip_predictor=True).last_hidden_state.mean(1))
    return torch.cat(pooled).numpy()


def accuracy(trained, tested):
    """The mean over ten repetitions of five folds."""
    probe = make_pipeline(StandardScaler(), RidgeClassifierCV(np.logspace(0, 4, 9)))
    splitters = (StratifiedGroupKFold(5, shuffle=True, random_state=seed) for seed in range(10))
    folds = (fold for splitter in splitters for fold in splitter.split(trained, labels, options['groups']))
    return np.mean([probe.fit(trained[a], labels[a]).score(tested[b], labels[b]) for a, b in folds])


originals, copies = features('originals'), features('copies')
scores = dict(originals=(originals, originals), copies=(copies, originals))
print(json.dumps({name: accuracy(*pair) for name, pair in scores.items()}))
