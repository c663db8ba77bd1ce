// Runs a classifier trained on short texts on texts of any length, and compares transformers and onnxruntime with `thaw
// predict`. Texts go through the exported tokenizer, and the longest exceed the model's maximum sequence length. Takes
// a few minutes.
// Usage: `node --import tsx test/proof/texts/long-texts.ts [--source NAME]`

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { stringify } from 'yaml';
import { exportPythons } from '../../support/exported-predictions.ts';
import type { Python } from '../../support/python.ts';
import { runThaw } from '../../support/thaw-process.ts';
import { textPython } from '../../support/torch.ts';
import { inFolder } from './vs-transformers.ts';

const distanceMax = 1e-4;

const { values } = parseArgs({
  options: { source: { type: 'string', default: 'sentence-transformers/all-MiniLM-L6-v2' } },
});

const kitchen = ['soup', 'onion', 'butter', 'oven', 'salt'];
const weather = ['rain', 'storm', 'frost', 'fog', 'hail'];
const sentence = (i: number): string =>
  i % 2 === 0
    ? `She put ${kitchen[i % 5]} and ${kitchen[(3 * i + 1) % 5]} into dish ${i}.`
    : `There was ${weather[i % 5]} and then ${weather[(3 * i + 1) % 5]} on day ${i}.`;
/** Sentences per text, of about ten tokens each. */
const lengths = [1, 2, 5, 12, 30, 60, 100];

interface Answer {
  readonly probabilities: Readonly<Record<string, number>>;
  readonly cut?: { readonly tokens: number; readonly read: number };
}

await inFolder(async (folder) => {
  const [transformers, programs] = [await textPython(), await exportPythons()];
  assert.ok(typeof transformers !== 'string' && typeof programs !== 'string', `${transformers} ${programs}`);
  const rows = Array.from({ length: 60 }, (_, i) => ({
    text: sentence(i),
    label: i % 2 === 0 ? 'cooking' : 'weather',
  }));
  await writeFile(path.join(folder, 'short.jsonl'), rows.map((row) => JSON.stringify(row)).join('\n'));
  const job = {
    task: 'textClassification',
    model: { source: `hf:${values.source}` },
    data: { source: 'file:short.jsonl', shards: 2 },
    train: {
      microBatch: 4,
      optimizer: { adam: { learningRate: 0.01 } },
      schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 3 }] },
    },
    output: { formats: ['safetensors', 'onnx'] },
  };
  await writeFile(path.join(folder, 'job.yaml'), stringify(job));
  await thaw(folder, 'run', 'job.yaml', '--out', 'out', '--trainers', '1');
  const texts = lengths.flatMap((length) =>
    [0, 1].map((last) => Array.from({ length }, (_, i) => sentence(i < length - 1 ? 2 * i + 60 : 90 + last)).join(' ')),
  );
  await writeFile(path.join(folder, 'texts.jsonl'), texts.map((text) => JSON.stringify({ text })).join('\n'));
  const lines = (await thaw(folder, 'predict', 'out', 'texts.jsonl', '--json')).trim().split('\n');
  const answers = lines.map((line) => JSON.parse(line) as Answer);
  const asked = [path.join(folder, 'out', 'model'), path.join(folder, 'texts.jsonl'), path.join(folder, 'ids.json')];
  for (const [program, python] of Object.entries({ transformers, onnxruntime: programs.onnxruntime })) {
    const found = await answersOf(python, program, asked);
    const apart = found.map(({ probabilities }, i) =>
      Math.max(
        ...Object.entries(probabilities).map(([name, one]) => Math.abs(one - (answers[i]?.probabilities[name] ?? 9))),
      ),
    );
    const tokens = found.map((one, i) => `${one.tokens}${answers[i]?.cut ? ` of ${answers[i]?.cut?.tokens}` : ''}`);
    console.log(
      `${program}: texts of ${tokens.join(', ')} tokens, largest difference ${Math.max(...apart).toExponential(1)}`,
    );
    assert.ok(Math.max(...apart) <= distanceMax, apart.join(' '));
    assert.deepEqual(found.map((one) => one.tokens), answers.map(({ cut }, i) => cut?.read ?? found[i]?.tokens)); // biome-ignore format: one line
  }
  assert.ok(answers.at(-1)?.cut, 'the longest text must exceed the maximum sequence length');
});

type Found = Answer & { readonly tokens: number };

async function answersOf(python: Python, program: string, asked: readonly string[]): Promise<Found[]> {
  const said = await python.run(path.join(import.meta.dirname, 'long_texts.py'), [program, ...asked]);
  return JSON.parse(said.trim().split('\n').at(-1) ?? '');
}

async function thaw(folder: string, ...args: string[]): Promise<string> {
  const { status, stdout, said } = await runThaw(args, { cwd: folder });
  assert.equal(status, 0, said);
  return stdout;
}
