// Exported masks round-trip with the same class in every pixel.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import { ignoreIndex } from '@thaw/common/labels/label.ts';
import { fc } from '../../../../../test/support/fast-check.ts';
import { temporaryFolder, writeFiles } from '../../../../../test/support/fixtures/temporary-folder.ts';
import type { SuggestedSample } from '../../label-writer.ts';
import { loadImages, maskLines, photograph } from '../testing/load-images.ts';
import { maskWriter } from './masks.ts';

const size = { width: 6, height: 4 };
const image = await photograph(size);
const places = size.width * size.height;

function sampleOf(name: string, classes: readonly number[]): SuggestedSample {
  const mask = { kind: 'mask', ...size, classes: Uint8Array.from(classes) } as const;
  return { name, size, doubt: 1, label: { kind: 'masks', packed: packAnnotations({ kind: 'mask', ...size, mask }) } };
}

test('exported segmentation masks are read back with the same class for every pixel', async (context) => {
  const known = fc.constantFrom(['background', 'a "b"', 'c'], ['a "b"', 'background', 'c'], ['a', 'c, d']);
  const label = fc.constantFrom(0, 1, ignoreIndex);
  const mask = fc.array(label, { minLength: places, maxLength: places });
  await fc.assert(
    fc.asyncProperty(known, mask, async (classes, drawn) => {
      // A dataset without any object is rejected.
      const all = [drawn, Array.from({ length: places }, (_, i) => i % 2)];
      const samples = all.map((one, i) => sampleOf(`${i}.jpg`, one));
      const root = await temporaryFolder(context);
      const copies = samples.map((sample) => [maskWriter.copyTo?.(sample) ?? '', image] as const);
      const files = Array.from(maskWriter.write(samples, { model: 'm', classes }), async ({ path, content }) => {
        return [path, await content] as const;
      });
      await writeFiles(root, Object.fromEntries([...copies, ...(await Promise.all(files))]));
      const taken = await loadImages(root, 'masks');
      const letters = (one: readonly number[]): string => one.map((number) => classes[number]?.[0] ?? '?').join('');
      assert.deepEqual(
        [0, 1].map((i) => maskLines(taken, i).join('')),
        all.map(letters),
      );
    }),
    { numRuns: 12 },
  );
});

test('a class name that labelmap.txt cannot represent is rejected', () => {
  const write = () => [...maskWriter.write([], { model: 'm', classes: ['road: wet'] })];
  assert.throws(write, {
    code: 'NotSupported',
    message: /"road: wet".*colon/,
  });
});

test('the color map starts with a black background, followed by the Pascal VOC colors', async () => {
  const files = [
    ...maskWriter.write([sampleOf('in/a.jpg', Array(places).fill(0))], {
      model: 'm',
      classes: ['cat', '_background_', 'dog'],
    }),
  ];
  const [colors, listed] = await Promise.all(files.map(({ content }) => content));
  assert.deepEqual([colors, listed], ['background:0,0,0::\ncat:128,0,0::\ndog:0,128,0::\n', 'in/a\n']);
});
