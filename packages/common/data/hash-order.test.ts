import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { digestOrder, hashOrder } from './hash-order.ts';

test('strings are sorted stably by their hex SHA-256 hashes', () => {
  const texts = Array.from({ length: 500 }, (_, i) => `sample ${i % 400}`);
  const hashes = texts.map((text) => createHash('sha256').update(text).digest('hex'));
  const slowly = [...texts.keys()].sort((a, b) =>
    (hashes[a] as string) < (hashes[b] as string) ? -1 : hashes[a] === hashes[b] ? a - b : 1,
  );
  assert.deepEqual([...hashOrder(texts.length, (place) => texts[place] as string)], slowly);
});

test('sorting hashes orders them correctly even if their leading bytes are equal', () => {
  const digests = ['00000001ff', '00000001aa', '0000000000', '00000001aa', '00000001ab'];
  assert.deepEqual([...digestOrder(Buffer.from(digests.join(''), 'hex'), 5)], [2, 1, 3, 4, 0]);
  assert.deepEqual([...digestOrder(Buffer.alloc(0), 5)], []);
});
