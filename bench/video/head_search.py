"""Cross-validates a ridge probe in float64, on the features that head-search.ts has written. All folds share one Gram matrix."""
import json, os, sys, time

os.environ['OPENBLAS_NUM_THREADS'] = '1'
import numpy as np

options = json.load(open(sys.argv[1]))
labels, folds = np.array(options['labels']), np.array(options['folds'])
stored = np.fromfile(f'{options["folder"]}/features', np.float32).reshape(-1, *options['shape'])
poolings = dict(mean=lambda x: x.mean((1, 2, 3)), ordered=lambda x: x.mean((2, 3)), motion=lambda x: np.diff(x, axis=1))

started = time.process_time()
x = poolings[options['pooling']](stored).reshape(len(labels), -1).astype(np.float64)
x = np.hstack([(x - x.mean(0)) / (x.std(0) * np.sqrt(x.shape[1])), np.ones((len(x), 1))])
is_wide = x.shape[1] >= len(x)
gram = x @ x.T if is_wide else x.T @ x
targets = np.eye(labels.max() + 1)[labels]
predictions = np.empty_like(targets)
for fold in np.unique(folds):
    held, train = folds == fold, folds != fold
    mean = targets[train].mean(0)
    if is_wide:
        system, right, rows = gram[np.ix_(train, train)], targets[train] - mean, gram[np.ix_(held, train)]
    else:
        system, right, rows = gram - x[held].T @ x[held], x[train].T @ (targets[train] - mean), x[held]
    predictions[held] = rows @ np.linalg.solve(system + options['penalty'] * np.eye(len(system)), right) + mean
print(json.dumps(dict(seconds=time.process_time() - started, accuracy=(predictions.argmax(1) == labels).mean())))
