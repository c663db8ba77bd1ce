import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Annotations, packAnnotations } from '@thaw/common/labels/annotations.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { encodeRetainedAnnotations } from '@thaw/tasks/objectives/retained-annotations.ts';
import { mistakeOverlays } from './make-report-page.ts';

/** A box in an image of this size. */
function aBox(width: number, height: number, ...edges: readonly [number, number, number, number]): Annotations {
  return { kind: 'boxes', width, height, boxes: [{ label: 1, edges, isIgnored: false }] };
}

test('predicted boxes are scaled to the original image size and drawn before the ground-truth boxes', () => {
  const preprocessing = { ...pixelPresets.unit, width: 4, height: 4, resize: 'squash' };
  const truth = aBox(8, 16, 0, 0, 2, 2);
  const tested = (task: string, regions: readonly Uint8Array[] | undefined) =>
    ({ job: { task, model: { preprocessing } }, manifest: { sets: { test: { regions } } } }) as never;
  const samples = [{ sample: 1, rank: 1, about: encodeRetainedAnnotations(aBox(4, 4, 1, 1, 2, 3)) }] as never;
  const regions = [packAnnotations(aBox(1, 1, 0, 0, 1, 1)), packAnnotations(truth)];
  const [marks = []] = mistakeOverlays(samples, tested('objectDetection', regions));
  assert.deepEqual(
    marks.map(({ isTruth, regions: shown }) => [isTruth === true, shown.kind === 'boxes' && shown.boxes[0]?.edges]),
    [
      [false, [2, 4, 4, 12]],
      [true, [0, 0, 2, 2]],
    ],
  );
  assert.deepEqual(mistakeOverlays(samples, tested('objectDetection', undefined)), []);
  const bare = [{ sample: 0, rank: 1, about: {} }] as never;
  assert.equal(mistakeOverlays(bare, tested('objectDetection', regions))[0]?.length, 1);
  assert.deepEqual(mistakeOverlays(samples, tested('imageTagging', regions)), []);
  const skeleton = { names: ['nose'] };
  const ofPoints = {
    job: { task: 'keypointDetection', model: { preprocessing } },
    manifest: { skeleton, sets: { test: { regions } } },
  };
  assert.deepEqual(
    mistakeOverlays(samples, ofPoints as never)[0]?.map((mark) => mark.skeleton),
    [skeleton, skeleton],
  );
});

test('a low-resolution predicted mask is upscaled to the image size', () => {
  const aMask = (size: number, width: number, ...classes: number[]): Annotations => {
    const mask = { kind: 'mask', width, height: classes.length / width, classes: Uint8Array.from(classes) } as const;
    return { kind: 'mask', width: size, height: size / 2, mask };
  };
  const preprocessing = { ...pixelPresets.unit, width: 8, height: 4, resize: 'squash' };
  const manifest = { sets: { test: { regions: [packAnnotations(aMask(4, 1, 0))] } } };
  const samples = [{ sample: 0, rank: 1, about: encodeRetainedAnnotations(aMask(8, 2, 0, 1, 2, 0)) }] as never;
  const [marks] = mistakeOverlays(samples, {
    job: { task: 'semanticSegmentation', model: { preprocessing } },
    manifest,
  } as never);
  assert.deepEqual(marks?.[0]?.regions, aMask(4, 4, 0, 0, 1, 1, 2, 2, 0, 0));
});
