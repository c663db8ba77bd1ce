# Where are the eyes, shoulders, elbows, knees and ankles of each doll? A ResNet-18 that knows ImageNet learns the 17 points
# that COCO has of a body (keypoint detection, or pose estimation).
#
# The pictures of `example:dolls` are made, not taken: drawn dolls laid over photographs, so that every point is exact. 240 are
# to learn from, 30 to validate and 60 to test; no doll and no photograph is in two of these sets. They show that it works, not
# how well it would on people: for pictures of your own name the export of your annotation tool, as `file:export`.
# The network is timm's (Apache-2.0). The first run fetches some 70 MB.
#
# Run it: ./thaw run examples/poses.yaml
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: poses
spec:
  task: keypointDetection
  model:
    source: hf:timm/resnet18.a1_in1k
  data:
    source: example:dolls
    shards: 4
  train:
    seed: 7
    optimizer: {adamw: {learningRate: 2e-3}}
    schedule:
      stages:
        - name: head
          trainable: ['head/**']
          epochs: 20
          curve: cosine
  trainers: {replicas: 2, min: 1, max: 4}
