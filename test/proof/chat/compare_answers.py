"""Checks that a trained model in transformers, and its adapters in PEFT, give the same answers as Thaw.

Usage: `python compare_answers.py OUT ANSWERS [COUNT]`, with ANSWERS from answer-format.ts. Needs transformers and PEFT.
"""

import json
import sys

import peft
import torch
import transformers

out, answers, count = [*sys.argv[1:], "20"][:3]
base = "HuggingFaceTB/SmolLM2-135M-Instruct"
tokenizer = transformers.AutoTokenizer.from_pretrained(f"{out}/model")
whole = transformers.AutoModelForCausalLM.from_pretrained(f"{out}/model", dtype=torch.float32).eval()
plain = transformers.AutoModelForCausalLM.from_pretrained(base, dtype=torch.float32)
adapted = peft.PeftModel.from_pretrained(plain, f"{out}/model/adapter").eval()
told = [json.loads(line) for line in open(answers)][: int(count)]
same, apart = {"transformers": 0, "PEFT": 0}, 0.0
for one in told:
    asked = [{"role": "user", "content": one["asked"]}]
    given = tokenizer.apply_chat_template(asked, add_generation_prompt=True, return_tensors="pt", return_dict=True)
    with torch.no_grad():
        apart = max(apart, (whole(**given).logits - adapted(**given).logits).abs().max().item())
        for name, model in (("transformers", whole), ("PEFT", adapted)):
            written = model.generate(**given, max_new_tokens=24, do_sample=False, pad_token_id=tokenizer.eos_token_id)
            found = tokenizer.decode(written[0, given["input_ids"].shape[1] :], skip_special_tokens=True)
            same[name] += found == one["found"]
print(f"identical answers out of {len(told)}: {same}; max logit difference between the two {apart:.1e}")
