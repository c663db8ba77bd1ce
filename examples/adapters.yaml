# LoRA on the last two blocks of DistilBERT (Apache-2.0): 0.8 million trainable parameters instead of 15 million. It
# uses the dataset of definitions.yaml and reaches the same test accuracy, 94%. A bag-of-words baseline reaches about
# 75%.
#
# Run it: ./thaw run examples/adapters.yaml
# then:   echo "a large bird that cannot fly" | ./thaw predict out/adapters
task: textClassification
model: {source: 'hf:distilbert/distilbert-base-uncased', adapters: {layers: ['last(2)']}}
data: {source: 'example:definitions', shards: 2}
train: {schedule: {preset: full, epochs: 3}}
