// Retention: a model trained by Thaw learns a new task, and is evaluated on its previous task in every epoch.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeImages } from '../support/fixtures/tiny-images.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { eventsOf, thawOutput } from '../support/thaw-process.ts';

const images = { perClass: 24 };

const folder = await temporaryFolder({ after });

describe('a job that monitors forgetting of the pretraining task', { skip: await skipWithoutEngine() }, () => {
  /** The source model's accuracy on the previous task, according to `thaw evaluate`. */
  let sourceAccuracy = 0;
  let watched: Report | null = null;

  before(async () => {
    await writeTinyJob(folder, { images, changes: { spec: { output: { uri: 'file:source' } } } });
    await thaw(['run', 'job.yaml']);
    await writeImages(path.join(folder, 'new'), { ...images, classes: ['no', 'yes'], seed: 2 });
    const evaluated = await thaw(['evaluate', 'source', 'file:images', '--include-seen', '--json']);
    sourceAccuracy = (JSON.parse(evaluated) as { accuracy: number }).accuracy;
    assert.ok(sourceAccuracy > 0.6, `accuracy of the source model: ${sourceAccuracy}`);
  });

  function thaw(args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
    return thawOutput(args, { cwd: folder, env });
  }

  interface RunOptions {
    readonly args?: readonly string[];
    readonly env?: NodeJS.ProcessEnv;
  }

  async function next(
    name: string,
    spec: Fields,
    { args = [], env }: RunOptions = {},
  ): Promise<{ report: Report; events: Fields[] }> {
    const model = { source: 'file:source', input: undefined };
    const data = { source: 'file:new' };
    const changes = { metadata: { name }, spec: { model, data, ...spec, output: { uri: `file:${name}` } } };
    await writeFile(path.join(folder, `${name}.yaml`), aTinyJob(changes));
    const stdout = await thaw(['run', `${name}.yaml`, '--json', ...args], env);
    return { report: await reportIn(folder, name), events: eventsOf(stdout) };
  }

  it('measures accuracy on the pretraining task before training and after every epoch', async () => {
    const { report, events } = await next('watched', { retention: { source: 'file:images' } });
    watched = report;
    const { oldTask, stages } = report;
    assert.equal(oldTask?.before.accuracy, sourceAccuracy);
    assert.equal(oldTask?.before.count, 3 * images.perClass);
    const [head = [], blocks = []] = stages.map(({ history }) => history.map(({ retention }) => retention));
    assert.deepEqual(new Set(head.map((one) => one?.drop)), new Set([0]), 'a frozen backbone forgets nothing');
    assert.deepEqual(new Set(head.map((one) => one?.loss)), new Set([oldTask?.before.loss]));
    for (const one of blocks) {
      assert.notEqual(one?.loss, oldTask?.before.loss, 'training changes the backbone');
      assert.equal(one?.drop, sourceAccuracy - (one?.accuracy ?? 0));
    }
    const kinds = events.map(({ kind }) => kind);
    assert.ok(kinds.indexOf('oldTaskMeasured') < kinds.indexOf('stageStarted'));
    const page = await readFile(resultFiles(path.join(folder, 'watched')).page, 'utf8');
    assert.match(page, /<section id="forgetting"/);
  });

  it('produces the same metrics and weights with 3 trainers as with 1', async () => {
    const args = ['--trainers', '3', '--overwrite'];
    const { report } = await next('watched', { retention: { source: 'file:images' } }, { args });
    assert.equal(report.weightsDigest, watched?.weightsDigest);
    assert.deepEqual(report.oldTask, watched?.oldTask);
    const retained = ({ stages }: Report) => stages.map(({ history }) => history.map(({ retention }) => retention));
    assert.deepEqual(retained(report), retained(watched as Report));
  });

  it('ends a stage early if accuracy on the pretraining task falls by more than maxDrop', async () => {
    const stages = [{ name: 'all', trainable: ['head/**', 'backbone/**'], epochs: 8, learningRate: 0.02 }];
    const retention = { source: 'file:images', maxDrop: 0.1 };
    const { report } = await next('ruled', { train: { schedule: { stages } }, retention });
    const [stage] = report.stages;
    assert.match(stage?.ended ?? '', /accuracy .*fell by [\d.]+ points; retention\.maxDrop allows 10$/);
    const drops = stage?.history.map(({ retention: found }) => found?.drop ?? 0) ?? [];
    assert.ok((drops.at(-1) ?? 0) > 0.1 && drops.slice(0, -1).every((drop) => drop <= 0.1), drops.join());
    assert.ok(drops.length === 1 || stage?.best.epoch !== drops.length - 1);
  });

  it('can roll back a stage that loses too much accuracy on the pretraining task', async () => {
    const stages = [
      { name: 'head', trainable: ['head/**'], epochs: 1 },
      { name: 'all', trainable: ['head/**', 'backbone/**'], epochs: 8, learningRate: 0.02, onEnter: 'restoreBest' },
    ];
    const retention = { source: 'file:images', maxDrop: 0.1, onExceed: 'rollback' };
    const env = { THAW_CACHE: await ownCache(path.join(folder, 'cache')) };
    const run = async (name: string, used: readonly Fields[], ...args: string[]) => {
      const spec = { train: { schedule: { stages: used } }, retention };
      return next(name, spec, { env, args });
    };
    const { report, events } = await run('undone', stages, '--trainers', '3');
    const [, all] = report.stages;
    assert.ok(all?.rolledBack && (all.rolledBack.drop ?? 0) > 0.1 && all.rolledBack.toEpoch === 0, JSON.stringify(all));
    assert.equal(report.oldTask?.after?.drop, 0);
    const emitted = events.filter(({ kind }) => kind === 'stageEnded').map(({ rolledBack }) => rolledBack);
    assert.deepEqual(emitted, [undefined, all.rolledBack]);
    const { report: alone } = await run('head-only', stages.slice(0, 1), '--fresh');
    assert.equal(report.weightsDigest, alone.weightsDigest, 'the weights are those of a job without the stage');
    const again = await run('undone', stages, '--overwrite');
    assert.deepEqual(
      again.report.stages.map(({ reused, rolledBack }) => [reused?.job, rolledBack]),
      [
        ['head-only', undefined],
        ['undone', all.rolledBack],
      ],
    );
    assert.equal(again.report.weightsDigest, report.weightsDigest);
  });
});
