// How a run ends when somebody ends it: with a sentence, and with nothing left behind. How long it takes after a signal
// is printed. (A killed process ends no run: that is killed-processes.test.ts, and with the bits
// chaos/chaos.slow.test.ts; resume.slow.test.ts takes runs up again.)

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { pathWithBroker } from '../support/broker-on-path.ts';
import { aRunUnderWay, assertNothingLeft, type EndlessRun, markOf, writeEndlessJob } from '../support/endless-run.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { type Ended, eventsOf, type Relative, startThaw, type ThawProcess, until } from '../support/thaw-process.ts';

/** Finds a run that waits for something that does not come, on a busy machine too. How soon it ends is a figure. */
const endedMilliseconds = 20_000;

describe('a run that is ended', { skip: await skipWithoutEngine() }, () => {
  let folder = '';
  let runCount = 0;

  before(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'thaw-faults-'));
    await writeEndlessJob(folder);
  });
  after(() => rm(folder, { recursive: true, force: true }));

  const aRun = (): Promise<EndlessRun> => aRunUnderWay(folder, `out-${runCount++}`);

  /** Waits for the end of a run that was just asked to end, and checks how long that took. */
  async function endedSoon(thaw: ThawProcess, context: TestContext): Promise<Ended> {
    const asked = performance.now();
    const ended = await thaw.ended;
    const milliseconds = performance.now() - asked;
    context.diagnostic(`ended after ${(milliseconds / 1000).toFixed(1)} s`);
    assert.ok(milliseconds < endedMilliseconds, `${milliseconds} ms`);
    return ended;
  }

  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    it(`by ${signal} says what was kept`, async (context) => {
      const { thaw, out } = await aRun();
      thaw.kill(signal);
      const { status, stderr, stdout } = await endedSoon(thaw, context);
      assert.equal(status, 130);
      assert.match(stderr, /stopping.*: storing what was trained; Ctrl-C again ends it at once/);
      assert.match(
        stdout + stderr,
        /events in .*events\.jsonl, logs in .*No model was written; .*run --resume .* goes on after step \d+/,
      );
      await assertNothingLeft(thaw);
      assert.deepEqual(await markOf(out).then(({ pid, state }) => [pid, state]), [null, 'Cancelled']);
      const events = await readFile(resultFiles(out).events, 'utf8');
      assert.match(events.trim().split('\n').at(-1) ?? '', /"kind":"jobCancelled"/);
    });
  }

  it('goes on without a terminal where nohup was asked for, with every process of it', async () => {
    const { thaw } = await aRunUnderWay(folder, 'out-nohup', { THAW_NOHUP: '1' });
    const kinds = (): string[] => eventsOf(thaw.stdout()).map(({ kind }) => kind);
    const epochs = (): number => kinds().filter((kind) => kind === 'epochEvaluated').length;
    thaw.kill('SIGHUP');
    for (const { pid } of await thaw.family()) process.kill(pid, 'SIGHUP');
    const before = epochs();
    await until(thaw, () => epochs() > before + 2);
    assert.ok(!kinds().includes('trainerLost'));
    thaw.kill('SIGINT');
    assert.doesNotMatch((await thaw.ended).said, /SIGHUP/);
  });

  const runs = (role: Relative['role']) => async (thaw: ThawProcess) =>
    (await thaw.family()).some((relative) => relative.role === role);
  const moments: readonly {
    when: string;
    reached: (thaw: ThawProcess, begun: string) => Promise<boolean>;
  }[] = [
    { when: 'the coordinator runs', reached: runs('coordinator') },
    { when: 'nats-server starts', reached: async (_, begun) => existsSync(begun) },
    { when: 'nats-server runs', reached: runs('nats-server') },
    { when: 'the trainers start', reached: runs('trainer') },
  ];
  for (const [i, { when, reached }] of moments.entries()) {
    it(`by Ctrl-C before training, as soon as ${when}, leaves nothing`, async (context) => {
      const begun = path.join(folder, `begun-${i}`);
      const out = path.join(folder, `out-early-${i}`);
      const env = { PATH: await pathWithBroker(folder, `: > '${begun}'\nsleep 2`) };
      const thaw = await startThaw(['run', 'job.yaml', '--out', out], { cwd: folder, env });
      await until(thaw, () => reached(thaw, begun));
      thaw.kill('SIGINT');
      assert.equal((await endedSoon(thaw, context)).status, 130);
      await assertNothingLeft(thaw);
    });
  }

  it('by kill -9 of the command itself leaves no process behind', async () => {
    const { thaw } = await aRun();
    thaw.kill('SIGKILL');
    await thaw.ended;
    const since = performance.now();
    while ((await thaw.family()).length > 0) {
      assert.ok(performance.now() - since < 10_000, `still there: ${JSON.stringify(await thaw.family())}`);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  });

  it('can be begun anew in the same folder by who says so', async () => {
    const { thaw, out } = await aRun();
    thaw.kill('SIGINT');
    await thaw.ended;
    const refused = await (await startThaw(['run', 'job.yaml', '--out', out], { cwd: folder })).ended;
    assert.match(refused.said, /OutputConflict.*unfinished run.*thaw run --resume .*--overwrite/);
    const again = await startThaw(['run', 'job.yaml', '--out', out, '--json', '--overwrite'], { cwd: folder });
    await until(again, () => eventsOf(again.stdout()).find(({ kind }) => kind === 'epochEvaluated'));
    const sequences = (await readFile(resultFiles(out).events, 'utf8'))
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as { sequence: number }).sequence);
    assert.deepEqual(sequences.slice(0, 2), [1, 2]);
    again.kill('SIGINT');
    await again.ended;
  });
});
