// Validation within epochs on real trainers.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { reportIn } from '../support/determinism.ts';
import { flashInput, writeFlashClips, writeShallowModel } from '../support/fixtures/flash-clips.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { eventsOf, thawOutput } from '../support/thaw-process.ts';

const cwd = await temporaryFolder({ after });

async function run(out: string, trainers: number, fields: readonly string[] = []) {
  await thawOutput(['run', 'job.yaml', '--trainers', String(trainers), '--out', out, ...fields], { cwd });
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
    data: { source: 'file:flashes.csv', split: { official: true }, shards: 2 },
    train: { microBatch: 2, localSteps: 3, schedule: { preset: 'lp-lora', epochs: 2 } },
  };
  await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));
  const interval = ['--set', 'train.schedule.validationInterval=6'];
  const alone = await run('alone', 1, interval);
  assert.deepEqual(
    alone.points.map(({ step, count }) => [step, count]),
    [0, 3, 6, 11, 14].map((step) => [step, 6]),
  );
  assert.deepEqual(await run('two', 2, interval), alone);
  assert.deepEqual(await run('plain', 1), { ...alone, points: [] });
});
