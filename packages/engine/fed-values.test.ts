import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as tf from '@tensorflow/tfjs-core';
import { createEngine } from './create-engine.ts';
import { fedValues } from './fed-values.ts';

test('a weight shared by several layers becomes a single input of the compiled graph', async () => {
  await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  tf.tidy(() => {
    const held = tf.scalar(7);
    const values = fedValues(
      () => held,
      new Set(['table']),
      (value) => tf.clone(value()),
    );
    const table = values('table');
    assert.deepEqual([values('constant') === held, table === held, values('table') === table], [true, false, true]);
    table.dispose();
    assert.equal(values('table').arraySync(), 7);
  });
});
