"""Logistic regression on the features of a frozen backbone in PyTorch, with frames spread uniformly over each video.
The features are averaged over frames or patches, and cached in the file `features`."""
import csv, json, pathlib, sys, time
import av, numpy as np, torch
from sklearn.linear_model import LogisticRegressionCV
from sklearn.model_selection import StratifiedGroupKFold, cross_val_predict
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
from transformers import AutoModel

MEAN, STD = torch.tensor([0.485, 0.456, 0.406]).view(3, 1, 1), torch.tensor([0.229, 0.224, 0.225]).view(3, 1, 1)


def samples(data):
    """Returns (file, label, split or group) for each video."""
    if data.suffix == '.csv':
        return [(data.parent / row['path'], row['label'], row['group']) for row in csv.DictReader(open(data, newline=''))]
    return [(file, file.parts[-2], file.parts[-3]) for file in sorted(data.glob('*/*/*'))]


def read_clip(file, frames, size):
    """Returns [frames, 3, size, size]: the center square of the middle frame of each equal part of the video."""
    with av.open(str(file), metadata_errors='ignore') as container:
        decoded = list(container.decode(video=0))
    chosen = [decoded[(2 * i + 1) * len(decoded) // (2 * frames)].to_ndarray(format='rgb24') for i in range(frames)]
    clip = torch.tensor(np.stack(chosen)).permute(0, 3, 1, 2) / 255
    side = min(clip.shape[2:])
    for axis in (2, 3):
        clip = clip.narrow(axis, (clip.shape[axis] - side) // 2, side)
    return (torch.nn.functional.interpolate(clip, size, mode='bilinear', antialias=True) - MEAN) / STD


def open_encoder(name, size):
    """Returns the model, and a function from a clip to its feature vector."""
    model = AutoModel.from_pretrained(name).eval()
    if model.config.model_type != 'vjepa2':
        return model, lambda clip: getattr(model, 'vision_model', model)(pixel_values=clip).pooler_output.mean(0)
    # RoPE derives a patch's position from this attribute instead of the input's shape.
    for module in (module for module in model.modules() if hasattr(module, 'grid_size')):
        module.grid_size = size // model.config.patch_size
    return model, lambda clip: model(clip[None], skip_predictor=True).last_hidden_state.mean((0, 1))


@torch.inference_mode()
def extract(files, encode, frames, size, cache):
    start = time.process_time()
    features = np.stack([encode(read_clip(file, frames, size)).numpy() for file in files])
    np.savez(cache, features=features, seconds=time.process_time() - start)


def accuracy(x, y, parts):
    probe = make_pipeline(StandardScaler(), LogisticRegressionCV(Cs=[0.01, 0.1, 1], cv=4, max_iter=500))
    if 'train' in parts:
        return probe.fit(x[parts == 'train'], y[parts == 'train']).score(x[parts == 'test'], y[parts == 'test'])
    folds = (StratifiedGroupKFold(5, shuffle=True, random_state=seed) for seed in range(3))
    return np.mean([cross_val_predict(probe, x, y, groups=parts, cv=cv) == y for cv in folds])


if __name__ == '__main__':
    torch.set_num_threads(1)
    options = json.load(open(sys.argv[1]))
    files, labels, parts = zip(*samples(pathlib.Path(options['data'])))
    cache, frames, size = pathlib.Path(options['features']), options['frames'], options['size']
    if not cache.exists():
        extract(files, open_encoder(options['model'], size)[1], frames, size, cache)
    cached = np.load(cache)
    score = accuracy(cached['features'], np.array(labels), np.array(parts))
    print(json.dumps(dict(accuracy=score, cpuSeconds=round(float(cached['seconds'])))))
