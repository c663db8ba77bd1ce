"""Full fine-tuning of DistilBERT for NER with the defaults of transformers' Trainer: AdamW at 5e-5 with linear decay,
batches of 8, three epochs. Batches are grouped by length."""
import json, random, sys
import torch
from transformers import AutoModelForTokenClassification, AutoTokenizer

NAME, EPOCHS = 'distilbert/distilbert-base-cased', 3
torch.set_num_threads(1), torch.manual_seed(0), random.seed(0)
rows = [json.loads(line) for line in open(json.load(open(sys.argv[1]))['data'])]
tags = sorted({tag for row in rows for tag in row['tags']})
tokenizer, model = AutoTokenizer.from_pretrained(NAME), AutoModelForTokenClassification.from_pretrained(NAME, num_labels=len(tags))


def batches(split):
    ordered = sorted((row for row in rows if row['split'] == split), key=lambda row: len(row['tokens']))
    for start in range(0, len(ordered), 8):
        part = ordered[start:start + 8]
        batch = tokenizer([row['tokens'] for row in part], is_split_into_words=True, padding=True, return_tensors='pt')
        labels = torch.full_like(batch.input_ids, -100)
        for index, row in enumerate(part):
            for word, tag in enumerate(row['tags']):
                labels[index, batch.word_to_tokens(index, word).start] = tags.index(tag)
        yield dict(input_ids=batch.input_ids, attention_mask=batch.attention_mask, labels=labels)


def entities(labels):
    spans = []
    for position, tag in enumerate(tags[label] for label in labels):
        if tag[0] == 'I' and spans and spans[-1][1:] == [position, tag[2:]]:
            spans[-1][1] += 1
        elif tag != 'O':
            spans.append([position, position + 1, tag[2:]])
    return set(map(tuple, spans))


train = list(batches('train'))
optimizer = torch.optim.AdamW(model.train().parameters(), lr=5e-5, weight_decay=0, fused=True)
scheduler = torch.optim.lr_scheduler.LinearLR(optimizer, 1, 0, EPOCHS * len(train))
for _ in range(EPOCHS):
    for batch in random.sample(train, len(train)):
        model(**batch).loss.backward()
        torch.nn.utils.clip_grad_norm_(model.parameters(), 1)
        optimizer.step(), scheduler.step(), optimizer.zero_grad()

correct = total = 0
with torch.no_grad():
    for batch in batches('test'):
        for predicted, labels in zip(model.eval()(**batch).logits.argmax(-1), batch['labels']):
            found, expected = entities(predicted[labels >= 0]), entities(labels[labels >= 0])
            correct, total = correct + len(found & expected), total + len(found) + len(expected)
print(json.dumps(dict(entityF1=2 * correct / total)))
