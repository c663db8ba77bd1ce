import assert from 'node:assert/strict';
import { test } from 'node:test';
import { graphBuilder } from './graph-builder.ts';

test('node names are sanitized for TensorFlow, and never collide with an input or output name', () => {
  const { add } = graphBuilder(['logits']);
  const names = ['block.0/a b', '_/hidden', '[]', 'logits'].map((name) =>
    add(name, { op: 'NoOp', inputs: [], attributes: {} }),
  );
  assert.deepEqual(names, ['block.0/a_b', 'hidden', 'constant', 'logits_1']);
});

test('the SavedModel graph builder stores a repeated scalar constant once per dtype', () => {
  const { number, integer, nodes } = graphBuilder([]);
  assert.deepEqual([number(1), number(0.5), integer(1), integer(2), number(1)], ['1', '0.5', '1_1', '2', '1']);
  assert.equal(nodes.length, 4);
});
