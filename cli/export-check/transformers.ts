// Runs the merged weights in transformers, using the Python on the user's PATH.

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fixedDate } from '@thaw/tasks/modalities/texts/chat-template.ts';
import type { ExportRuntime, RuntimeOutput } from './export-runtime.ts';
import { missingCode, withExternalProcess } from './external-process.ts';

/** Reads prompts from the file in the first argument and writes outputs to the file in the second. */
const script = `
import sys
sys.path = [folder for folder in sys.path if folder]  # Nothing is imported from the working folder.
import json
try:
    import transformers, torch
    from transformers import AutoModelForCausalLM, AutoTokenizer
except ImportError:
    sys.exit(${missingCode})

with open(sys.argv[1], encoding="utf-8") as file:
    wanted = json.load(file)
torch.set_num_threads(1)
own = dict(local_files_only=True, trust_remote_code=False)
tokenizer = AutoTokenizer.from_pretrained(wanted["folder"], **own)
model = AutoModelForCausalLM.from_pretrained(wanted["folder"], **own).float().eval()
ends = model.generation_config.eos_token_id
ends = ends if isinstance(ends, list) else [ends]
style = dict(add_generation_prompt=True)
template = tokenizer.get_chat_template() if tokenizer.chat_template else ""
if "strftime_now" in template or "date_string" in template:  # Pin the date for the comparison.
    style["chat_template"] = wanted["fixedDate"] + template
greedy = dict(do_sample=False, num_beams=1, repetition_penalty=1.0, output_logits=True, return_dict_in_generate=True)
answers = []
for one in wanted["questions"]:
    prompt = one["prompt"]
    if isinstance(prompt, str):
        text, question = prompt, tokenizer(prompt)["input_ids"]
    else:
        text = tokenizer.apply_chat_template(prompt, tokenize=False, **style)
        question = tokenizer.apply_chat_template(prompt, tokenize=True, return_dict=True, **style)["input_ids"]
    answer, likeliest = [], []
    most = min(one["tokensMax"], wanted["contextLength"] - len(question))
    if question and most > 0:
        given = torch.tensor([question])
        written = model.generate(given, attention_mask=torch.ones_like(given), max_new_tokens=most, **greedy)
        answer = written.sequences[0, len(question):].tolist()
        for logits in written.logits:
            values, tokens = logits[0].double().log_softmax(-1).nan_to_num(-1e30).topk(wanted["listed"])
            likeliest.append(list(zip(tokens.tolist(), values.tolist())))
    ended = bool(answer) and answer[-1] in ends
    answers.append(dict(text=text, question=question, answer=answer, likeliest=likeliest, isEnded=ended))
with open(sys.argv[2], "w", encoding="utf-8") as file:
    json.dump(answers, file)
`;

export const transformers: ExportRuntime = {
  format: 'safetensors',
  name: 'transformers',
  needs: 'python3 with transformers and torch on PATH',
  files: ({ safetensors, transformersConfig }) => [safetensors, transformersConfig],
  async generate({ files, questions, contextLength, listed, folder, env, signal }) {
    const [requestFile, outputFile] = [path.join(folder, 'request.json'), path.join(folder, 'outputs.json')];
    await writeFile(
      requestFile,
      JSON.stringify({ folder: files.modelFolder, questions, contextLength, listed, fixedDate }),
    );
    const offline = { env: { ...env, HF_HUB_OFFLINE: '1' }, signal };
    return withExternalProcess(['python3', '-c', script, requestFile, outputFile], offline, async (child) => {
      await child.exited;
      return JSON.parse(await readFile(outputFile, 'utf8')) as RuntimeOutput[];
    });
  },
};
