import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { SampleList } from '../../../sample-list.ts';
import { ClassIndices } from './class-indices.ts';
import { mergeClasses } from './remap-classes.ts';
import { normalizeClassName } from './reserved-classes.ts';

test('Unicode-equivalent class names share one class index', () => {
  const classes = new ClassIndices();
  assert.deepEqual(
    ['é', 'a', 'e\u0301', 'a'].map((name) => classes.of(name)),
    [0, 1, 0, 1],
  );
  assert.deepEqual([classes.names, classes.unused(['a', 'b', 'b'])], [['é', 'a'], ['b']]);
  const samples = new SampleList('/');
  samples.annotationClasses = ['cat', 'dog'];
  const boxes = [{ label: 0, edges: [0, 0, 1, 1], isIgnored: false }] as const;
  const regions = packAnnotations({ kind: 'boxes', width: 1, height: 1, boxes });
  const joined = mergeClasses(samples, ['cow', 'cat'])({ id: '', file: '', label: '', regions });
  const found = unpackAnnotations(joined.regions as Uint8Array);
  assert.deepEqual(samples.annotationClasses, ['cat', 'dog', 'cow']);
  assert.equal(found.kind === 'boxes' && found.boxes[0]?.label, 2);
  assert.deepEqual(['__background__', 'Background', '_ignore_', '__ignore__', 'ignore'].map(normalizeClassName), [
    'background',
    'background',
    null,
    null,
    'ignore',
  ]);
});
