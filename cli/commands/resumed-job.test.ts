import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { aPreparedJob } from '@thaw/coordinator/testing/a-prepared-job.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { resumedJob } from './resumed-job.ts';
import type { RunOptions } from './run-options.ts';

const edited = aTinyJob({ spec: { train: { optimizer: { adam: { learningRate: 0.5 } } } } });
const set = ['epochs=1', 'train.optimizer.adam.learningRate=9'];

for (const { what, text = edited, code = 'TrainerLost', given = null, rate, notice = /^$/ } of [
  { what: 'ignores a new comment', text: `${aTinyJob()}# note\n`, rate: 9 },
  { what: 'reports an edit that it does not apply', rate: 9, notice: /edited.*`thaw run job\.yaml --resume out`/ },
  { what: 'reports a job file that is no longer YAML', text: '{{ *a', rate: 9, notice: /edited/ },
  { what: 'applies an edit after a divergence', code: 'NonFinite', rate: 0.5, notice: /with the edited job\.yaml/ },
  { what: 'applies the edit of a named file', given: 'job.yaml', rate: 0.5 },
]) {
  it(`thaw run --resume ${what}`, async (context) => {
    const cwd = await temporaryFolder(context);
    const out = path.join(cwd, 'out');
    await writeSavedJob(
      out,
      { jobText: aTinyJob(), fileName: 'job.yaml', baseDir: cwd, set },
      aPreparedJob({ stages: [aStage()] }),
    );
    await writeJobMarker(out, { uid: 'a', name: 'tiny', jobDigest: '', pid: null, state: 'Failed' });
    await writeFile(path.join(out, 'events.jsonl'), `${JSON.stringify({ kind: 'jobFailed', code })}\n`);
    await writeFile(path.join(cwd, 'job.yaml'), text);
    const options = { resume: 'out', set: [] } as unknown as RunOptions;
    const chosen = await resumedJob(capturedWorld({ cwd, cacheDirectory: cwd }), given, options);
    const { optimizer, schedule } = chosen.parsed.job.spec.train;
    assert.deepEqual([optimizer?.adam?.learningRate, schedule?.stages?.[0]?.epochs], [rate, 1]);
    assert.match(chosen.notice ?? '', notice);
  });
}

it('thaw run --resume keeps --fresh, and replaces an earlier --epochs', async (context) => {
  const cwd = await temporaryFolder(context);
  const text = { jobText: aTinyJob(), fileName: 'job.yaml', baseDir: cwd, set };
  await writeSavedJob(path.join(cwd, 'out'), text, aPreparedJob({ stages: [aStage()] }), [], 1234);
  const options = { resume: 'out', set: [], epochs: 2 } as unknown as RunOptions;
  const { parsed, stagesSince } = await resumedJob(capturedWorld({ cwd, cacheDirectory: cwd }), null, options);
  assert.deepEqual([parsed.job.spec.train.schedule?.stages?.map(({ epochs }) => epochs), stagesSince], [[2, 2], 1234]);
});
