import assert from 'node:assert/strict';
import { access } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { readTensors } from './read-tensors.ts';

const fileOf = (tensors: Readonly<Record<string, number>>): Uint8Array =>
  writeSafetensors(
    new Map(Object.entries(tensors).map(([name, value]) => [name, { shape: [1], data: Float32Array.of(value) }])),
  );

async function readFrom(context: TestContext, files: Readonly<Record<string, string | Uint8Array>>) {
  const folder = await folderWith(context, files);
  const fetch = async (name: string) => {
    const file = path.join(folder, name);
    return access(file).then(
      () => ({ file }),
      () => null,
    );
  };
  const { tensors, files: read } = await readTensors(fetch, { what: 'the model' });
  const values = Object.fromEntries([...tensors].map(([name, { data }]) => [name, data[0]]));
  return { values, read: read.map(({ file }) => path.basename(file)) };
}

const list = 'model.safetensors.index.json';

test('transformers weights are read from one safetensors file or from shards listed in an index', async (context) => {
  const whole = await readFrom(context, {
    'model.safetensors': fileOf({ a: 1, 'h.0.attn.bias': 7, 'x.position_ids': 8 }),
  });
  // Constant buffers are skipped.
  assert.deepEqual(whole, { values: { a: 1 }, read: ['model.safetensors'] });
  const weights = { weight_map: { b: 'two.safetensors', a: 'one.safetensors', c: 'two.safetensors' } };
  const parts = {
    [list]: JSON.stringify(weights),
    'one.safetensors': fileOf({ a: 1 }),
    'two.safetensors': fileOf({ b: 2, c: 3 }),
  };
  assert.deepEqual(await readFrom(context, parts), {
    values: { a: 1, b: 2, c: 3 },
    read: [list, 'one.safetensors', 'two.safetensors'],
  });
});

test('a safetensors index is rejected if it lists a missing shard or a file outside the model folder', async (context) => {
  const listed = (name: string) => readFrom(context, { [list]: JSON.stringify({ weight_map: { a: name } }) });
  await assert.rejects(listed('one.safetensors'), { code: 'NotSupported', message: /found no one\.safetensors/ });
  await assert.rejects(listed('../one.safetensors'), { code: 'ModelInvalid' });
  await assert.rejects(readFrom(context, { [list]: '{"weight_map":{}}' }), { code: 'ModelInvalid' });
  await assert.rejects(readFrom(context, {}), { code: 'NotSupported', message: /found no model\.safetensors/ });
  await assert.rejects(readFrom(context, { 'model.safetensors': fileOf({ a: Number.NaN }) }), /the model: a/);
});

test('the error for an infinite value in a large weight tensor gives the index of that element', async (context) => {
  const data = new Float32Array(600_000).with(599_998, Number.POSITIVE_INFINITY);
  const file = writeSafetensors(new Map([['a', { shape: [600, 1000], data }]]));
  await assert.rejects(readFrom(context, { 'model.safetensors': file }), /a: found Infinity at element 599998;/);
});

test('a safetensors index may list at most 1000 shards', async (context) => {
  const listed = (length: number) => {
    const weight_map = Object.fromEntries(Array.from({ length }, (_, i) => [i, `${i}.safetensors`]));
    return readFrom(context, { [list]: JSON.stringify({ weight_map }) });
  };
  await assert.rejects(listed(1000), /found no 0\.safetensors/);
  await assert.rejects(listed(1001), { code: 'ModelInvalid', message: /the names of 1 to 1000 files$/ });
});
