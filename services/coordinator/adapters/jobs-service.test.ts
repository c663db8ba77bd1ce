import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { status } from '@grpc/grpc-js';
import type { JobUpdate } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { quietServices } from '../testing/quiet-services.ts';
import type { JobView } from './jobs-service.ts';

function ask(
  view: Partial<JobView>,
  method: 'Cancel' | 'Scale' | 'Suspend' | 'Resume' | 'ReportExit',
  request: object,
) {
  return new Promise((resolve, reject) => {
    const reply = (error: unknown, value?: unknown) => (error ? reject(error) : resolve(value));
    quietServices(view).jobs[method]({ request } as never, reply);
  });
}

test('cancel, suspend and scale requests are forwarded to the job', async () => {
  for (const [method, called, request, given] of [
    ['Cancel', 'cancel', { reason: 'too slow' }, 'too slow'],
    ['Cancel', 'cancel', { reason: '' }, /cancelled.*user/],
    ['Suspend', 'suspend', { reason: 'night' }, 'night'],
    ['Suspend', 'suspend', { reason: '' }, /requested.*user/],
    ['Scale', 'scale', { replicas: 3 }, 3],
    ['ReportExit', 'exited', { pid: 7 }, { pid: 7 }],
  ] as const) {
    const calls: unknown[] = [];
    const note = (argument: unknown): null => {
      calls.push(argument);
      return null;
    };
    await ask({ [called]: note }, method, request);
    assertMatches(calls, [given], method);
  }
});

test('a scale, suspend or resume request returns either the job status or the rejection reason', async () => {
  assert.deepEqual(await ask({}, 'Resume', {}), { name: 'digits' });
  const view = {
    scale: () => 'Scale is refused',
    suspend: () => 'Suspend is refused',
    resume: () => 'Resume is refused',
  };
  for (const method of ['Scale', 'Suspend', 'Resume'] as const) {
    await assert.rejects(ask(view, method, {}), { code: status.INVALID_ARGUMENT, details: `${method} is refused` });
  }
});

test('a client that watches a job receives each change once, until the job ends', (context) => {
  context.mock.timers.enable({ apis: ['setInterval'] });
  const lines = ['started'];
  let state = 'Training';
  const { jobs } = quietServices({
    status: () => ({ state }),
    events: (from) => ({ lines: lines.slice(from), next: lines.length }),
    ended: () => state === 'Succeeded',
  });
  const watcher = () => {
    const told: string[] = [];
    const write = ({ status: now, events = [] }: JobUpdate) => told.push([now?.state, ...events].join(' '));
    const call = Object.assign(new EventEmitter(), { write, end: () => told.push('end') });
    jobs.Watch(call as never);
    return { call, told };
  };
  const [staying, leaving, broken] = [watcher(), watcher(), watcher()];
  broken.call.emit('error', new Error('cut off'));
  leaving.call.emit('cancelled');
  context.mock.timers.tick(100);
  lines.push('trained');
  context.mock.timers.tick(100);
  state = 'Succeeded';
  context.mock.timers.tick(100);
  assert.deepEqual(staying.told, ['Training started', 'Training trained', 'Succeeded', 'end']);
  assert.deepEqual([leaving.told, broken.told], [['Training started'], ['Training started']]);
});
