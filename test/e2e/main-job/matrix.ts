// The default job on 250,000 videos, scaled down by THAW_TEST_SIZE_FACTOR: every outcome of its LoRA stage, under every
// disturbance in every stage. The job file sets nothing that a rule on the dataset's size would choose.

import assert from 'node:assert/strict';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { writeMovingDigits } from '../../../bench/data/moving-digits.ts';
import { reportIn } from '../../support/determinism.ts';
import { writeClipModelWithPatch } from '../../support/fixtures/clip-models.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { ownCache } from '../../support/own-cache.ts';
import { holdAfterStep } from '../../support/pacing.ts';
import { stepLog } from '../../support/step-log.ts';
import { eventsOf, killAll, startThaw, type ThawOptions, thawOutput, until } from '../../support/thaw-process.ts';

/** `stages` has each stage's name, its restarts, and whether it is rolled back. */
export const outcomes = {
  kept: { clips: 640, learningRate: 1e-5, metric: 'loss', epochs: 2, stages: ['head 0 false', 'lora 0 false'] },
  // The checks of the loss need five steps in an epoch, and the lower rate needs four epochs to beat the head.
  restarted: { clips: 1280, learningRate: 0.003, metric: 'loss', epochs: 4, stages: ['head 0 false', 'lora 1 false'] },
  'rolled back': { clips: 640, learningRate: 1e-12, epochs: 1, stages: ['head 0 false', 'lora 0 true'] },
  // Only a head on a part of the clips is followed by a fallback stage.
  diverged: {
    clips: 640,
    learningRate: 1e8,
    epochs: 1,
    headSamples: 20_000,
    stages: ['head 0 false', 'lora 2 true', 'full-head 0 false'],
  },
} as const;

/** A run that is interrupted is also finished early, in a copy of its folder. */
export const disturbances = ['interrupted', 'taken over'] as const;

type Outcome = keyof typeof outcomes;

/** Adds the tests of one row of the matrix. */
export async function testOutcome(outcome: Outcome, chosen: readonly (typeof disturbances)[number][]): Promise<void> {
  const cwd = await temporaryFolder({ after });
  let undisturbed: Report;

  it(`LoRA is ${outcome} in an undisturbed run`, async () => {
    await writeJob(cwd, outcome);
    await thawOutput(['run', 'job.yaml', '--trainers', '1', '--out', 'calm'], await optionsFor(cwd, outcome, 'calm'));
    undisturbed = await reportIn(cwd, 'calm');
    assert.deepEqual(
      undisturbed.stages.map(
        ({ name, restarts = [], rolledBack }) => `${name} ${restarts.length} ${Boolean(rolledBack)}`,
      ),
      outcomes[outcome].stages,
    );
    assert.equal(undisturbed.labelReview?.scored.train, undisturbed.samples.train);
  });

  for (const disturbance of chosen) {
    it(`LoRA is ${outcome}, and the run is ${disturbance} in every pass and stage`, async () => {
      const name = disturbance.replace(' ', '-');
      // A local run replaces its coordinator at most five times in a row.
      const stops = stopsIn(undisturbed).slice(disturbance === 'taken over' ? -5 : 0);
      const report = await disturbedRun(await optionsFor(cwd, outcome, name), name, stops);
      assert.deepEqual(statesOf(report), statesOf(undisturbed));
      assert.deepEqual(report.labelReview, undisturbed.labelReview);
    });
  }
}

async function writeJob(cwd: string, outcome: Outcome): Promise<void> {
  const {
    clips,
    learningRate,
    epochs,
    headSamples,
    stages: _,
    ...output
  } = { headSamples: undefined, ...outcomes[outcome] };
  await Promise.all([
    writeMovingDigits(path.join(cwd, 'clips'), 'train', clips),
    writeClipModelWithPatch(path.join(cwd, 'model'), 2),
  ]);
  const job = {
    task: 'videoClassification',
    model: { source: 'file:model', input: { size: 32, frames: 4 } },
    data: 'clips',
    train: {
      optimizer: { adam: { learningRate } },
      schedule: { epochs, ...(headSamples && { preset: 'lp-lora', headSamples }) },
    },
    output,
  };
  await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));
}

