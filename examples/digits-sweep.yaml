# A hyperparameter sweep on handwritten digits over the learning rate, the number of unfrozen blocks and the
# augmentation. It starts twelve trials, and successive halving continues only the better ones.
#
# Run it: ./thaw run examples/digits-sweep.yaml
apiVersion: thaw.dev/v1alpha1
kind: FineTuneSweep
metadata:
  name: digits-sweep
spec:
  halving: {}
  parameters:
    data.augment:
      values: [[{rotate: {degrees: 10}}], [{crop: {}}]]
    train.schedule.stages[1].trainable:
      values: [['head/**', 'last(1)'], ['head/**', 'last(2)']]
    train.schedule.stages[1].learningRate:
      values: [5e-4, 2e-3, 8e-3]
  job:
    task: imageClassification
    model:
      source: hf:timm/mobilenetv2_100.ra_in1k
      input: {size: 96}
      head:
        - globalAveragePooling: {}
        - dropout: {rate: 0.2}
    data:
      source: example:mnist-digits
      split: {train: 0.8, validation: 0.1, test: 0.1}
      shards: 8
      augment: [{crop: {}}]
      views: 2
    train:
      seed: 7
      optimizer: {adamw: {learningRate: 3e-3, weightDecay: 0.01}}
      schedule:
        stages:
          - {name: head, trainable: ['head/**'], epochs: 8, advanceOn: {metric: accuracy, patience: 2, minDelta: 0.005}}
          - name: blocks
            trainable: ['head/**', 'last(1)']
            epochs: 9
            onEnter: restoreBest
            advanceOn: {metric: accuracy, patience: 3, minDelta: 0.002}
