# Instance segmentation: an ImageNet-pretrained ResNet-50 from timm (Apache-2.0) learns a separate mask for each bird,
# fruit, mammal and vehicle, even where they touch. The first run downloads about 200 MB.
#
# The images of `example:scenes` are synthetic: emoji pasted onto photographs, so every mask is exact. There are 120
# training, 30 validation and 60 test images, and no emoji or photograph occurs in two splits. The metrics do not
# predict the quality on your own images. To train on those, set data.source to your annotation tool's export, such as
# `file:export`.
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
