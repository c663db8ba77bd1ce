"""One forward pass of a transformers encoder over a CSV file's texts, in length-sorted batches of 32."""
import csv, json, sys, time
import torch, transformers

options = json.load(open(sys.argv[1]))
torch.set_num_threads(1)
tokenizer = transformers.AutoTokenizer.from_pretrained(options['model'])
model = transformers.AutoModel.from_pretrained(options['model']).eval()
texts = [row['text'] for row in csv.DictReader(open(options['data'], newline=''))]
rows = sorted(tokenizer(texts, truncation=True, max_length=options['tokens']).input_ids, key=len)
batches = [tokenizer.pad({'input_ids': rows[start:start + 32]}, return_tensors='pt') for start in range(0, len(rows), 32)]
began = time.process_time()
with torch.inference_mode():
    for batch in batches:
        (model(**batch).last_hidden_state * batch.attention_mask[..., None]).sum(1)
seconds = time.process_time() - began
print(json.dumps(dict(seconds=seconds, meanTokens=sum(map(len, rows)) / len(rows), version=f'transformers {transformers.__version__}')))
