// A run that is stopped by a signal prints a message and cleans up. The tests print the shutdown time. Killing a child
// process does not stop a run: see killed-processes.slow.test.ts, and chaos/chaos.slow.test.ts for determinism.
// resume.slow.test.ts covers resuming.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { pathWithBroker } from '../support/broker-on-path.ts';
import { aRunUnderWay, assertNothingLeft, markOf, writeEndlessJob } from '../support/endless-run.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { type Ended, eventsOf, type Relative, startThaw, type ThawProcess, until } from '../support/thaw-process.ts';

/** Detects a hang, with enough slack for a busy machine. The actual shutdown time is only reported. */
const endedMilliseconds = 120_000;

const folder = await temporaryFolder({ after });

describe('a run that is signaled', { skip: await skipWithoutEngine() }, () => {
  before(async () => {
    await writeEndlessJob(folder);
  });

  /** Waits for a run that was just signaled to exit, and checks the shutdown time. */
  async function endedSoon(thaw: ThawProcess, context: TestContext): Promise<Ended> {
    const asked = performance.now();
    const ended = await thaw.ended;
    const milliseconds = performance.now() - asked;
    context.diagnostic(`ended after ${(milliseconds / 1000).toFixed(1)} s`);
    assert.ok(milliseconds < endedMilliseconds, `${milliseconds} ms`);
    return ended;
  }

  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    it(`with ${signal} saves a checkpoint and prints how to resume`, async (context) => {
      const { thaw, out } = await aRunUnderWay(folder, `out-${signal}`);
      thaw.kill(signal);
      const { status, stderr, stdout } = await endedSoon(thaw, context);
      assert.equal(status, 130);
      assert.match(stderr, /stopping.*: saving a checkpoint; Ctrl-C again/);
      assert.match(
        stdout + stderr,
        /events in .*events\.jsonl, logs in .*No model was written; .*run --resume .* after step \d+/,
      );
      await assertNothingLeft(thaw);
      assert.deepEqual(await markOf(out).then(({ pid, state }) => [pid, state]), [null, 'Cancelled']);
      const events = await readFile(resultFiles(out).events, 'utf8');
      assert.match(events.trim().split('\n').at(-1) ?? '', /"kind":"jobCancelled"/);
    });
  }

  it('with SIGHUP under nohup keeps training with all its processes', async () => {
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
  const phases: readonly {
    when: string;
    reached: (thaw: ThawProcess, begun: string) => Promise<boolean>;
  }[] = [
    { when: 'the coordinator runs', reached: runs('coordinator') },
    { when: 'nats-server starts', reached: async (_, begun) => existsSync(begun) },
    { when: 'nats-server runs', reached: runs('nats-server') },
    { when: 'the trainers start', reached: runs('trainer') },
  ];
  for (const [i, { when, reached }] of phases.entries()) {
    it(`with Ctrl-C when ${when} leaves no processes or temporary files behind`, async (context) => {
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

  it('with SIGKILL to the thaw command leaves no process behind', async () => {
    const { thaw } = await aRunUnderWay(folder, 'out-SIGKILL');
    thaw.kill('SIGKILL');
    await thaw.ended;
    const since = performance.now();
    while ((await thaw.family()).length > 0) {
      assert.ok(performance.now() - since < endedMilliseconds, `still running: ${JSON.stringify(await thaw.family())}`);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  });

  it('to stop can be restarted in the same folder with --overwrite', async () => {
    const out = path.join(folder, 'out-SIGINT');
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
