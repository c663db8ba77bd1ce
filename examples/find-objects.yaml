# Object detection: an ImageNet-pretrained ResNet-50 from timm (Apache-2.0) learns bounding boxes of birds, fruits,
# mammals and vehicles. The first run downloads about 200 MB.
#
# The images of `example:scenes` are synthetic: emoji pasted onto photographs, so every box is exact. There are 120
# training, 30 validation and 60 test images, and no emoji or photograph occurs in two splits. The metrics do not
# predict the quality on your own images. To train on those, set data.source to your annotation file, such as
# `file:train/_annotations.coco.json`.
#
# Run it: ./thaw run examples/find-objects.yaml
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: find-objects
spec:
  task: objectDetection
  model:
    source: hf:timm/resnet50.a1_in1k
  data:
    source: example:scenes
    shards: 4
  train:
    seed: 7
    optimizer: {adamw: {learningRate: 1e-3}}
    schedule:
      stages:
        - name: head
          trainable: ['head/**']
          epochs: 15
          curve: cosine
  trainers: {replicas: 2, min: 1, max: 4}
