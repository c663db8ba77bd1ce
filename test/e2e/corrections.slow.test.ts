// A stage diverges, and the user does what the error says.

import assert from 'node:assert/strict';
import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { fieldPath } from '@thaw/job/set-fields.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { parseDocument } from 'yaml';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { eventsOf, runThaw, thawOutput } from '../support/thaw-process.ts';

const stages = [
  { name: 'head', trainable: ['head/**'], epochs: 2 },
  { name: 'all', trainable: ['head/**', 'backbone/**'], epochs: 3, learningRate: 1e4, onEnter: 'restoreBest' },
];

it('a corrected run has the same weights on one and three trainers, with or without its job state', {
  skip: await skipWithoutEngine(),
}, async (context) => {
  const cwd = await temporaryFolder(context);
  // With one step per epoch, the ruined weights reach a checkpoint before the validation fails.
  const file = await writeTinyJob(cwd, {
    images: { perClass: 12 },
    changes: { spec: { train: { schedule: { stages } } } },
  });
  const { said } = await runThaw(['run', 'job.yaml', '--out', 'one'], { cwd });
  const advice = /NonFinite.* set (\S+) to (\S+) in the job file.*`\S*thaw (run --resume one)`/;
  const [, field = '', value, command = ''] = advice.exec(said.replaceAll(/\s+/g, ' ')) ?? assert.fail(said);
  await cp(path.join(cwd, 'one'), path.join(cwd, 'three'), { recursive: true });
  await rm(resultFiles(path.join(cwd, 'three')).broker, { recursive: true });
  await thawOutput(['run', '--resume', 'three', '--trainers', '3', '--set', `${field}=${value}`], { cwd });

  const job = parseDocument(await readFile(file, 'utf8'));
  job.setIn(fieldPath(field), Number(value));
  await writeFile(file, String(job));
  const resumed = await runThaw([...command.split(' '), '--json'], { cwd });
  assert.equal(resumed.status, 0, resumed.said);
  assert.ok(!eventsOf(resumed.stdout).some(({ kind, stage }) => kind === 'stageStarted' && stage === 0));

  const [one, three] = [await reportIn(cwd, 'one'), await reportIn(cwd, 'three')];
  assert.equal(three.weightsDigest, one.weightsDigest);
  for (const { corrections = [] } of [one, three])
    assert.deepEqual(
      corrections.map(({ step: _, ...change }) => change),
      [{ field: 'learningRate', stage: 'all', from: 1e4, to: 1e-3 }],
    );
});
