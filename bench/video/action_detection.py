"""Scores one method with ActionFormer's evaluator: Thaw's predictions, or ActionFormer, which is trained here
on Thaw's features.

Usage: action_detection.py OPTIONS_AS_JSON; prints each seed's mean average precisions as JSON on the last line.
"""

import copy
import csv
import json
import os
import random
import sys

import numpy as np
import pandas as pd
import torch
from threadpoolctl import threadpool_limits

OVERLAPS = [0.3, 0.4, 0.5, 0.6, 0.7]
# ActionFormer's THUMOS 14 settings, with the width, attention window and learning rate that it uses for ActivityNet's
# short sequences. A video has at most 128 positions.
MODEL = {"max_seq_len": 128, "n_mha_win_size": [5, 5, 5, 5, 5, -1], "embd_dim": 256, "fpn_dim": 256, "head_dim": 256}
LEARNING_RATE = 1e-3
FILMS_PER_STEP = 2
EPOCHS_PER_VALIDATION = 5


class Films:
    """Features, ground-truth segments, splits, and an evaluator per split."""

    def __init__(self, options):
        self.sets = options["sets"]
        self.per_window, self.window_seconds = options["placesPerWindow"], options["windowSeconds"]
        self.rate = self.per_window / self.window_seconds
        with open(options["list"]) as file:
            rows = list(csv.DictReader(file))
        self.classes = sorted({row["label"] for row in rows})
        self.moments, self.features = {}, {}
        for row in rows:
            moment = (float(row["start"]), float(row["end"]), self.classes.index(row["label"]))
            self.moments.setdefault(os.path.basename(row["path"]), []).append(moment)
        for name in self.moments:
            floats = np.fromfile(os.path.join(options["folder"], f"{name}.f32"), np.float32)
            self.features[name] = floats.reshape(-1, options["channels"])
        self.truth = os.path.join(options["folder"], f"truth-{os.getpid()}.json")
        database = {
            name: {"subset": subset, "annotations": [{"segment": m[:2], "label_id": m[2]} for m in self.moments[name]]}
            for subset, names in self.sets.items()
            for name in names
        }
        with open(self.truth, "w") as file:
            json.dump({"database": database}, file)

    def precisions(self, subset, found):
        """Mean average precision at each temporal IoU. `found` has rows of video, start, end, class and score."""
        from libs.utils import ANETdetection

        evaluator = ANETdetection(self.truth, subset, tiou_thresholds=np.array(OVERLAPS), num_workers=1)
        assert len(evaluator.activity_index) == len(self.classes)
        table = pd.DataFrame(found, columns=["video-id", "t-start", "t-end", "label", "score"])
        return evaluator.wrapper_compute_average_precision(table).mean(axis=1).tolist()


def of_thaw(films, answers_file):
    with open(answers_file) as lines:
        answers = [json.loads(line) for line in lines]
    found = [
        (os.path.basename(answer["file"]), one["start"], one["end"], films.classes.index(one["class"]), one["score"])
        for answer in answers
        for one in answer["predicted"]
    ]
    return films.precisions("test", found)


def of_actionformer(films, checkout, seed):
    """Takes the weights that are best on the validation set, as Thaw does. ActionFormer's own choice, a moving average
    over some thousand steps, would still be near its initial weights after the few hundred steps that these videos provide."""
    from libs.core import load_config
    from libs.datasets.data_utils import truncate_feats
    from libs.modeling import make_meta_arch
    from libs.utils import fix_random_seed, make_optimizer, make_scheduler

    config = load_config(os.path.join(checkout, "configs", "thumos_i3d.yaml"))
    channels = next(iter(films.features.values())).shape[1]
    fix_random_seed(seed, include_cuda=False)
    sizes = {"input_dim": channels, "num_classes": len(films.classes), **MODEL}
    model = make_meta_arch(config["model_name"], **{**config["model"], **sizes})
    settings = {**config["opt"], "learning_rate": LEARNING_RATE}
    train = list(films.sets["train"])
    steps = len(train) // FILMS_PER_STEP
    optimizer = make_optimizer(model, settings)
    scheduler = make_scheduler(optimizer, settings, steps)

    def item(name):
        moments, features = torch.tensor(films.moments[name]), torch.from_numpy(films.features[name].T.copy())
        times = {"fps": films.rate, "duration": features.shape[1] / films.rate, "feat_stride": 1, "feat_num_frames": 1}
        truth = {"segments": moments[:, :2] * films.rate - 0.5, "labels": moments[:, 2].long()}
        return {"video_id": name, "feats": features, **times, **truth}

    def cropped(name):
        data = config["dataset"]
        return truncate_feats(item(name), MODEL["max_seq_len"], data["trunc_thresh"], 0.5, data["crop_ratio"])

    @torch.no_grad()
    def precisions(subset):
        model.eval()
        answers = [model([item(name)])[0] for name in films.sets[subset]]
        found = [
            (answer["video_id"], *segment, label, score)
            for answer in answers
            for segment, label, score in zip(*(answer[field].tolist() for field in ("segments", "labels", "scores")))
        ]
        return films.precisions(subset, found)

    best, kept = -1, None
    for epoch in range(1, settings["epochs"] + settings["warmup_epochs"] + 1):
        model.train()
        random.shuffle(train)
        for step in range(steps):
            optimizer.zero_grad()
            names = train[step * FILMS_PER_STEP : (step + 1) * FILMS_PER_STEP]
            model([cropped(name) for name in names])["final_loss"].backward()
            torch.nn.utils.clip_grad_norm_(model.parameters(), config["train_cfg"]["clip_grad_l2norm"])
            optimizer.step()
            scheduler.step()
        if epoch % EPOCHS_PER_VALIDATION == 0 and (figure := np.mean(precisions("validation"))) > best:
            best, kept = figure, copy.deepcopy(model.state_dict())
    model.load_state_dict(kept)
    return precisions("test")


def prepare(options):
    checkout = options["checkout"]
    sys.path[:0] = [checkout, os.path.join(checkout, "libs", "utils")]
    # The evaluator is older than the removal of this name from NumPy.
    np.float = float
    # Each method and seed has a process of its own, and threads that wait for each other would waste the cores.
    threadpool_limits(1)
    torch.set_num_threads(1)
    import libs.modeling  # noqa: F401  Its modules import each other, and load only in this order.

    return Films(options)


def main(options):
    films, seeds = prepare(options), options["seeds"]
    answers = os.path.join(options["folder"], "thaw-{}.jsonl")
    methods = {
        "thaw": lambda seed: of_thaw(films, answers.format(seed)),
        "actionFormer": lambda seed: of_actionformer(films, options["checkout"], seed),
    }
    print(json.dumps([methods[options["method"]](seed) for seed in seeds]))


if __name__ == "__main__":
    main(json.loads(sys.argv[1]))
