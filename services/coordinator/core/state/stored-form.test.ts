import assert from 'node:assert/strict';
import { test } from 'node:test';
import { training } from '../../testing/driver-actions.ts';
import { jobStateVersion } from './state.ts';
import { decodeState, encodeState, sameStored, stateBytesMax } from './stored-form.ts';

test('reading a version 8 job state converts its engine description to the current format', () => {
  const engineClass = {
    engine: 'tensorflow',
    version: 'tfjs-node 4.22.0, tensorflow 2.21.0, node 20.20.2, sharp 0.35.5, libvips 8.18.7',
    device: 'CPU',
    cpuFeatures: 'avx avx2 fma',
    threads: 1,
  };
  const stored = { version: 8, plan: { classes: ['a', 'b'] }, engine: { engineClass, probeDigest: 'a probe' } };
  const { version, plan, engine } = decodeState(new TextEncoder().encode(JSON.stringify(stored)));
  assert.deepEqual([version, plan.classes], [jobStateVersion, 2]);
  assert.deepEqual(engine, {
    release: '',
    runtimeDigest: '',
    engineClass: {
      ...engineClass,
      version: 'tensorflow 2.21.0, tfjs 4.22.0, node 20.20.2, sharp 0.35.5, libvips 8.18.7',
      gpu: '',
    },
    probeDigest: 'a probe',
  });
});

test('a job state older than version 8 is rejected', () => {
  const message = /version 7;.* 8 to/;
  assert.throws(() => decodeState(Buffer.from('{"version":7}')), { code: 'VersionUnknown', message });
});

test('a job state of exactly 512 KiB is encoded, and a larger one is rejected', () => {
  const state = { ...training(1).state, reason: '' };
  const reason = 'x'.repeat(stateBytesMax - encodeState(state).length);
  assert.equal(encodeState({ ...state, reason }).length, 512 * 1024);
  const message = /524289 bytes.*524288/;
  assert.throws(() => encodeState({ ...state, reason: `${reason}x` }), { message });
});

test('the job state is not saved again if only temporary data, such as queued events, has changed', () => {
  const { state } = training(1);
  const changes = [{ pending: { ...state.pending } }, { outbox: [] }, { reachedStep: 3 }];
  assert.deepEqual(
    changes.map((change) => sameStored(state, { ...state, ...change })),
    [true, true, false],
  );
});

test('two job states count as different if one has a field that the other lacks', () => {
  const { state } = training(1);
  const { phase: _, ...without } = state;
  assert.equal(sameStored(without as typeof state, state), false);
});

test('the saved job state contains everything except the in-memory data in its "pending" field', () => {
  const { state } = training(1);
  const { pending: _, ...stored } = state;
  assert.deepEqual(JSON.parse(Buffer.from(encodeState(state)).toString()), stored);
});
