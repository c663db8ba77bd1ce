import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { connectJobs } from '@thaw/common/wire/client/connect.ts';
import { freePorts } from '../../test/support/free-ports.ts';
import { brokerWait, createWaitReporter, untilUploaded, type Wait } from './waiting.ts';

it('a coordinator that is waiting to start streams the reason to watching clients', async (context) => {
  const port = await freePorts();
  const [listen, said] = [`127.0.0.1:${port}`, [] as string[]];
  const waiting = createWaitReporter({
    listen,
    job: 'uid',
    token: 't',
    certificates: null,
    onWait: ({ message }) => said.push(message),
  });
  for (const message of ['photos', 'photos']) waiting.report({ reason: 'NotUploaded', message });
  const client = connectJobs(listen, { certificates: null, token: 't' });
  context.after(() => client.close());
  await new Promise((resolve) => client.waitForReady(Date.now() + 20_000, resolve));
  const stream = client.watch({}).on('error', () => undefined);
  const next = async () => (await once(stream, 'data'))[0].status;
  const { state, reason, message } = await next();
  assert.deepEqual([state, reason, message], ['Waiting', 'NotUploaded', 'photos']);
  waiting.report({ reason: 'BrokerUnreachable', message: 'no such name' });
  assert.equal((await next()).reason, 'BrokerUnreachable');
  assert.deepEqual(said, ['photos', 'no such name']);
  await waiting.over();
  const taken = createServer().listen(port, '127.0.0.1');
  await once(taken, 'listening');
  taken.close();
});

it('the coordinator keeps waiting while an upload has not arrived, but fails on any other error', async () => {
  const told: Wait[] = [];
  const waiting = { report: (wait: Wait) => told.push(wait), over: async () => undefined };
  const errors = [
    new ThawError('NotUploaded', 'a'),
    new ThawError('NotUploaded', 'b'),
    new ThawError('JobInvalid', 'c'),
  ];
  await assert.rejects(untilUploaded(waiting, 0, () => Promise.reject(errors.shift())), { code: 'JobInvalid' }); // biome-ignore format: one line
  assert.deepEqual(told, [
    { reason: 'NotUploaded', message: 'a' },
    { reason: 'NotUploaded', message: 'b' },
  ]);
});

it('if the NATS broker is unreachable, the job status suggests applying the Kubernetes egress policy', () => {
  const { reason, message } = brokerWait(new Error('timeout'));
  assert.equal(reason, 'BrokerUnreachable');
  assert.match(message, /^timeout; .*-n NAMESPACE -f deploy\/k8s\/egress\.yaml/);
});
