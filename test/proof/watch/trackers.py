# Reads runs with the TensorBoard and MLflow packages, and prints each series' steps and last value as JSON.
import json
import os
import sys

import mlflow
from tensorboard.backend.event_processing.event_accumulator import EventAccumulator

board, server = sys.argv[1:]


def of_folder(folder):
    events = EventAccumulator(folder, size_guidance={"scalars": 0})
    events.Reload()
    curves = {tag: events.Scalars(tag) for tag in events.Tags()["scalars"]}
    return {tag: {"steps": [one.step for one in curve], "last": curve[-1].value} for tag, curve in curves.items()}


def of_run(client, run):
    curves = {key: client.get_metric_history(run.info.run_id, key) for key in run.data.metrics}
    return {
        "name": run.info.run_name,
        "status": run.info.status,
        "params": run.data.params,
        "tags": run.data.tags,
        "curves": {key: {"steps": [one.step for one in curve], "last": curve[-1].value} for key, curve in curves.items()},
    }


client = mlflow.MlflowClient(server)
experiment = client.get_experiment_by_name("proof")
print(
    json.dumps(
        {
            "tensorboard": {name: of_folder(os.path.join(board, name)) for name in ("train", "validation", "test")},
            "mlflow": [of_run(client, run) for run in client.search_runs([experiment.experiment_id])],
        }
    )
)
