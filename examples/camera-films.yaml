# Temporal action detection: finds the start and end of each camera pan, tilt, zoom and roll in one-minute videos.
#
# `example:camera-films` concatenates the clips of camera-moves.yaml, so its labels are frame-accurate. No scene occurs
# in two splits. A frozen backbone processes each video once, in one-second windows, and only the temporal head is
# trained.
#
# Run it: ./thaw run examples/camera-films.yaml && ./thaw predict out/camera-films FILM.mp4
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: camera-films
spec:
  task: actionDetection
  model:
    source: hf:timm/resnet18.a1_in1k
    input: {frames: 16, framesPerSecond: 15, size: 112}
  data:
    source: example:camera-films
    split: {train: 0.6, validation: 0.1, test: 0.3, group: scene}
    shards: 4
  train:
    seed: 7
    schedule: {preset: linear-probe, epochs: 60}
  trainers: {replicas: 2, min: 1, max: 4}
