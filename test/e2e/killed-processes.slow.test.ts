// Kills the processes of a run one after another. The run continues, and the launcher replaces them.

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { aRunUnderWay, assertNothingLeft, markOf, oneOf, writeEndlessJob } from '../support/endless-run.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { eventsOf, type ThawProcess, until } from '../support/thaw-process.ts';

const folder = await temporaryFolder({ after });

describe('a run', { skip: await skipWithoutEngine() }, () => {
  let thaw: ThawProcess;
  let out = '';

  before(async () => {
    await writeEndlessJob(folder);
    ({ thaw, out } = await aRunUnderWay(folder, 'out'));
  });
  after(async () => {
    thaw.kill('SIGINT');
    await thaw.ended;
  });

  const events = (kind: string) => eventsOf(thaw.stdout()).filter((event) => event.kind === kind);
  /** The number of trainers in each generation, in order. */
  const generationSizes = (): number[] =>
    events('generationStarted').map(({ trainers }) => (trainers as readonly string[]).length);

  /** Excludes brokers, which the launcher identifies by the pid of their parent process. */
  const killedProcesses: number[] = [];
  /** Returns once two epochs have ended after the kill. Uses event timestamps, because reading events may lag. */
  async function kill(...roles: Parameters<typeof oneOf>[1][]): Promise<number> {
    let killed = 0;
    for (const role of roles) {
      killed = await oneOf(thaw, role);
      process.kill(killed, 'SIGKILL');
      if (role !== 'nats-server') killedProcesses.push(killed);
    }
    const killedAt = Date.now();
    await until(thaw, () => events('epochEvaluated').filter(({ at }) => Date.parse(String(at)) > killedAt).length >= 2);
    return killed;
  }

  it('survives a killed coordinator, which is replaced while the trainers keep running', async () => {
    const trainers = async () => (await thaw.family()).filter(({ role }) => role === 'trainer');
    const before = await trainers();
    const page = String(eventsOf(thaw.stdout())[0]?.page);
    assert.match(await (await fetch(page)).text(), /trainer-1 ready/);
    await kill('coordinator');
    assert.deepEqual(
      events('coordinatorReplaced').map(({ term }) => term),
      [2],
    );
    assert.deepEqual(await trainers(), before);
    assert.deepEqual(generationSizes(), [2]);
    const shown = await (await fetch(page)).text();
    assert.match(
      shown,
      /another coordinator has taken over \(term 2\).*trainer-1 ready/s,
      'the page shows the whole run',
    );
  });

  it('survives a killed broker, even if the coordinator is killed at the same time', async () => {
    await kill('nats-server');
    assert.equal(events('coordinatorReplaced').length, 1);
    await kill('nats-server', 'coordinator');
    assert.equal(events('coordinatorReplaced').length, 2);
    assert.deepEqual(generationSizes(), [2]);
  });

  it('survives a killed trainer, which is replaced while the other trainer keeps running', async () => {
    const killed = await kill('trainer');
    await until(thaw, () => generationSizes().length >= 3);
    assert.deepEqual(generationSizes(), [2, 1, 2]);
    assert.deepEqual(
      events('trainerLost').map(({ pid, reason }) => [pid, reason]),
      [[killed, 'was killed by SIGKILL']],
    );
  });

  it('logs every process restart, emits no duplicate events, and cleans up afterwards', async () => {
    thaw.kill('SIGINT');
    const { status, stderr, stdout } = await thaw.ended;
    assert.equal(status, 130);
    const restarted = [...stderr.matchAll(/([a-z]+)\S* \(pid (\d+)\) was killed by SIGKILL; restarting/g)];
    assert.deepEqual(
      new Set(restarted.flatMap(([, role, pid]) => (role === 'nats' ? [] : [Number(pid)]))),
      new Set(killedProcesses),
    );
    assert.equal(
      restarted
        .map(([, role]) => role)
        .sort()
        .join(' '),
      'coordinator coordinator nats nats trainer',
    );
    const sequences = eventsOf(stdout).flatMap(({ sequence }) => (sequence === undefined ? [] : [Number(sequence)]));
    assert.deepEqual(
      sequences,
      sequences.map((_, i) => i + 1),
    );
    await assertNothingLeft(thaw);
    const { pid, state } = await markOf(out);
    assert.deepEqual([pid, state], [null, 'Cancelled']);
  });
});
