# The task of camera-moves.yaml with a video backbone: a frozen V-JEPA 2 (Meta, MIT license) with a new head. The
# backbone processes each clip once, which takes ten minutes on two CPU cores. Runs with another learning rate or seed
# reuse the cached features. The first run downloads 1.3 GB.
#
# Run it: ./thaw run examples/camera-moves-vjepa.yaml
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: camera-moves-vjepa
spec:
  task: videoClassification
  model:
    source: hf:facebook/vjepa2-vitl-fpc64-256
    # Every second frame of the clips, which have 16 frames at 15 frames per second.
    input: {framesPerSecond: 7.5}
    # Attention pooling suits motion. On a dataset this small, the default is a linear probe.
    head: [{attentivePooling: {}}]
  data:
    source: example:camera-moves
    ignore: [move]   # a finer label that includes the direction
    split: {train: 0.5, validation: 0.1, test: 0.4, group: scene}
    shards: 4
  train:
    microBatch: 8
    schedule: {preset: linear-probe, epochs: 10}
  trainers: {replicas: 2, min: 1, max: 4}
