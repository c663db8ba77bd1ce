"""Logistic regression on standardized embeddings from `thaw embed`. C is selected by validation loss or, for a dataset
without splits, by cross-validation inside each of five grouped folds."""
import csv, json, pathlib, sys
import numpy as np
from sklearn.linear_model import LogisticRegression, LogisticRegressionCV
from sklearn.metrics import log_loss
from sklearn.model_selection import StratifiedGroupKFold, cross_val_predict
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

STRENGTHS = np.logspace(-3, 1, 5)


def load(data, embeddings):
    """Returns the features, the labels, and each sample's split or group."""
    ids = [pathlib.Path(json.loads(line)['id']) for line in open(embeddings.replace('.npy', '.ids.jsonl'))]
    if not data.endswith('.csv'):
        rows = [dict(label=file.parts[-2], split=file.parts[-3]) for file in ids]
    else:
        rows = list(csv.DictReader(open(data, newline='')))
        if 'path' in rows[0]:
            by_name = {pathlib.Path(row['path']).name: row for row in rows}
            rows = [by_name[file.name] for file in ids]
    return np.load(embeddings), np.array([row['label'] for row in rows]), np.array([row.get('split') or row['group'] for row in rows])


def accuracy(x, y, parts):
    if 'train' not in parts:
        model = make_pipeline(StandardScaler(), LogisticRegressionCV(Cs=STRENGTHS, scoring='neg_log_loss', max_iter=2000))
        folds = (StratifiedGroupKFold(5, shuffle=True, random_state=seed) for seed in range(3))
        return np.mean([cross_val_predict(model, x, y, groups=parts, cv=cv) == y for cv in folds])
    train, valid, test = (parts == split for split in ('train', 'valid', 'test'))
    models = [make_pipeline(StandardScaler(), LogisticRegression(C=c, max_iter=2000)).fit(x[train], y[train]) for c in STRENGTHS]
    return min(models, key=lambda model: log_loss(y[valid], model.predict_proba(x[valid]))).score(x[test], y[test])


if __name__ == '__main__':
    options = json.load(open(sys.argv[1]))
    print(json.dumps(dict(accuracy=accuracy(*load(options['data'], options['embeddings'])))))
