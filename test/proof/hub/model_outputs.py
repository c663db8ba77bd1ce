# Reference outputs from transformers: `python model_outputs.py JOB OUT`. JOB is JSON: {model, strings, rows, pixels,
# size}. OUT.json receives the tokens of the strings. OUT receives float64 outputs for the token sequences (-1 is
# padding) or the preprocessed pixels: the logits, or the last hidden state if the model has no head.

import json
import sys

import numpy as np
import torch
import transformers
from huggingface_hub import hf_hub_download
from tokenizers import Tokenizer

job_file, out = sys.argv[1:]
job = json.load(open(job_file))
name = job["model"]
config = transformers.AutoConfig.from_pretrained(name)
kind = getattr(transformers, config.architectures[0])
if kind.__name__.endswith("MaskedLM"):
    kind = transformers.AutoModel
model = kind.from_pretrained(name).eval().double()
if "pixels" in job:
    pixels = np.fromfile(job["pixels"], dtype=np.float32).reshape(job["shape"])
    given = {"pixel_values": torch.from_numpy(pixels).permute(0, 3, 1, 2).double()}
else:
    # AutoTokenizer rebuilds GPT-2 tokenizers and drops the per-digit splitting in SmolLM2's tokenizer.json.
    tokenizer = Tokenizer.from_file(hf_hub_download(name, "tokenizer.json"))
    json.dump([tokenizer.encode(text).ids for text in job["strings"]], open(f"{out}.json", "w"))
    rows = torch.tensor(job["rows"])
    absent = rows < 0
    filled = torch.where(absent, config.pad_token_id or 0, rows)
    given = {"input_ids": filled, "attention_mask": (~absent).long()}
with torch.no_grad():
    found = model(**given)
output = found.logits if "logits" in found else found.last_hidden_state
output.numpy().tofile(out)
