"""Prints the CPU seconds of two prefills and of one decoded token. Usage: prefill.py MODEL TOKENS_JSON DECODED"""

import json, sys, time, torch, transformers

torch.set_num_threads(1)
torch.set_grad_enabled(False)
model = transformers.AutoModelForCausalLM.from_pretrained(sys.argv[1], dtype=torch.float32)
question, decoded, times = json.loads(sys.argv[2]), int(sys.argv[3]), []
for _ in range(2):
    begun = time.process_time()
    kept = model(torch.tensor([question]), logits_to_keep=1).past_key_values
    times.append(time.process_time() - begun)
begun = time.process_time()
for token in question[:decoded]:
    model(torch.tensor([[token]]), past_key_values=kept)
print(json.dumps([*times, (time.process_time() - begun) / decoded]))
