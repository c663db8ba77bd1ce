// Kills all processes of a run at a seeded time, and resumes with a different number of trainers. The weights are
// bitwise identical to an uninterrupted run's, with no repeated epoch and no lost step. SEED=n changes the timing.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Curves, curvesIn } from '@thaw/coordinator/testing/curves-in.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { type Fields, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { slowSteps } from '../support/pacing.ts';
import {
  type Ended,
  eventsOf,
  killAll,
  runThaw,
  startThaw,
  type ThawProcess,
  thawOutput,
  until,
} from '../support/thaw-process.ts';

const seed = Number(process.env.SEED ?? 4321);

/** Covers all parts of the state (EMA, batch norm statistics, retained optimizer slots) and an unreadable sample. */
const job: Fields = {
  spec: {
    model: {
      head: [{ globalAveragePooling: {} }, { batchNormalization: { momentum: 0.9 } }, { dropout: { rate: 0.1 } }],
    },
    data: { maxBadSamples: 0.2, augment: [{ flip: { axis: 'horizontal' } }], views: 2 },
    snapshot: { everySeconds: 0.2 },
    train: {
      microBatch: 2,
      ema: { decay: 0.9 },
      schedule: {
        stages: [
          { name: 'head', trainable: ['head/**'], epochs: 3 },
          { name: 'last-block', trainable: ['head/**', 'last(1)'], epochs: 3, learningRate: 0.002, batchNorm: 'train' },
          { name: 'head-again', trainable: ['head/**'], epochs: 6, onEnter: 'restoreBest', optimizerState: 'keep' },
        ],
      },
    },
  },
};

type Event = ReturnType<typeof eventsOf>[number];

const folder = await temporaryFolder({ after });

