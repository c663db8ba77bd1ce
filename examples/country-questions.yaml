# Extractive question answering, including unanswerable questions. DistilBERT (Apache-2.0) from the Hugging Face Hub,
# already trained on SQuAD, is fine-tuned on 492 synthetic questions about the capitals, languages and currencies of 246
# countries, from the npm package countries-list (MIT). The contexts are also generated from a few sentences, so the
# metrics do not carry over to other texts.
#
# Run it: ./thaw run examples/country-questions.yaml
# then:   ./thaw predict out/country-questions --question "What is the capital of Peru?" --context "Peru is governed from Lima."
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: country-questions
spec:
  task: questionAnswering
  model:
    source: hf:distilbert/distilbert-base-cased-distilled-squad
  data:
    source: example:country-questions
    shards: 2
  train:
    seed: 7
    microBatch: 8
    optimizer: {adamw: {learningRate: 1e-4}}
    schedule:
      stages:
        - name: last-block
          trainable: ['head/**', 'last(1)']
          epochs: 3
          warmup: 10
          curve: cosine
  trainers: {replicas: 2, min: 1, max: 2}
