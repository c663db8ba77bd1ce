import assert from 'node:assert/strict';
import { fstatSync } from 'node:fs';
import { readFile, rm, truncate, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { type FloatType, floatPieces, largeTensor, smallFloatsMax, storedFormOf } from './large-tensor.ts';
import { channelsLast, transposed } from './layouts.ts';
import { floatEntries, piecesAsStored, readSafetensors, writeSafetensors } from './safetensors.ts';
import { openSafetensors, withSafetensors, writeSafetensorsFile } from './safetensors-file.ts';
import type { Tensor } from './tensor.ts';

const shape = [2, smallFloatsMax];
const values = Float32Array.from({ length: 2 * smallFloatsMax }, (_, i) => ((i % 255) - 127) / 64);
const small = { shape: [2], data: Float32Array.of(0.1, -3) };

async function fileOf(context: TestContext, type: FloatType): Promise<string> {
  const file = path.join(await temporaryFolder(context), 'model.safetensors');
  const large = largeTensor(shape, { type }, () => values);
  await writeFile(file, piecesAsStored(new Map(Object.entries({ large, small }))));
  return file;
}

for (const [type, size] of [
  ['F32', 4],
  ['F16', 2],
  ['BF16', 2],
] as const) {
  // biome-ignore format: a table
  test(`a large ${type} tensor keeps its dtype and values, even after its file is deleted`, async (context) => {
    const file = await fileOf(context, type);
    const bytes = await readFile(file);
    const [begin = 1, end = 0] = floatEntries(bytes, bytes.length, { what: file })[0]?.range ?? [];
    assert.deepEqual([begin % 64, end - begin], [0, size * values.length]);
    const tensors = openSafetensors(file, file);
    await rm(file);
    const large = tensors.get('large') as Tensor;
    assert.deepEqual([storedFormOf(large)?.type, large.data, tensors.get('small')], [type, values, small]);
    await writeSafetensorsFile(file, tensors, { a: 'b' });
    const plain = new Map(Object.entries({ large: { shape, data: values }, small }));
    assert.deepEqual(readSafetensors(await readFile(file), file), { tensors: plain, metadata: { a: 'b' } });
  });
}

test('tensors are written in an order that keeps them aligned to 64 bytes', async (context) => {
  const file = path.join(await temporaryFolder(context), 'model.safetensors');
  const row = { shape: [16], data: values.slice(0, 16) };
  await writeSafetensorsFile(file, new Map(Object.entries({ a: small, b: row, c: row })), {});
  const bytes = await readFile(file);
  const locations = floatEntries(bytes, bytes.length, { what: file }).map(({ name, range }) => [name, range[0] % 64]);
  assert.deepEqual(locations, [
    ['b', 0],
    ['c', 0],
    ['a', 0],
  ]);
});

test('a bfloat16 tensor loaded from a file is still bfloat16 after transposing', async (context) => {
  const file = await fileOf(context, 'BF16');
  const large = openSafetensors(file, file).get('large') as Tensor;
  const moved = transposed(large);
  assert.deepEqual([storedFormOf(moved)?.type, moved.data], ['BF16', transposed({ shape, data: values }).data]);
  assert.equal(storedFormOf({ ...large, data: values.map((value) => value / 3) }), undefined);
});

test('streaming a tensor from a safetensors file reuses one buffer, for any dtype and layout', async (context) => {
  const file = path.join(await temporaryFolder(context), 'model.safetensors');
  // These are more than two pieces, and the last one ends within eight rows.
  const kernel = { shape: [203, 330, 3, 3], data: Float32Array.from({ length: 203 * 330 * 9 }, (_, i) => i % 251) };
  const buffers = new Set<unknown>();
  const copyOf = (piece: Float32Array): Uint8Array => {
    buffers.add(piece.buffer);
    return new Uint8Array(piece.slice().buffer);
  };
  for (const type of ['F32', 'F16', 'BF16'] as const) {
    await writeFile(file, piecesAsStored(new Map([['k', largeTensor(kernel.shape, { type }, () => kernel.data)]])));
    const stored = openSafetensors(file, file).get('k') as Tensor;
    buffers.clear();
    for (const layout of [(tensor: Tensor) => tensor, channelsLast]) {
      const found = Buffer.concat(Array.from(floatPieces(layout(stored)), copyOf));
      assert.ok(found.equals(new Uint8Array(layout(kernel).data.buffer)), `${type} ${layout.name}`);
    }
    assert.equal(buffers.size, 1);
  }
});

test('concurrent tensor streams from a safetensors file use separate buffers', async (context) => {
  const large = openSafetensors(await fileOf(context, 'F32'), 'it').get('large') as Tensor;
  for (const piece of floatPieces(large)) {
    const before = piece.slice();
    for (const other of floatPieces(transposed(large))) other.fill(0);
    assert.deepEqual(piece, before);
  }
});

test('withSafetensors closes the file after use, even if the callback fails', async (context) => {
  let descriptor = -1;
  const using = withSafetensors(await fileOf(context, 'F32'), { what: 'it' }, async (tensors) => {
    descriptor = storedFormOf(tensors.get('large') as Tensor)?.location?.file.descriptor ?? -1;
    throw new Error('no room');
  });
  await assert.rejects(using, /no room/);
  assert.throws(() => fstatSync(descriptor), { code: 'EBADF' });
});

test('a safetensors file that was modified after opening is rejected', async (context) => {
  const file = await fileOf(context, 'F32');
  const tensors = openSafetensors(file, 'the model');
  await utimes(file, 1, 1);
  assert.throws(() => tensors.get('large')?.data, { code: 'ModelInvalid', message: /^the model was modified/ });
});

test('openSafetensors rejects a missing file, a folder and a file with integer tensors', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'model.safetensors');
  assert.throws(() => openSafetensors(file, 'it'), { code: 'SourceNotFound', message: /^it cannot be read: ENOENT/ });
  assert.throws(() => openSafetensors(folder, 'it'), { code: 'SourceNotFound', message: /^it .*regular file/ });
  await writeFile(file, writeSafetensors(new Map([['ids', { shape: [1], data: BigInt64Array.of(5n) }]])));
  assert.throws(() => openSafetensors(file, 'it'), { code: 'ModelInvalid', message: /^it: ids: found another type/ });
  assert.equal(openSafetensors(file, 'it', (name) => name === 'ids').size, 0);
});

test('reading a tensor fails if the safetensors file changed size after opening, even with its mtime restored', async (context) => {
  const file = await fileOf(context, 'F16');
  await utimes(file, 1, 1);
  const tensors = openSafetensors(file, 'the model');
  for (const bytes of [2 * values.byteLength, 1000]) {
    await truncate(file, bytes);
    await utimes(file, 1, 1);
    assert.throws(() => tensors.get('large')?.data, { message: /^the model was modified/ }, `${bytes} bytes`);
  }
});
