// Checks that a published chat model, exported to ONNX without training, generates the same greedy tokens in
// transformers.js as in Thaw. Needs @huggingface/transformers on NODE_PATH.
// Usage: `node --import tsx test/proof/chat/in-transformers-js.ts FOLDER [hf:OWNER/NAME]`

import assert from 'node:assert/strict';
import path from 'node:path';
import { transformersJs } from '@thaw/cli/export-check/transformers-js.ts';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { textModality } from '@thaw/common/modalities/texts/texts.ts';
import { openChatTokenizer } from '@thaw/common/modalities/texts/tokenize.ts';
import { replaceHead } from '@thaw/common/model/head.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { makeFolder } from '@thaw/common/system/write-file.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { writeModel } from '@thaw/models/write-model.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';

const [given = '.', source = 'hf:HuggingFaceTB/SmolLM2-135M-Instruct'] = process.argv.slice(2);
const [folder, places, tokensMax] = [path.resolve(given), 96, 24];
const asked = [
  'What is the capital of Peru?',
  'Write a line about snow.',
  'Où est São Tomé? 日本 🙂',
  'What is 12 + 30?',
];
const conversations = asked.map((content) => [{ role: 'user', content }]);

const files = resultFiles(folder);
const opened = await openModelSource(source, { baseDirectory: '.', cacheDirectory: cacheDirectory(process.env) });
const { weights, tokenizer = assert.fail('expected a text model'), transformersConfig, digest } = opened;
const head = [{ kind: 'vocabulary' }, { kind: 'activation', activation: 'softmax' }] as const;
const graph = replaceHead(opened.graph, { cut: opened.defaultCut, head, inputShape: [places] });
const network = {
  ...({ task: 'chat', graph, weights, weightsDigest: digest, tokenizer, transformersConfig } as const),
  ...{ classes: [], preprocessing: {}, temperature: 1 },
};
await makeFolder(files.modelFolder);
await writeModel(folder, network, { formats: ['onnx'], endedAt: 0 });
const questions = conversations.map((turns) => ({ asked: turns, tokensMax }));
const { signal } = new AbortController();
const answering = transformersJs.ask({ files, questions, places, listed: 1, folder, env: process.env, signal });

const { template, encodePart, decode, end } = await openChatTokenizer(tokenizer);
const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
const reader = engine.loadModel(graph, weights, textModality.toInput({ tokens: places })).generator({ places });
const answers = (await answering) ?? assert.fail(`found no ${transformersJs.needs}`);
for (const [i, turns] of conversations.entries()) {
  const question = encodePart(template(turns, true));
  const answer: number[] = [];
  reader.restart();
  while (answer.length < tokensMax && answer.at(-1) !== end) {
    const logits = reader.read(answer.length === 0 ? question : answer.slice(-1));
    answer.push(logits.indexOf(logits.reduce((a, b) => Math.max(a, b))));
  }
  assert.deepEqual([answers[i]?.question, answers[i]?.answer], [question, answer]);
  console.log(`the same ${question.length} + ${answer.length} tokens: ${JSON.stringify(decode(answer))}`);
}
