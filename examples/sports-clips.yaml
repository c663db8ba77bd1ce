# A template for your own videos: classifies sports clips with a frozen 3D backbone. In Keras:
#
#   x = GlobalAveragePooling3D()(base.output); x = Dense(256, activation='relu')(x); out = Dense(n, activation='softmax')(x)
#   model.compile(Adam(1e-3), 'categorical_crossentropy', ['accuracy']); model.fit(train, validation_data=val, epochs=10)
#
# Put the videos next to this file, one folder per sport: sports/archery/one.mp4, sports/boxing/two.avi. You can also
# use a CSV file with path, label, start, end, group and split, or the `path label` lines of Kinetics and UCF101. Then:
#
#   ./thaw data check examples/sports-clips.yaml      lists missing and corrupt files
#   ./thaw plan examples/sports-clips.yaml --measure  estimates the run time and the speedup from more trainers
#   ./thaw run examples/sports-clips.yaml
#
# camera-moves.yaml does the same with a dataset that Thaw downloads. To use C3D weights from a Keras file, set
# `source: file:c3d.h5`.
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: sports-clips
spec:
  task: videoClassification
  model:
    source: hf:timm/resnet50.a1_in1k
    input: {frames: 16, size: 112}
    head:
      - globalAveragePooling: {}
      - dense: {units: 256, activation: relu}
  data:
    source: file:sports
    split: {train: 0.8, validation: 0.1, test: 0.1}
    maxBadSamples: 0.05
  train:
    optimizer: {adam: {learningRate: 1e-3}}
    schedule:
      stages:
        - name: head
          trainable: ['head/**']
          epochs: 10
  # Autoscaling minimizes the run time: more trainers for the first pass over the videos, fewer afterwards.
  trainers: {replicas: 1, max: 16, autoscale: {}}
