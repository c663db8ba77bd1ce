// Feeds mutated inputs to Thaw's own parsers. Each must succeed or throw a ThawError, quickly and in bounded memory.
// FUZZ_SECONDS sets the CPU time for each parser instead of a fixed number of inputs, and FUZZ_SEED the first seed.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, test } from 'node:test';
import { createContext, Script } from 'node:vm';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import { encodeCocoRle } from '@thaw/common/labels/coco-rle.ts';
import { ClassIndices } from '@thaw/datasets/formats/annotations/classes/class-indices.ts';
import { objectOf } from '@thaw/datasets/formats/annotations/coco/coco-object.ts';
import { convertAnnotations } from '@thaw/datasets/formats/annotations/convert-annotations.ts';
import { LabelMistakes } from '@thaw/datasets/formats/annotations/label-mistakes.ts';
import { parsePythonLiteral } from '@thaw/datasets/formats/shared/python-literal.ts';
import { readRows } from '@thaw/datasets/formats/tables/csv-rows.ts';
import { readTarSamples } from '@thaw/datasets/formats/tars/tar-samples.ts';
import { npySidecars, openNpy } from '@thaw/inference/embeddings/npy-embeddings.ts';
import { writeEmbeddings } from '@thaw/inference/embeddings/testing/stored-embeddings.ts';
import { modelMessage } from '@thaw/models/onnx/messages.ts';
import { withFeatures } from '@thaw/models/onnx/reading/features.ts';
import { imageInput } from '@thaw/models/onnx/reading/image-input.ts';
import { decodeModel } from '@thaw/models/onnx/reading/onnx-model.ts';
import { operations, requireOperations } from '@thaw/models/onnx/reading/operations/operations.ts';
import { anOnnxFile, type NodeRow } from '@thaw/models/onnx/reading/testing/an-onnx-file.ts';
import { translate } from '@thaw/models/onnx/reading/translate.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { tarEntry, tarFile } from '../support/fixtures/tar-file.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { Mutator } from './mutations.ts';

const [seconds, firstSeed] = [Number(process.env.FUZZ_SECONDS ?? 0), Number(process.env.FUZZ_SEED ?? 0)];
const [quickInputs, inputSecondsMax, residentKilobytesMax, failuresMax] = [300, 2, 2 ** 20, 6];

async function tar(mutator: Mutator): Promise<unknown> {
  const maybe = (valid: Uint8Array | string) => (mutator.below(4) === 0 ? mutator.bytes(valid) : Buffer.from(valid));
  const size = ` size=${mutator.values(3, 2)}\n`.padEnd(28);
  // Most mutations precede the checksums, so that they reach the code behind them.
  const entries = [
    ['pax', `30${size}14 path=a.jpg\n`, 'x'],
    ['a', 'abc', '0'],
    ['a.cls', 'cat', '0'],
    ['long', 'x/b.1.jpg\0', 'L'],
    ['b', 'b', '0'],
    ['x/b.1.json', '{"label": "dog", "more": [1]}', '0'],
  ] as const;
  const members = entries.map(([name, content, type]) =>
    tarEntry(String(maybe(name)), maybe(content), mutator.below(8) ? type : mutator.pick([...'0125xgLKS'])),
  );
  const bytes = maybe(Buffer.concat([...members, tarFile({})]));
  let reads = 0;
  const read = async (position: number, length: number) => {
    assert.ok(Number.isInteger(position) && position >= 0 && ++reads < 10_000, 'reads an invalid position or loops');
    return bytes.subarray(position, position + length);
  };
  const found = await readTarSamples(
    { shown: 'a.tar', bytes: bytes.length, steps: { long: 0, short: 0 }, read },
    { of: imageModality, hasLabels: true },
  );
  for (const [, offset, length] of found.samples)
    assert.ok(Number.isInteger(length) && length >= 0 && offset + length <= bytes.length, 'invalid range');
  return JSON.stringify(found);
}

const attributeNames =
  'axis axes perm pads strides dilations kernel_shape group keepdims split to num_outputs blocksize'.split(' ');

/** Inserts one operator with arbitrary inputs and attributes into a valid model. */
function onnx(mutator: Mutator): unknown {
  const ints = () => Array.from({ length: mutator.pick([1, 1, 2, 4, 8]) }, () => mutator.values(mutator.below(4), 4));
  const inputs = Array.from({ length: 1 + mutator.below(3) }, () => mutator.pick(['conv', 'conv', 'w', 'b', 'i', 'j']));
  const nodes: NodeRow[] = [
    ['conv', 'Conv', 'x w b', { pads: [1, 1, 1, 1], strides: [2, 2] }],
    ['i', 'Constant', '', { value_ints: ints() }],
    ['j', 'Constant', '', { value_ints: ints() }],
    [
      'any',
      mutator.pick(Object.keys(operations)),
      inputs.join(' '),
      { [mutator.pick(attributeNames)]: ints(), [mutator.pick(attributeNames)]: ints() },
    ],
    ['sum', 'Add', `any ${mutator.pick(['conv', 'any'])}`],
    ['y', 'GlobalAveragePool', 'sum'],
  ];
  const valid = modelMessage.decode(anOnnxFile({ nodes, weights: { w: [4, 3, 3, 3], b: [4] } }));
  const file = modelMessage.encode(mutator.values(modelMessage.toObject(valid, { longs: Number }), 100)).finish();
  const model = decodeModel(mutator.below(4) === 0 ? mutator.bytes(file) : file, 'a.onnx');
  const input = imageInput(model, 'a.onnx');
  requireOperations(model, 'a.onnx');
  return withFeatures(translate(model, { input, size: input.size ?? [8, 8], files: new Map() }).graph);
}

