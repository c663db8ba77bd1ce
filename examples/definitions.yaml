# Text classification: predicts the category of a definition, such as animal, plant or place. DistilBERT (Apache-2.0)
# from the Hugging Face Hub is fine-tuned on 1,600 definitions in eight classes from WordNet 3.1 (WordNet license, free
# for any use). Test accuracy is about 94%, versus about 75% for a bag of words (TF-IDF and logistic regression) on the
# same split. If keywords alone determine the class, as with many kinds of spam, a bag of words is as accurate and
# trains in a second.
#
# Run it: ./thaw run examples/definitions.yaml
# then:   echo "a large bird that cannot fly" | ./thaw predict out/definitions
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: definitions
spec:
  task: textClassification
  model:
    source: hf:distilbert/distilbert-base-uncased
  data:
    source: example:definitions
    shards: 2
  train:
    seed: 7
    microBatch: 8
    optimizer: {adamw: {learningRate: 1e-4}}
    schedule:
      stages:
        - name: head
          trainable: ['head/**']
          epochs: 5
          learningRate: 1e-3
        - name: last-two-blocks
          trainable: ['head/**', 'last(2)']
          epochs: 2
          warmup: 20
          curve: cosine
  trainers: {replicas: 2, min: 1, max: 2}