async function optionsFor(cwd: string, outcome: Outcome, name: string): Promise<ThawOptions> {
  const factor = Math.round(256_000 / outcomes[outcome].clips);
  return {
    cwd,
    env: { THAW_TEST_SIZE_FACTOR: `${factor}`, THAW_CACHE: await ownCache(path.join(cwd, `cache-${name}`)) },
  };
}

/** The run is held after `step`. With `event`, it is disturbed earlier: in the pass that follows this event. */
interface Stop {
  readonly step: number;
  readonly event?: (event: ReturnType<typeof eventsOf>[number]) => boolean;
}

/** Both passes, the step at which a stage first restarts, and the last but one step of each stage. */
function stopsIn({ stages }: Report): Stop[] {
  let last = 0;
  return stages.flatMap(({ name, steps, restarts = [] }, stage): Stop[] => {
    const first = last + 1;
    last = (restarts.at(-1)?.step ?? last) + steps;
    const startsPass: Stop['event'] = (event) =>
      stage === 0 ? event.kind === 'headChosen' : event.kind === 'stageStarted' && event.stage === stage;
    return [
      ...(name === 'lora' ? restarts.slice(0, 1).map(({ step }) => ({ step })) : [{ step: first, event: startsPass }]),
      { step: Math.max(last - 1, last - steps + 1) },
    ];
  });
}

async function disturbedRun(given: ThawOptions, name: string, stops: readonly Stop[]): Promise<Report> {
  const [out, control] = [path.join(given.cwd, name), path.join(given.cwd, `control-${name}`)];
  await mkdir(control);
  const hold = await holdAfterStep(control, stops[0]?.step ?? 0);
  const options = { ...given, env: { ...given.env, ...hold.env } };
  const steps = stepLog(resultFiles(out).logs);
  let thaw = await startThaw(['run', 'job.yaml', '--trainers', '2', '--out', out, '--json'], options);
  const count = (kind: string): number => eventsOf(thaw.stdout()).filter((event) => event.kind === kind).length;
  try {
    for (const [index, { step, event }] of stops.entries()) {
      await until(thaw, async () =>
        event ? eventsOf(thaw.stdout()).some(event) : steps.read().then(() => steps.newest >= step),
      );
      const moveOn = () => hold.moveTo(stops[index + 1]?.step ?? Number.MAX_SAFE_INTEGER);
      if (name === 'taken-over') {
        const before = count('coordinatorReplaced');
        process.kill((await thaw.family()).find(({ role }) => role === 'coordinator')?.pid as number, 'SIGKILL');
        await until(thaw, () => count('coordinatorReplaced') > before);
        await moveOn();
        continue;
      }
      thaw.kill('SIGINT');
      await until(thaw, () => thaw.stderr().includes('stopping'));
      await moveOn();
      const { status, said } = await thaw.ended;
      assert.equal(status, 130, said);
      // Before its first epoch, a run has nothing to export.
      if (index > 0) await finishCopy(out, given, `finished-${index}`);
      thaw = await startThaw(['run', '--resume', out, '--trainers', `${1 + (index % 2)}`, '--json'], options);
    }
    const { status, said } = await thaw.ended;
    assert.equal(status, 0, said);
    return reportIn(out);
  } finally {
    await killAll(thaw);
  }
}

async function finishCopy(out: string, options: ThawOptions, name: string): Promise<void> {
  await cp(out, path.join(options.cwd, name), { recursive: true });
  await thawOutput(['run', '--resume', name, '--finish', '--trainers', '1'], options);
  const { weightsDigest, test, samples } = await reportIn(options.cwd, name);
  assert.match(weightsDigest, /^sha256:/);
  assert.equal(test.count, samples.test);
}

/** A stage that is rolled back leaves no trace in the weights, so its states are compared too. */
function statesOf({ stages, weightsDigest }: Report) {
  return [
    weightsDigest,
    stages.map(({ restarts, history }) => [restarts, history.map(({ stateDigest }) => stateDigest)]),
  ];
}
