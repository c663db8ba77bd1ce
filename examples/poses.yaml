# Keypoint detection (pose estimation): an ImageNet-pretrained ResNet-18 from timm (Apache-2.0) learns the 17 COCO body
# keypoints, such as eyes, shoulders, elbows, knees and ankles. The first run downloads about 70 MB.
#
# The images of `example:dolls` are synthetic: drawn dolls pasted onto photographs, so every keypoint is exact. There
# are 240 training, 30 validation and 60 test images, and no doll or photograph occurs in two splits. The metrics do not
# predict the quality on real people. To train on your own images, set data.source to your annotation tool's export,
# such as `file:export`.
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
