# Supervised fine-tuning (SFT) of SmolLM2 (Apache-2.0), a small chat model from the Hugging Face Hub. The pretrained
# model answers in free-form sentences. It learns a fixed format: `Peru | capital: Lima`, or `Peru | capital: not said`
# if the context lacks the answer. The 492 conversations come from example:country-questions, which is generated from
# the npm package countries-list (MIT).
#
# Run it: ./thaw run examples/chat.yaml
# then:   ./thaw generate out/chat "Peru lies in South America. It is governed from Lima. What is the capital of Peru?"
apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata:
  name: chat
spec:
  task: chat
  model:
    source: hf:HuggingFaceTB/SmolLM2-135M-Instruct
    adapters: {rank: 8}
  data:
    source: example:country-chat
    shards: 4
  train:
    seed: 1
    schedule: {preset: full, epochs: 1}
  trainers: {replicas: 2, min: 1, max: 4}
