# Semantic segmentation: an ImageNet-pretrained ResNet-18 from timm (Apache-2.0) learns which pixels belong to a bird,
# fruit, mammal or vehicle. The first run downloads about 150 MB.
#
# The images of `example:scenes` are synthetic: emoji pasted onto photographs, so every mask is exact. There are 120
# training, 30 validation and 60 test images, and no emoji or photograph occurs in two splits. The metrics do not
# predict the quality on your own images.
#
# Run it: ./thaw run examples/regions.yaml
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: regions
spec:
  task: semanticSegmentation
  model:
    source: hf:timm/resnet18.a1_in1k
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
