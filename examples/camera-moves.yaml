# Video classification of camera motion: still, pan, tilt, zoom or roll. The model needs clips, because a single frame
# shows no motion.
#
# `example:camera-moves` simulates a camera by moving a crop window over real footage and photographs from public
# packages. No scene occurs in two splits. The backbone is timm's ResNet-18 (Apache-2.0), inflated to 3D by repeating
# its kernels along time. It is frozen under a new head, as in sports-clips.yaml. The first run downloads about 160 MB.
#
# Run it: ./thaw run examples/camera-moves.yaml
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: camera-moves
spec:
  task: videoClassification
  model:
    source: hf:timm/resnet18.a1_in1k
    input: {frames: 16, framesPerSecond: 15, size: 112}
    head:
      - globalAveragePooling: {}
      - dense: {units: 256, activation: relu}
  data:
    source: example:camera-moves
    ignore: [move]   # a finer label that includes the direction
    split: {train: 0.5, validation: 0.1, test: 0.4, group: scene}
    shards: 4
  train:
    seed: 7
    microBatch: 8
    optimizer: {adam: {learningRate: 1e-3}}
    schedule:
      stages:
        - name: head
          trainable: ['head/**']
          epochs: 10
  trainers: {replicas: 2, min: 1, max: 4}
