# The task of camera-moves.yaml on GPUs: trains LoRA adapters in V-JEPA 2 (Meta, MIT license), with a new head. Every
# step runs the whole backbone, but only the small gradients of the adapters and the head are exchanged. More GPUs
# therefore shorten the job even on a slow network, without local steps. The first run downloads 1.3 GB.
#
# Estimates:     ./thaw plan examples/camera-moves-gpu.yaml
# On Kubernetes: kubectl apply -f examples/camera-moves-gpu.yaml     (needs the images of `thaw k8s images build --gpu`)
# On local GPUs: ./thaw run examples/camera-moves-gpu.yaml
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: camera-moves-gpu
spec:
  task: videoClassification
  model:
    source: hf:facebook/vjepa2-vitl-fpc64-256
    input: {frames: 16, framesPerSecond: 15, size: 112}
    head: [{attentivePooling: {}}]
    adapters: {rank: 8}
  data:
    source: example:camera-moves
    ignore: [move]   # a finer label that includes the direction
    split: {train: 0.5, validation: 0.1, test: 0.4, group: scene}
    shards: 4
  train:
    seed: 7
    microBatch: 16
    schedule:
      stages:
        - name: adapters
          trainable: ['head/**', adapters]
          epochs: 30
          warmup: 16
          curve: cosine
  trainers:
    replicas: 2
    min: 1
    max: 4
    gpus: 1
    # On k3s, and on other nodes whose default container runtime is not NVIDIA's:
    # template: {spec: {runtimeClassName: nvidia}}
