# Classifies your own videos from an S3 bucket on a GPU cluster, with V-JEPA 2 (Meta, MIT license) and default
# settings. docs/videos-on-gpus.md has the steps.
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: videos
spec:
  task: videoClassification
  model:
    source: hf:facebook/vjepa2-vitl-fpc64-256
  data:
    source: s3://videos/clips                 # your bucket and folder
  output:
    modelUri: s3://videos/models/videos       # an empty folder for the trained model
  trainers:
    replicas: 2
    gpus: 1
  coordinator:
    envFrom: [{secretRef: {name: s3}}]        # only the coordinator gets the credentials
