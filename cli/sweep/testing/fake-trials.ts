// Fakes trials of the tiny job: each fake coordinator writes the files that a real one would, without training.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { startGrpcServer } from '@thaw/coordinator/adapters/grpc-server.ts';
import type { JobView } from '@thaw/coordinator/adapters/jobs-service.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { quietServices } from '@thaw/coordinator/testing/quiet-services.ts';
import { unscaled } from '@thaw/graph/output-spec.ts';
import type { PausePoint } from '@thaw/job/job-plan.ts';
import { savedJobVersion } from '@thaw/results/output-folder/saved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { type TestedFold, testedFoldVersion } from '@thaw/results/tested-fold.ts';
import { sumEvaluated } from '@thaw/tasks/evaluation/evaluation-sums.ts';
import { newTally } from '@thaw/tasks/evaluation/totals.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { fakeRunProcesses } from '../../processes/testing/run-processes.ts';

/** A coordinator's start options. */
export interface TrialStart {
  readonly number: number;
  /** Whether it received a job file instead of using the trial's stored job. */
  readonly hasFile: boolean;
  readonly pause?: PausePoint;
  readonly resume: boolean;
  readonly overwrite: boolean;
  readonly fresh: number;
  readonly trainers?: number;
}

/** A run's accuracy in tenths, a failure, or a Ctrl-C during the run. */
export type Outcome = number | 'fails' | 'interrupted';

const task = 'imageClassification';
const samples = 10;
const lastEpochs = 2;

/** Fakes every run according to `outcomeOf`. Coordinators report the last stage unless `view` overrides that. */
export async function fakeTrials(
  context: TestContext,
  outcomeOf: (start: TrialStart) => Outcome | Promise<Outcome>,
  view: Partial<JobView> = {},
) {
  const status = () => ({ state: 'Training', progress: { stage: 1 } });
  const services = quietServices({ status, ended: () => true, ...view });
  const server = await startGrpcServer('127.0.0.1:0', services, openAccess);
  context.after(() => server.close());
  const starts: TrialStart[] = [];
  const { env } = await fakeRunProcesses(context, async (coordinator) => {
    const { THAW_OUT: out = '', THAW_JOB_FILE: file = '', THAW_JOB_OVERRIDES: overrides = '' } = coordinator.env;
    const start: TrialStart = { number: Number(path.basename(out)), hasFile: file !== '', ...JSON.parse(overrides) };
    starts.push(start);
    const jobText = file && (await readFile(file, 'utf8'));
    if (jobText)
      await writeFiles('/', { [resultFiles(out).givenJob]: JSON.stringify({ version: savedJobVersion, jobText }) });
    coordinator.send({ claimed: true });
    await coordinator.receive();
    coordinator.send({ ready: true, grpcPort: server.port, pageAddress: `127.0.0.1:${server.port}` });
    const outcome = await outcomeOf(start);
    if (outcome === 'interrupted') return void process.emit('SIGINT', 'SIGINT');
    if (outcome !== 'fails') await writeTrained(out, outcome, start.pause);
    const failure = outcome === 'fails' ? { code: 'NonFinite', message: 'the loss became NaN' } : null;
    coordinator.send({ ended: { phase: failure ? 'Failed' : start.pause ? 'Cancelled' : 'Succeeded', failure } });
    coordinator.end(0);
  });
  return { env, starts };
}

/**
 * Writes a run's events up to its pause, and its report if it has no pause. `right` is the number of correct
 * predictions out of ten.
 */
export async function writeTrained(out: string, right: number, pause?: PausePoint): Promise<void> {
  const files = resultFiles(out);
  const metrics = { loss: 1, accuracy: right / samples, count: samples };
  const epochs = Math.min(lastEpochs, pause?.epochs ?? lastEpochs);
  const events = [
    { kind: 'jobStarted', stages: ['head', 'last-block'] },
    { kind: 'stageEnded', stage: 0 },
    ...Array.from({ length: epochs }, (_, i) => ({ kind: 'epochEvaluated', stage: 1, epoch: i, validation: metrics })),
    ...(epochs === lastEpochs ? [{ kind: 'stageEnded', stage: 1 }] : []),
  ];
  const lines = events.map((event, i) => `${JSON.stringify({ sequence: i + 1, ...event })}\n`);
  await writeFiles('/', { [files.events]: lines.join('') });
  if (pause) return;
  await writeFiles('/', {
    [files.report]: JSON.stringify({ task, weightsDigest: `sha256:${right}`, test: metrics }),
    [files.testedFold]: JSON.stringify(testedFold(right)),
  });
}

function testedFold(right: number): TestedFold {
  const model = { outputs: 2, scale: unscaled };
  const part = newTally();
  const counting = objectiveOf(task).evaluation.accumulator({ ...model, samples, temperatures: [], isTest: true });
  for (let sample = 0; sample < samples; sample++) {
    part.add('loss', 1);
    counting.add(part, { sample, label: sample < right ? 0 : 1, loss: 1, outputs: Float32Array.of(0.9, 0.1) });
  }
  const parts = [{ part: 0, count: samples, badSamples: 0, ...part.totals() }];
  const sums = sumEvaluated([{ parts, counts: counting.counts() }]);
  return { version: testedFoldVersion, task, names: ['a', 'b'], ...model, sums };
}
