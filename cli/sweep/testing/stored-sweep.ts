// Fixture: the output folder of a started sweep over the learning rate of the tiny job's last stage.

import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { writeJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import type { Trial } from '@thaw/sweep/compare-trials.ts';
import { stringify } from 'yaml';
import { aTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { type SweepRecord, writeSweepRecord } from '../sweep-folder.ts';

export const rateField = 'train.schedule.stages[1].learningRate';

/** Returns the sweep file. `spec` overrides its fields. */
export function aSweepFile(spec: object = {}): string {
  const parameters = { [rateField]: { values: [0.001, 0.002] } };
  return stringify({ kind: 'FineTuneSweep', spec: { job: 'job.yaml', parameters, atOnce: 1, ...spec } });
}

/** Returns a fully trained trial with this accuracy. */
export function aTrial(number: number, value: number, changes: Partial<Trial> = {}): Trial {
  return {
    number,
    settings: { [rateField]: number / 1000 },
    places: {},
    state: 'trained',
    seconds: 10,
    standings: [{ epochs: 2, value, loss: 1 }],
    ...changes,
  };
}

/** Writes `folder`/out/rates, with `state` in its marker file. */
export async function storeSweep(folder: string, changes: Partial<SweepRecord> = {}, state = 'Cancelled') {
  const out = path.join(folder, 'out', 'rates');
  const record: SweepRecord = {
    version: 1,
    text: aSweepFile(),
    fileName: 'rates.yaml',
    set: [],
    baseDir: folder,
    named: { text: aTinyJob(), fileName: 'job.yaml' },
    shape: { sharedStages: 1, sharedEpochs: 3, epochs: 2, order: [rateField], early: [], metric: 'accuracy' },
    trials: [],
    seconds: 90,
    winner: null,
    ...changes,
  };
  await writeJobMarker(out, { uid: '01TEST', name: 'rates', jobDigest: 'sha256:0', pid: null, state });
  await writeSweepRecord(out, record);
  await mkdir(sweepFiles(out).trials, { recursive: true });
  return { out, record };
}
