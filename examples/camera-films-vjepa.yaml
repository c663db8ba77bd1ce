# The task of camera-films.yaml with a video backbone: a frozen V-JEPA 2 (Meta, MIT license) with a new head. The
# backbone processes each video once, and the run takes 13 minutes on one CPU core. Runs with other labels, learning
# rates or heads reuse the cached features. The first run downloads 1.3 GB.
#
# Run it: ./thaw run examples/camera-films-vjepa.yaml && ./thaw predict out/camera-films-vjepa FILM.mp4 --draw found
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: camera-films-vjepa
spec:
  task: actionDetection
  model:
    source: hf:facebook/vjepa2-vitl-fpc64-256
    # Two-second windows, at a resolution low enough for a CPU.
    input: {frames: 8, framesPerSecond: 3.75, size: 64, windows: 16}
  data:
    source: example:camera-films
    split: {train: 0.6, validation: 0.1, test: 0.3, group: scene}
    shards: 4
  train:
    seed: 7
    schedule: {preset: linear-probe, epochs: 60}
  trainers: {replicas: 2, min: 1, max: 4}
