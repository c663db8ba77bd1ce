// `preset: auto` on real processes: blocks are ranked after the head stage, the ranking is the same for any number of
// trainers, and a later run reuses it.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { eventsOf, runThaw } from '../support/thaw-process.ts';

const schedule = { preset: 'auto', epochs: 1, stages: undefined };

const folder = await temporaryFolder({ after });

describe('a job that chooses automatically which blocks to unfreeze', { skip: await skipWithoutEngine() }, () => {
  let cache = '';
  before(async () => {
    await writeTinyJob(folder, { images: { perClass: 24 }, changes: { spec: { train: { schedule } } } });
    cache = await ownCache(path.join(folder, 'cache'));
  });

  async function run(out: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) {
    const ended = await runThaw(['run', 'job.yaml', '--json', '--out', out, ...args], { cwd: folder, env });
    assert.equal(ended.status, 0, ended.said);
    const files = resultFiles(path.join(folder, out));
    const report = JSON.parse(await readFile(files.report, 'utf8')) as Report;
    const kinds = eventsOf(ended.stdout).map(({ kind }) => kind);
    return { report, kinds, page: await readFile(files.page, 'utf8') };
  }

  it('gets the same block ranking and weights with 1 and 3 trainers', async () => {
    const one = await run('one', [], { THAW_CACHE: cache });
    const { ranking } = one.report;
    assert.equal(ranking?.blocks.length, 3);
    assert.ok(
      ranking.blocks.every(({ ratio }) => ratio > 0),
      JSON.stringify(ranking),
    );
    assert.deepEqual(
      one.kinds.filter((kind) => kind === 'stageEnded' || kind === 'blocksRanked'),
      ['stageEnded', 'blocksRanked', 'stageEnded', 'stageEnded', 'stageEnded'],
    );
    assert.match(one.page, /<section id="ranking"/);

    const three = await run('three', ['--trainers', '3']);
    assert.deepEqual(three.report.ranking, ranking);
    assert.equal(three.report.weightsDigest, one.report.weightsDigest);

    const again = await run('again', [], { THAW_CACHE: cache });
    assert.ok(!again.kinds.includes('blocksRanked') && !again.kinds.includes('stageStarted'));
    assert.deepEqual(again.report.ranking, ranking);
    assert.equal(again.report.weightsDigest, one.report.weightsDigest);
  });
});