function rle(mutator: Mutator): unknown {
  const { size, counts, bbox } = mutator.values({ size: [8, 10], counts: [19, 2, 6, 3, 50], bbox: [2, 3, 2, 3] }, 8);
  const text = encodeCocoRle([19, 2, 6, 3, 50]);
  const segmentation = {
    size,
    counts: mutator.below(2) ? counts : String(mutator.bytes(mutator.pick([text, `b'${text}'`]))),
  };
  const wanted = mutator.pick(['boxes', 'masks', 'outlines'] as const);
  const object = objectOf(
    { category_id: 1, bbox, segmentation },
    { classes: new Map([['1', 'cat']]), location: 'a', wanted },
  );
  const context = { classes: new ClassIndices(), mistakes: new LabelMistakes(), wanted };
  return packAnnotations(
    convertAnnotations(
      { id: 'a', location: 'a' },
      { width: 10, height: 8 },
      { ...context, listed: { kind: 'objects', objects: [object] } },
    ),
  );
}

const matrix = path.join(await temporaryFolder({ after }), 'a.npy');
await writeEmbeddings(matrix, [
  [{ id: 'a' }, Float32Array.of(1, 2, 3)],
  [{ id: 'b' }, Float32Array.of(4, 5, 6)],
]);
const npyFiles = [matrix, ...Object.values(npySidecars(matrix))].map((file) => [file, readFileSync(file)] as const);

async function npy(mutator: Mutator): Promise<void> {
  const [file, valid] = mutator.pick(npyFiles);
  const isStructured = file.endsWith('.json') && mutator.below(2) === 0;
  writeFileSync(
    file,
    isStructured ? JSON.stringify(mutator.values(JSON.parse(String(valid)), 3)) : mutator.bytes(valid),
  );
  try {
    const set = await openNpy(matrix, 'a.npy');
    for (const chunks of [set.entries(), set.vectors()]) for await (const chunk of chunks) assert.ok(chunk);
  } finally {
    writeFileSync(file, valid);
  }
}

async function csv(mutator: Mutator): Promise<unknown> {
  const tables = [
    'path,label\n"a, ""b"".jpg",cat\nb.jpg,"d\nog"\n',
    'sep=;\r\ntext;label\r\n5" pipe;a\r\n',
    'a.jpg cat\nb.jpg dog\n',
    'title\ntext\tlabel\n"a\tb\nc"\td\n',
  ];
  const { rows } = await readRows({
    file: 'a.csv',
    field: 'data',
    encoding: undefined,
    of: imageModality,
    bytes: mutator.bytes(mutator.pick(tables)),
  });
  return [...rows];
}

function pythonLiteral(mutator: Mutator): unknown {
  const literals = [
    String.raw`[{'a': (1, -2.5e3), "b\x41": None}, b'\'']`,
    "{'x': array(['a' 'b'], dtype='<U1'), 2: {True}}",
  ];
  return parsePythonLiteral(String(mutator.bytes(mutator.pick(literals))));
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

// A script's timeout also stops a synchronous loop.
const [script, sandbox] = [new Script('run()'), createContext()];

for (const [name, parse] of Object.entries({ tar, rle, npy, csv, pythonLiteral, onnx }))
  test(`${name}: a fuzzed input is either parsed or rejected with a named error`, async (context) => {
    const [start, failures] = [cpuSeconds(), new Map<string, number>()];
    let [inputs, refused, slowest] = [0, 0, 0];
    while ((seconds > 0 ? cpuSeconds() - start < seconds : inputs < quickInputs) && failures.size < failuresMax) {
      const [seed, before] = [firstSeed + inputs++, cpuSeconds()];
      sandbox.run = () => parse(new Mutator(`${name} ${seed}`));
      try {
        await script.runInContext(sandbox, { timeout: 20_000 });
      } catch (thrown) {
        if (thrown instanceof ThawError && /Invalid|NotSupported|VersionUnknown/.test(thrown.code)) refused += 1;
        else
          failures.set(
            String((thrown as Error).stack)
              .split('\n', 3)
              .join(),
            seed,
          );
      }
      slowest = Math.max(slowest, cpuSeconds() - before);
      if (cpuSeconds() - before > inputSecondsMax) failures.set(`input ${inputs} is slow`, seed);
      assert.ok(process.resourceUsage().maxRSS < residentKilobytesMax, `FUZZ_SEED=${seed} needs too much memory`);
    }
    context.diagnostic(`${name}: ${inputs} inputs, ${refused} refused, the slowest in ${slowest.toFixed(2)} s`);
    assert.deepEqual(
      Array.from(failures, ([what, seed]) => `FUZZ_SEED=${seed}: ${what}`),
      [],
    );
  });
