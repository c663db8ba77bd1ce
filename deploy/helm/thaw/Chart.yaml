# Made from package.json by `npm run generate`; change it there.
apiVersion: v2
name: thaw
description: Fine-tunes pretrained networks in stages, on one machine or a
  cluster, to the same bits for any number of trainers
type: application
version: 0.2.0
appVersion: 0.2.0
