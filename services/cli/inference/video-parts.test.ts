import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { videoParts } from './video-parts.ts';

test('a long video is evaluated in disjoint parts, with action segments measured in windows', () => {
  const jump = { label: 1, isIgnored: false, edges: [10, 0, 14, 1] } as const;
  const regions = [packAnnotations({ kind: 'boxes', width: 16, height: 1, boxes: [jump] })];
  const video = { ids: ['a'], files: ['/a.mp4'], labels: [0], stretches: [0, 16_000], regions };
  const { regions: moments = [], videos: whole, ...parts } = videoParts(video, { seconds: 2, count: 4, settings: {} });
  assert.deepEqual(parts, {
    ids: ['a from 00:00:00', 'a from 00:00:08'],
    files: ['/a.mp4', '/a.mp4'],
    labels: [0, 0],
    stretches: [0, 8000, 8000, 16_000],
  });
  assert.deepEqual(
    whole?.map(({ rows, segments }) => [rows, segments.length]),
    [[[0, 1], 1]],
  );
  const edges = moments.map(unpackAnnotations).map((one) => one.kind === 'boxes' && one.boxes.map((box) => box.edges));
  assert.deepEqual(edges, [[], [[1, 0, 3, 1]]]);
});
