# Which pixels belong to each bird, fruit, mammal and vehicle? A ResNet-50 that knows ImageNet learns to cut them out one
# by one, also where they touch (instance segmentation).
#
# The pictures of `example:scenes` are made, not taken: emoji laid over photographs, so that every mask is exact. 120 are to
# learn from, 30 to validate and 60 to test; no emoji and no photograph is in two of these sets. They show that it works, not
# how well it would on pictures of your own: for those name the export of your annotation tool, as `file:export`.
# The network is timm's (Apache-2.0). The first run fetches some 200 MB.
#
# Run it: ./thaw run examples/object-masks.yaml
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: object-masks
spec:
  task: instanceSegmentation
  model:
    source: hf:timm/resnet50.a1_in1k
  data:
    source: example:scenes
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
