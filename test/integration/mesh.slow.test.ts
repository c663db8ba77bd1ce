// Collectives on different nodes, each with a real nats-server of its own beside the job's broker.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { MessageChannel } from 'node:worker_threads';
import { writeCertificates } from '@thaw/cli/certificates/write-certificates.ts';
import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { collectiveClient } from '@thaw/training/collective/client.ts';
import { startCollectiveServer } from '@thaw/training/collective/server.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { natsServerFile, startNatsServer } from '../support/nats-server.ts';
import { reduce } from '../support/production-step.ts';

const file = natsServerFile();
const skip = file ? false : 'nats-server is missing: run ./thaw once, which sets it up';
if (skip && process.env.CI) throw new Error(skip);

const secure = { env: process.env, isPlaintextAllowed: false };
const uid = '01JTESTMESH';
const layout = tensorLayout([{ name: 'kernel', shape: [600_000] }]);
const gradientBytes = 4 * layout.length;

async function certificatesIn(context: TestContext) {
  const folder = path.join(await temporaryFolder(context), 'certs');
  await writeCertificates(folder, { job: null, days: 1, renew: false, now: new Date() });
  return { folder, certificates: await readCertificates(folder, 'trainer') };
}

/** The process IDs of the members' servers, which are the grandchildren of this process. */
function servers(): number[] {
  const processes = readdirSync('/proc').flatMap((pid) => {
    try {
      const [, name, state, parent] = /\((.*)\) (\S) (\d+)/.exec(readFileSync(`/proc/${pid}/stat`, 'utf8')) ?? [];
      return state === 'Z' ? [] : [{ pid: Number(pid), name, parent: Number(parent) }];
    } catch {
      return [];
    }
  });
  const children = processes.filter(({ parent }) => parent === process.pid).map(({ pid }) => pid);
  return processes
    .filter(({ name, parent }) => name === 'nats-server' && children.includes(parent))
    .map(({ pid }) => pid);
}

/** `blocked` is a member whose server cannot start, because its port is taken. */
async function aJob(
  context: TestContext,
  nodes: readonly (string | undefined)[],
  { blocked = -1, isSecured = false } = {},
) {
  const broker = await startNatsServer(file ?? '');
  const { folder = null, certificates = null } = isSecured ? await certificatesIn(context) : {};
  const members = nodes.map((node, i) => ({ incarnation: `00000000000000a${i}`, name: `trainer-${i}`, node }));
  const generation = { number: 1, firstStep: 1, members, shardOwners: [...nodes.keys()] };
  const sent = { direct: 0, broker: 0 };
  const warnings: string[] = [];
  const started = await Promise.all(
    members.map(async (member, rank) => {
      const { port1, port2 } = new MessageChannel();
      const host = await startCollectiveServer([port2], {
        ...member,
        natsUrl: broker.url,
        uid,
        runToken: 'f00dfacef00dface',
        certificates,
        isMemoryShared: false,
        mesh: {
          port: rank === blocked ? Number(new URL(broker.url).port) : 0,
          certificateFolder: folder,
          isWithinNode: rank === blocked,
          ...secure,
        },
        onWaiting: () => {},
        onRefused: () => {},
        onFallback: (peer, reason) => warnings.push(`${peer}: ${reason}`),
        onSent(route, bytes) {
          sent[route] += bytes / gradientBytes;
        },
      });
      const collective = collectiveClient(port1);
      await collective.open({ generation, stage: 0, rank, layout, tensorSet: 'cd'.repeat(32), shards: nodes.length });
      return { host, collective };
    }),
  );
  context.after(async () => {
    await Promise.all(started.map(({ host }) => host.close()));
    await broker.stop();
    assert.deepEqual(servers(), []);
  });
  const gradients = nodes.map((_, shard) => new Float32Array(layout.length).map((_zero, i) => Math.sin(i + shard)));
  const { sums } = reduce(layout, gradients, { step: 1, weight: 1 });
  let steps = 0;
  /** Checks a step's sums, and returns how many gradients it sent between nodes and to the broker. */
  const step = async () => {
    Object.assign(sent, { direct: 0, broker: 0 });
    steps += 1;
    const results = started.map(({ collective }, shard) => {
      const shards = [{ shard, gradient: gradients[shard] ?? null, count: 1, weight: 1, loss: 1 }];
      return collective.exchange({ step: steps, acknowledgedSyncPoint: 0, shards });
    });
    for (const result of await Promise.all(results)) assert.ok(result.sums.every((sum, i) => sum === sums[i]));
    return [sent.direct, sent.broker].map((count) => Number(count.toFixed(1)));
  };
  /** Steps until the traffic is as expected. Links connect in the background, slowly on a busy machine. */
  const settlesAt = async (expected: readonly number[]) => {
    for (let tries = 0; tries < 200 && `${await step()}` !== `${expected}`; tries++) await delay(100);
    assert.deepEqual(await step(), expected);
  };
  return { step, settlesAt, warnings };
}

test('trainers on different nodes exchange gradients directly over mutual TLS, bypassing the broker', {
  skip,
}, async (context) => {
  const { settlesAt } = await aJob(context, ['a', 'b', 'a', 'c', 'a', 'b'], { isSecured: true });
  await settlesAt([2 * (3 - 1), 0]);
});

for (const nodes of [
  ['a', 'a', 'a'],
  ['a', undefined, undefined],
]) {
  test(`trainers start no peer-to-peer server if their nodes are the same or unknown: ${JSON.stringify(nodes)}`, {
    skip,
  }, async (context) => {
    const { step } = await aJob(context, nodes);
    assert.deepEqual([await step(), servers()], [[0, 3], []]);
  });
}

for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
  test(`a trainer restarts its peer-to-peer server process after that process gets ${signal} mid-step`, {
    skip,
  }, async (context) => {
    const { step, settlesAt } = await aJob(context, ['a', 'b', 'c']);
    await settlesAt([4, 0]);
    const [victim = assert.fail()] = servers();
    const running = step();
    process.kill(victim, signal);
    await running;
    await settlesAt([4, 0]);
    assert.deepEqual([servers().length, servers().includes(victim)], [3, false]);
  });
}

test('a trainer whose peer-to-peer server cannot start receives gradients through the broker', {
  skip,
}, async (context) => {
  const { settlesAt, warnings } = await aJob(context, ['a', 'b', 'c'], { blocked: 2 });
  while (warnings.length < 2) await delay(50);
  await settlesAt([2.7, 1.3]);
  assert.equal(warnings.length, 2);
  assert.match(warnings.join(), /trainer-2: .*address already in use/);
});
