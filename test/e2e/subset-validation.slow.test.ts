// Validation within epochs on real trainers. A preloaded script scales the rule's sizes down to a tiny dataset.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { reportIn } from '../support/determinism.ts';
import { flashInput, writeFlashClips, writeShallowModel } from '../support/fixtures/flash-clips.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { eventsOf, thawOutput } from '../support/thaw-process.ts';

const cwd = await temporaryFolder({ after });
const preload = String.raw`const vm = require('node:vm');
vm.Script = class extends vm.Script {
  constructor(source, options) {
    const scaled = source.replace(/\b(subsetSamples|intervalSamplesMin) = \d\w*/g, '$1 = 6');
    super(scaled, scaled === source ? options : { ...options, cachedData: undefined });
  }
};`;

async function run(out: string, trainers: number, env: NodeJS.ProcessEnv = {}) {
  await thawOutput(['run', 'job.yaml', '--trainers', String(trainers), '--out', out], { cwd, env });
  const events = eventsOf(await readFile(path.join(cwd, out, 'events.jsonl'), 'utf8'));
  const { stages } = await reportIn(path.join(cwd, out));
  return {
    points: events.flatMap((one) =>
      one.kind === 'subsetEvaluated'
        ? [{ step: Number(one.step) - Number(stages[0]?.steps), ...Object(one.validation) }]
        : [],
    ),
    epochs: stages[1]?.history.map(({ loss, stateDigest, validation }) => [loss, stateDigest, validation]),
  };
}

it('validations within epochs change no weights, and are equal on one and two trainers', async () => {
  await writeFlashClips(cwd);
  await writeShallowModel(path.join(cwd, 'model'));
  const job = {
    task: 'videoClassification',
    model: { source: 'file:model', input: flashInput },
    data: { source: 'file:flashes.csv', shards: 2 },
    train: { microBatch: 2, localSteps: 3, schedule: { preset: 'lp-lora', epochs: 2 } },
  };
  const files = { 'job.yaml': JSON.stringify(job), 'preload.cjs': preload };
  for (const [name, text] of Object.entries(files)) await writeFile(path.join(cwd, name), text);
  const env = { NODE_OPTIONS: `--require ${JSON.stringify(path.join(cwd, 'preload.cjs'))}` };
  const alone = await run('alone', 1, env);
  assert.deepEqual(
    alone.points.map(({ step, count }) => [step, count]),
    [0, 3, 6, 11, 14].map((step) => [step, 6]),
  );
  assert.deepEqual(await run('two', 2, env), alone);
  assert.deepEqual(await run('plain', 1), { ...alone, points: [] });
});
