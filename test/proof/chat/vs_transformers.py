"""Computes transformers' tokens and loss for the conversations and sequences that vs-transformers.ts wrote."""

import json
import sys

import torch
import transformers

told = json.load(open(sys.argv[1]))
lines = [json.loads(line) for line in open(told["list"])]
# AutoTokenizer in transformers 5 rebuilds GPT-2 tokenizers and drops the extra steps in tokenizer.json.
tokenizer = transformers.PreTrainedTokenizerFast(tokenizer_file=told["tokenizer"]["tokenizer"])
tokenizer.chat_template = json.load(open(told["tokenizer"]["config"]))["chat_template"]
same = 0
for row in told["rows"]:
    messages = lines[int(row["id"].split(":")[1]) - 1]["messages"]
    expected = tokenizer.apply_chat_template(messages, tokenize=True, return_dict=True)["input_ids"]
    found = [token for token in row["tokens"] if token >= 0]
    same += found == expected[: len(row["tokens"])]
print(f"{same} of {len(told['rows'])} conversations have the same tokens as in transformers")
model = transformers.AutoModelForCausalLM.from_pretrained(told["model"], dtype=torch.float32).eval()
for row, loss in zip(told["rows"], told["losses"]):
    count = sum(token >= 0 for token in row["tokens"])
    ids = torch.tensor([row["tokens"][:count]])
    labels = torch.where(torch.tensor([row["learned"][:count]]) == 1, ids, -100)
    with torch.no_grad():
        expected = model(input_ids=ids, labels=labels).loss.item()
    learned = tokenizer.decode([t for t, l in zip(row["tokens"], row["learned"]) if l])
    print(f"{learned!r}: loss {loss:.6f}, in transformers {expected:.6f}")