describe('a resumed run', { skip: await skipWithoutEngine() }, () => {
  let out = '';

  before(async () => {
    out = path.join(folder, 'out');
    await writeTinyJob(folder, { images: { perClass: 60 }, changes: job });
    await writeFile(path.join(folder, 'images', 'square', '007.png'), 'bad');
  });

  const start = (...args: string[]): Promise<ThawProcess> => startThaw(['run', ...args, '--json'], { cwd: folder });
  /** Starts a run that will be interrupted, and so must not finish first. */
  const startSlowly = async (...args: string[]): Promise<ThawProcess> => {
    const { env } = await slowSteps(folder, { milliseconds: 100 });
    return startThaw(['run', ...args, '--json'], { cwd: folder, env });
  };

  /** Kills all processes a given time after the first matching event. */
  async function killAfter(thaw: ThawProcess, when: (event: Event) => boolean, milliseconds: number): Promise<Event[]> {
    await until(thaw, () => eventsOf(thaw.stdout()).find(when));
    await delay(milliseconds);
    await killAll(thaw);
    return eventsOf(thaw.stdout());
  }

  it('matches an uninterrupted run bitwise after kill -9 of all processes and after Ctrl-C', async (context) => {
    context.diagnostic(`SEED=${seed}`);
    await thawOutput(['run', 'job.yaml', '--out', 'whole', '--json'], { cwd: folder });

    const first = await killAfter(await startSlowly('job.yaml', '--out', out), stored, seed % 400);

    const second = await startSlowly('--resume', out, '--trainers', '3');
    const secondEvents = await killAfter(second, isInLaterStage, (7 * seed) % 600);
    assertResumes(secondEvents, first);

    const third = await startSlowly('--resume', out, '--trainers', '2');
    await until(third, () => eventsOf(third.stdout()).find(isInLaterStage));
    third.kill('SIGINT');
    const stopped = await third.ended;
    assertStopped(stopped, out);
    assertResumes(eventsOf(stopped.stdout), secondEvents);

    const last = await (await start('--resume', out)).ended;
    assert.equal(last.status, 0, last.said);
    assertResumes(eventsOf(last.stdout), eventsOf(stopped.stdout));
    const [resumed] = eventsOf(last.stdout).filter(({ kind }) => kind === 'jobResumed');
    assert.equal(resumed?.stepsRedone, 0, 'a graceful shutdown loses no steps');

    const report = await reportIn(out);
    assert.deepEqual(deterministicFields(report), deterministicFields(await reportIn(path.join(folder, 'whole'))));
    assert.equal(report.resumes?.times, 3);
    await assertNothingTwice(out, report);
    for (const split of ['train', 'validation', 'test']) {
      assert.deepEqual(await epochCurves(out, split), await epochCurves(path.join(folder, 'whole'), split));
    }
    const again = await runThaw(['run', '--resume', out], { cwd: folder });
    assert.equal(again.status, 1);
    assert.match(again.said, /the run of "tiny" .* is finished.*report\.json/);
  });

  it('exports the best epoch so far with --finish, without further training', async () => {
    const half = path.join(folder, 'half');
    const set = ['epochs=100000', 'onWorse=keep'].flatMap((field) => ['--set', `train.schedule.stages[1].${field}`]);
    const thaw = await start('job.yaml', '--out', half, ...set);
    await until(thaw, () => eventsOf(thaw.stdout()).find(isInLaterStage));
    thaw.kill('SIGINT');
    assert.match((await thaw.ended).said, /--finish .*best epoch/);
    const shown = eventsOf(thaw.stdout()).findLast(({ kind, best }) => kind === 'epochEvaluated' && best);

    const finished = await (await start('--resume', half, '--finish')).ended;
    assert.equal(finished.status, 0, finished.said);
    const resumedAt = eventsOf(finished.stdout).find(({ kind }) => kind === 'jobResumed')?.step;
    assert.ok(!eventsOf(finished.stdout).some(({ kind, step }) => kind === 'epochTrained' && step !== resumedAt));
    const { stages, test } = await reportIn(half);
    // If Ctrl-C arrives before the second stage completes an epoch, the report ends with the first stage.
    assert.equal(stages.at(-1)?.ended, stages.length === 1 ? 'all 27 steps are done' : 'finished early on request');
    assert.deepEqual([test.epoch, stages.at(-1)?.best.epoch], [shown?.epoch, shown?.epoch]);
    const { stdout } = await runThaw(['predict', half, 'images/square/001.png', '--json'], { cwd: folder });
    assert.match(stdout, /"label":"/);
  });
});

const stored = ({ kind }: Event): boolean => kind === 'snapshotStored';
/** Matches an event that follows every resume, unlike the start of the stage, which may precede it. */
const isInLaterStage = (event: Event): boolean => stored(event) && Number(event.stage) >= 1;

/** Asserts that the run resumes from the latest checkpoint announced in `before`, or from a newer one. */
function assertResumes(events: readonly Event[], before: readonly Event[]): void {
  const [resumed] = events.filter(({ kind }) => kind === 'jobResumed');
  const newest = Math.max(...before.filter(stored).map(({ step }) => Number(step)));
  assert.ok(Number(resumed?.step) >= newest, `resumed after step ${resumed?.step}; step ${newest} was stored`);
}

function assertStopped({ status, said, stdout }: Ended, out: string): void {
  assert.equal(status, 130, said);
  const last = eventsOf(stdout).findLast(stored);
  assert.match(said, new RegExp(`run --resume ${path.basename(out)}\` .*after step ${last?.step}\\b`));
}

/** Asserts that the event log has consecutive sequence numbers, and that the report lists each epoch once. */
async function assertNothingTwice(out: string, { stages }: Report): Promise<void> {
  const lines = (await readFile(resultFiles(out).events, 'utf8')).trimEnd().split('\n');
  const sequences = lines.map((line) => (JSON.parse(line) as { sequence: number }).sequence);
  assert.deepEqual(
    sequences,
    sequences.map((_, i) => i + 1),
  );
  const epochs = stages.flatMap(({ history }) => history.map(({ epoch }) => epoch));
  assert.deepEqual(
    epochs,
    epochs.map((_, i) => i),
  );
}

/** The run's per-epoch TensorBoard curves. Per-step curves are excluded, because they depend on sampling times. */
async function epochCurves(out: string, split: string): Promise<Curves> {
  const curves = await curvesIn(path.join(resultFiles(out).tensorboard, split));
  assert.ok(curves.epoch_loss);
  return Object.fromEntries(Object.entries(curves).filter(([tag]) => tag.startsWith('epoch_')));
}

/** The report fields that do not depend on interruptions, which excludes times and names. */
function deterministicFields({ weightsDigest, jobDigest, steps, stages, test, badSamples }: Report) {
  const untimedStages = stages.map(({ seconds: _s, history, ...stage }) => ({
    ...stage,
    history: history.map(({ trainSeconds: _t, seconds: _p, reducedBytes: _b, ...epoch }) => epoch),
  }));
  assert.ok(badSamples.counts.train > 0, 'there is a bad sample to count');
  return { weightsDigest, jobDigest, steps, untimedStages, test, counts: badSamples.counts };
}
