# Generated from package.json by `npm run generate`. Do not edit.
apiVersion: v2
name: thaw
description: Deterministic, fault-tolerant fine-tuning of pretrained image,
  video and language models on one machine or Kubernetes
type: application
version: 0.9.0-dev
appVersion: 0.9.0-dev
