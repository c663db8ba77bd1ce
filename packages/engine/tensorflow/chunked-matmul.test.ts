import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { createEngine } from '../create-engine.ts';
import { chunkedMatmul } from './chunked-matmul.ts';
import { buildGraph, type Node } from './graph.ts';
import { tensorflowBackend } from './load-tensorflow.ts';
import { tensorOver } from './tensor-memory.ts';

const skip = await skipWithoutTensorflow();
const [rows, depth, columns] = [6, 96, 200];
const sizes = { wholeFloatsMax: depth * columns - 1, pieceFloats: 64 * depth };

for (const isTransposed of [false, true]) {
  const which = isTransposed ? 'a transposed matrix' : 'a matrix';
  test(`a matmul with ${which} in four chunks equals the unchunked one`, { skip }, async () => {
    await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
    const { library } = tensorflowBackend();
    const graph = buildGraph(library);
    const shape = isTransposed ? [columns, depth] : [depth, columns];
    const values = Float32Array.from({ length: rows * depth }, (_, i) => Math.sin(i));
    const [left, right] = [
      graph.constant({ shape: [rows, depth], values }),
      graph.placeholder('float32', shape, { half: 'BF16' }),
    ];
    const attributes = { transpose_a: false, transpose_b: isTransposed };
    assert.equal(chunkedMatmul(graph, [left, right], attributes), null, 'a small matrix is converted whole');
    const inPieces = chunkedMatmul(graph, [left, right], attributes, sizes) as Node;
    assert.deepEqual(inPieces.shape, [rows, columns]);
    const session = graph.open([right], [inPieces, ...graph.operation('MatMul', [left, right], attributes)]);
    // These are the bits of numbers between 1 and 2.
    const halves = Uint16Array.from({ length: depth * columns }, (_, i) => 0x3f80 + ((i * i) % 127));
    const fed = tensorOver(library, shape, { type: 'BF16', bytes: new Uint8Array(halves.buffer) });
    const outputs = session.run([fed]);
    const [found, whole] = outputs.map((output) => [...output.values]);
    for (const pointer of [fed, ...outputs.map((output) => output.pointer)]) library.TF_DeleteTensor(pointer);
    session.dispose();
    graph.dispose();
    assert.ok(new Set(whole).size > columns);
    assert.deepEqual(found, whole);
  });
}

test('a matmul processes a large 16-bit matrix in chunks, but a small or float32 matrix whole', {
  skip,
}, async (context) => {
  await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
  const graph = buildGraph(tensorflowBackend().library);
  context.after(() => graph.dispose());
  const { mock: slices } = context.mock.method(graph, 'slice');
  const [left, right] = [
    graph.placeholder('float32', [rows, depth]),
    graph.placeholder('float32', [depth, columns], { half: 'BF16' }),
  ];
  const widthsOf = (inputs: [Node, Node], changes: Partial<typeof sizes>) => {
    slices.resetCalls();
    chunkedMatmul(graph, inputs, {}, { ...sizes, ...changes });
    return slices.calls.map(({ result }) => result?.shape[1]);
  };
  assert.deepEqual(widthsOf([left, right], { pieceFloats: 65 * depth }), [128, 72]);
  assert.deepEqual(widthsOf([left, right], { pieceFloats: columns * depth }), [200]);
  assert.deepEqual(widthsOf([left, right], { wholeFloatsMax: columns * depth }), []);
  assert.deepEqual(widthsOf([left, graph.placeholder('float32', [depth, columns])], {}), []);
});
