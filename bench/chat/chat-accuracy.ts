// Counts a model's answers that match a JSONL file exactly, and those that have the right format. It prints one answer
// per line to stdout, for compare_answers.py.
// Usage: `node --import tsx bench/chat/chat-accuracy.ts JSONL OUT|hf:MODEL [COUNT] > ANSWERS`

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { openTrainedModel } from '@thaw/cli/inference/open-trained-model.ts';
import type { Turn } from '@thaw/common/modalities/texts/conversation.ts';
import { parseConversation } from '@thaw/datasets/testing/parse-conversation.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import type { InferenceModel } from '@thaw/trainer/inference/messages.ts';
import { openModel } from '@thaw/trainer/inference/model-runner.ts';
import { cacheDirectory } from '../../services/setup/locations.mjs';

const [list = '', model = '', count = '60'] = process.argv.slice(2);
const form = /^[^|]+ \| (capital|language|money): [^|]+$/;

async function opened(): Promise<Omit<InferenceModel, 'engine' | 'threads'>> {
  if (!model.startsWith('hf:')) return openTrainedModel(path.resolve(model));
  const source = await openModelSource(model, { baseDirectory: '.', cacheDirectory: cacheDirectory(process.env) });
  const preprocessing = { tokens: 128, chat: { end: null }, tokenizer: source.tokenizer };
  return { ...source, task: 'chat', preprocessing, loss: { kind: 'nextToken' }, temperature: 1 };
}

const runner = await openModel({ ...(await opened()), engine: 'tensorflow', threads: 2 });
const lines = (await readFile(list, 'utf8')).trim().split('\n').slice(0, Number(count));
let [inForm, right] = [0, 0];
for (const line of lines) {
  const [asked, answered] = (parseConversation(JSON.parse(line)) as readonly Turn[]).map(({ content }) => content);
  const request = { text: asked as string, tokens: 24, temperature: 0, topP: 1, seed: 1 };
  const { text: found, isEnded } = await runner.generate(request, () => undefined, () => false); // biome-ignore format: one call
  const isInForm = isEnded && form.test(found);
  inForm += Number(isInForm);
  right += Number(isInForm && found === answered);
  console.log(JSON.stringify({ asked, found, expected: answered }));
}
console.error(`${model}: ${inForm} of ${lines.length} correctly formatted, ${right} exact matches`);
