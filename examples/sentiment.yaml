# Text regression: predicts a sentiment score from -4 to 4. The dataset, from the PyPI package vaderSentiment (MIT), has
# 1,450 sentences from product reviews (Hu and Liu, 2004), each with the mean of 20 people's ratings (Hutto and Gilbert,
# 2014). On the test set, DistilBERT (Apache-2.0) has a mean absolute error of 0.82 and R² 0.52, versus 1.14 and 0.25
# for a bag of words (TF-IDF and ridge regression).
#
# Run it: ./thaw run examples/sentiment.yaml
# then:   echo "It broke after a week." | ./thaw predict out/sentiment
task: textRegression
model: hf:distilbert/distilbert-base-uncased
data: {source: 'example:rated-sentences', shards: 2}
train: {schedule: {preset: last-blocks, epochs: 3}}
