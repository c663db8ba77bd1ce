# Named entity recognition (NER) of people, locations and landforms. The dataset has 1,500 definitions and usage
# examples from WordNet 3.1 (WordNet license, free for any use), labeled by a rule that matches the names in WordNet.
# DistilBERT (Apache-2.0) reaches a test F1 of 90%, versus 81% for a lookup of the training set's entities.
#
# Run it: ./thaw run examples/names.yaml
# then:   echo "Ada Lovelace was born in London" | ./thaw predict out/names
task: tokenClassification
model: hf:distilbert/distilbert-base-cased
data: example:names
train: {schedule: {preset: last-blocks, epochs: 3}}
