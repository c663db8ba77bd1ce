// A run that is killed, all of it, at a moment that nobody chose, and taken up again with another number of trainers:
// the same bits as an undisturbed run, no epoch twice, no step lost. SEED=n repeats a run's moments.

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Report } from '@thaw/common/results/report.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { type Curves, curvesIn } from '@thaw/coordinator/testing/curves-in.ts';
import { type Fields, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { type Ended, eventsOf, killAll, runThaw, startThaw, type ThawProcess, until } from '../support/thaw-process.ts';

const seed = Number(process.env.SEED ?? Date.now() % 1_000_000);

/** All that a state may hold: averages, statistics that move, slots that are kept; and a sample that cannot be read. */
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

describe('a run that is taken up again', { skip: await skipWithoutEngine() }, () => {
  let folder = '';
  let out = '';

  before(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'thaw-resume-'));
    out = path.join(folder, 'out');
    await writeTinyJob(folder, { images: { perClass: 60 }, changes: job });
    await writeFile(path.join(folder, 'images', 'square', '007.png'), 'bad');
  });
  after(() => rm(folder, { recursive: true, force: true }));

  const start = (...args: string[]): Promise<ThawProcess> => startThaw(['run', ...args, '--json'], { cwd: folder });
  const resume = (...args: string[]): Promise<ThawProcess> => start('--resume', out, ...args);

  /** Kills everything a while after the first such event. */
  async function killAfter(thaw: ThawProcess, isIt: (event: Event) => boolean, milliseconds: number): Promise<Event[]> {
    await until(thaw, () => eventsOf(thaw.stdout()).find(isIt));
    await delay(milliseconds);
    await killAll(thaw);
    return eventsOf(thaw.stdout());
  }

  it('after kill -9 of everything, and after Ctrl-C, has the bits of one that nobody disturbed', async (context) => {
    context.diagnostic(`SEED=${seed}`);
    const whole = await runThaw(['run', 'job.yaml', '--out', 'whole', '--json'], { cwd: folder });
    assert.equal(whole.status, 0, whole.said);

    const first = await killAfter(await start('job.yaml', '--out', out), stored, seed % 400);

    const second = await resume('--trainers', '3');
    const secondEvents = await killAfter(second, isInLaterStage, (7 * seed) % 600);
    assertGoesOn(secondEvents, first);

    const third = await resume('--trainers', '2');
    await until(third, () => eventsOf(third.stdout()).find(isInLaterStage));
    third.kill('SIGINT');
    const stopped = await third.ended;
    assertStopped(stopped, out);
    assertGoesOn(eventsOf(stopped.stdout), secondEvents);

    const last = await (await resume()).ended;
    assert.equal(last.status, 0, last.said);
    assertGoesOn(eventsOf(last.stdout), eventsOf(stopped.stdout));
    const [resumed] = eventsOf(last.stdout).filter(({ kind }) => kind === 'jobResumed');
    assert.equal(resumed?.stepsRedone, 0, 'an ordered end loses nothing');

    const report = await reportIn(out);
    assert.deepEqual(figures(report), figures(await reportIn(path.join(folder, 'whole'))));
    assert.equal(report.resumes?.times, 3);
    await assertNothingTwice(out, report);
    for (const set of ['train', 'validation', 'test']) {
      assert.deepEqual(await epochCurves(out, set), await epochCurves(path.join(folder, 'whole'), set));
    }
    const again = await runThaw(['run', '--resume', out], { cwd: folder });
    assert.equal(again.status, 1);
    assert.match(again.said, /the run of "tiny" .* is finished, see .*report\.json/);
  });

  it('makes a model of its best epoch with --finish, after Ctrl-C in a stage that has none yet', async () => {
    const half = path.join(folder, 'half');
    const thaw = await start('job.yaml', '--out', half, '--set', 'train.schedule.stages[1].epochs=100000');
    await until(thaw, () => eventsOf(thaw.stdout()).find(isInLaterStage));
    thaw.kill('SIGINT');
    assert.match((await thaw.ended).said, /with --finish makes a model of the best epoch so far/);

    const finished = await (await start('--resume', half, '--finish')).ended;
    assert.equal(finished.status, 0, finished.said);
    assert.ok(!eventsOf(finished.stdout).some(({ kind }) => kind === 'epochTrained'));
    const { stages, test } = await reportIn(half);
    // Ctrl-C may come before the second stage has an epoch; then the first one is the last of the result.
    assert.equal(stages.at(-1)?.ended, stages.length === 1 ? 'all 27 steps are done' : 'the run was to finish here');
    assert.equal(test.epoch, stages.at(-1)?.best.epoch);
    const { stdout } = await runThaw(['predict', half, 'images/square/001.png', '--json'], { cwd: folder });
    assert.match(stdout, /"label":"/);
  });
});

const stored = ({ kind }: Event): boolean => kind === 'snapshotStored';
/** Comes after any resume: the stage's start may lie before it. */
const isInLaterStage = (event: Event): boolean => stored(event) && Number(event.stage) >= 1;

/** It begins after the newest snapshot that was announced before, or a newer one. */
function assertGoesOn(events: readonly Event[], before: readonly Event[]): void {
  const [resumed] = events.filter(({ kind }) => kind === 'jobResumed');
  const newest = Math.max(...before.filter(stored).map(({ step }) => Number(step)));
  assert.ok(Number(resumed?.step) >= newest, `resumed after step ${resumed?.step}; step ${newest} was stored`);
}

function assertStopped({ status, said, stdout }: Ended, out: string): void {
  assert.equal(status, 130, said);
  const last = eventsOf(stdout).findLast(stored);
  assert.match(said, new RegExp(`run --resume ${path.basename(out)}\` goes on after step ${last?.step}`));
}

/** The log goes on where it was, and the report has each epoch once. */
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

/** The curves over epochs that the run has left for TensorBoard; those over steps depend on the moments at which somebody looked. */
async function epochCurves(out: string, set: string): Promise<Curves> {
  const curves = await curvesIn(path.join(resultFiles(out).tensorboard, set));
  assert.ok(curves.epoch_loss);
  return Object.fromEntries(Object.entries(curves).filter(([tag]) => tag.startsWith('epoch_')));
}

async function reportIn(out: string): Promise<Report> {
  return JSON.parse(await readFile(resultFiles(out).report, 'utf8')) as Report;
}

/** All that is the same however often it was stopped: no times, no names. */
function figures({ weightsDigest, jobDigest, steps, stages, test, badSamples }: Report) {
  const told = stages.map(({ seconds: _s, history, ...stage }) => ({
    ...stage,
    history: history.map(({ trainSeconds: _t, seconds: _p, reducedBytes: _b, ...epoch }) => epoch),
  }));
  assert.ok(badSamples.counts.train > 0, 'there is a bad sample to count');
  return { weightsDigest, jobDigest, steps, told, test, counts: badSamples.counts };
}
