import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { aHello, aReady, aStage, incarnationOf } from '../testing/builders.ts';
import type { LivePage } from './live-page.ts';
import { showRun } from './testing/shown-run.ts';

const folder = await temporaryFolder({ after });

const textOf = ({ sections }: LivePage): string =>
  sections
    .join('\n')
    .replace(/<[^>]*>/g, ' ')
    .replace(/\s+/g, ' ');

it('the live page escapes HTML in names and messages in every phase of a run', async () => {
  const hostile = '<img src=x onerror=alert(1)>';
  const run = showRun(path.join(folder, 'hostile.jsonl'), {
    name: hostile,
    stages: [aStage({ name: hostile }), aStage({ name: 'block' })],
  });
  const { play, page } = run;
  play.dispatch({ kind: 'started' });
  assert.match(textOf(await page.make()), /0 of 2 ready .* Stages .* pending .* No trainers/);
  play.dispatch({ kind: 'hello', hello: aHello(0, { name: hostile }) });
  play.dispatch({ kind: 'hello', hello: aHello(1) });
  for (const i of [0, 1]) play.dispatch({ kind: 'ready', from: incarnationOf(i), ready: aReady() });
  play.reportAll([5]).reportAll([5]);
  play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: `${hostile} was ended by SIGKILL` });
  await run.write();
  const training = await page.make();
  assert.match(textOf(training), /Stage 1 of 2 .* Only 1 of 2 trainers .* lost: .* was ended by SIGKILL/);
  assert.match(training.sections.join(), /="chart-loss-title /);
  assert.match(training.sections.join(), /="chart-seconds-title /);
  assert.doesNotMatch(training.lost, /kubectl/);
  play.dispatch({ kind: 'broken', code: 'StorageFailed', message: `cannot write ${hostile}` });
  await run.write();
  const ended = await page.make();
  assert.match(textOf(ended), /Failed \[StorageFailed\] cannot write .* logs \/out\/digits\/logs/);
  assert.deepEqual([training.isOver, ended.isOver], [false, true]);
  for (const { sections } of [training, ended]) assert.doesNotMatch(sections.join(), /<img/);
});

it('the live page stays under 100 kB with a history of 10,000 epochs', async () => {
  const eventsFile = path.join(folder, 'long.jsonl');
  const epochs = 10_000;
  const common = { stage: 0, learningRate: 0.01, seconds: 1, reducedBytes: 1 };
  const secondsByPart = { data: 0, features: 0, compute: 1, exchange: 0, apply: 0 };
  const validation = { loss: 1, accuracy: 0.5, macroF1: 0.5, auc: 0.5, count: 10 };
  const lines = Array.from({ length: epochs }, (_, epoch) => {
    const [id, at] = [`1.${epoch}`, new Date(1000 * epoch).toISOString()];
    const trained = { ...common, epoch, step: epoch, loss: Math.sin(epoch) + 2, accuracy: 0.5, secondsByPart };
    const events = [
      { id, sequence: 2 * epoch + 1, at, kind: 'epochTrained', ...trained },
      { id, sequence: 2 * epoch + 2, at, kind: 'epochEvaluated', stage: 0, epoch, validation, best: false },
    ];
    return events.map((event) => `${JSON.stringify(event)}\n`).join('');
  });
  const { page, play } = showRun(eventsFile);
  play.gather(2);
  assert.match(textOf(await page.make()), /curves appear after/);
  await appendFile(eventsFile, `${lines.join('')}{"id":"1.1","seq`);
  const { sections } = await page.make();
  assert.match(sections.join(), /training: from 2 in epoch 1 to [\d.]+ in epoch 10000\./);
  const bytes = sections.join().length;
  assert.ok(bytes < 100_000, `${bytes} bytes`);
});

const beat = (waitingFor: string) => ({
  bucketProblem: '',
  generation: 1,
  step: 1,
  phase: 'exchange',
  ticks: 1,
  waitingFor,
  metrics: {},
  learningRate: 0,
  gradientNorm: 0,
  samplesPerSecond: 1,
  stepSeconds: 1,
  done: 0,
  total: 0,
  phaseSeconds: 0,
  ownSeconds: 0,
  exchangeSeconds: 0,
  gradientBytes: 0,
  activitySeconds: {},
});

it('the live page names a straggling trainer only after observing it for long enough', async () => {
  const { page, play, beats } = showRun(path.join(folder, 'slow.jsonl'));
  play.gather(2);
  for (let second = 0; second < 20; second++) {
    beats.set(incarnationOf(0), beat(second % 2 === 0 ? 'trainer-1' : ''));
    beats.set(incarnationOf(1), beat(''));
    if (second === 5) assert.doesNotMatch(textOf(await page.make()), /wait for/);
    page.note();
  }
  assert.match(textOf(await page.make()), /wait for trainer-1 50 %/);
});

it('the live page does not call a trainer a straggler for delays during evaluation', async () => {
  const { page, play, beats } = showRun(path.join(folder, 'evaluating.jsonl'));
  play.gather(2).reportAll();
  beats.set(incarnationOf(0), beat('trainer-1'));
  for (let second = 0; second < 20; second++) page.note();
  play.reportAll().reportAll();
  assert.doesNotMatch(textOf(await page.make()), /wait for/);
});

it("the live page shows the previous task's metrics and which epoch was exported", async () => {
  const { page, play, write } = showRun(path.join(folder, 'retention.jsonl'), {
    retention: { classes: 2, maxDrop: null, onExceed: 'stop' },
    samples: { train: 100, validation: 20, test: 20, retention: 10 },
    parts: { validation: 3, test: 3, retention: 1 },
  });
  play.gather(2).runToEnd([5, 8]);
  await write();
  const shown = textOf(await page.make());
  assert.match(shown, /previous task/i);
  assert.match(shown, /epoch 2: .*exported/);
});

it("the live page's HTML is cached for one second between page loads", async () => {
  const { page, play } = showRun(path.join(folder, 'loaded.jsonl'));
  const first = await page.recent();
  play.now += 999;
  assert.equal(await page.recent(), first);
  play.now += 1;
  assert.notEqual(await page.recent(), first);
});

it('the live page shows the loss per step and names the trainer that the others are waiting for', async () => {
  const { page, play, beats } = showRun(path.join(folder, 'noted.jsonl'), { replicas: 3 });
  play.gather(3);
  for (let second = 0; second < 20; second++) {
    const trained = second === 0 ? { step: 1, metrics: { loss: 2.5 } } : { step: 3, metrics: { loss: 0.25 } };
    for (const [i, waitingFor] of ['trainer-1, trainer-2', 'trainer-2', ''].entries())
      beats.set(incarnationOf(i), { ...beat(waitingFor), ...trained });
    page.note();
  }
  assert.match(textOf(await page.make()), /wait for trainer-2 100 % .* From 2\.5 at step 1 to 0\.25 at step 3\./);
});

it('the live page shows no running stage, speed or time left while the job is suspended', async () => {
  const { page, play } = showRun(path.join(folder, 'suspended.jsonl'));
  const shown = async () =>
    textOf(await page.make()).match(/ (running|suspended|waiting for trainers) epochs|time left|per second/g);
  play.gather(2);
  assert.deepEqual(await shown(), ['time left', 'per second', ' running epochs']);
  play.state = { ...play.state, phase: 'Suspended' };
  assert.deepEqual(await shown(), [' suspended epochs']);
  play.state = { ...play.state, phase: 'Gathering' };
  assert.equal((await shown())?.at(-1), ' waiting for trainers epochs');
});
