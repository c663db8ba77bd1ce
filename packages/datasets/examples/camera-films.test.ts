import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import { clipsIn, rowsOf, shotsOf } from './camera-films.ts';

const clip = (label: string) => ({ file: `${label}.mp4`, label, scene: 'cat' });

test('the camera example reads the path, label and scene of each clip from its CSV file', async (context) => {
  const folder = await folderWith(context, { 'clips.csv': 'path,label,move,scene\nclips/a.mp4,pan,pan-left,cat\n' });
  assert.deepEqual(await clipsIn(path.join(folder, 'clips.csv')), [
    { file: path.join(folder, 'clips/a.mp4'), label: 'pan', scene: 'cat' },
  ]);
});

test('a generated example video alternates between still shots and camera moves', () => {
  const clips = ['still', 'pan', 'zoom'].map(clip);
  const filmOf = (draw: (from: number, to: number) => number) =>
    shotsOf(clips, draw)
      .map(({ label }) => label[0])
      .join('');
  assert.equal(
    filmOf((from) => from),
    `${'sp'.repeat(14)}s`,
  );
  assert.equal(
    filmOf((_, to) => to - 0.001),
    `${'ssssz'.repeat(14)}ssss`,
  );
});

test('each camera move in a generated video is annotated with its start and end time', () => {
  const shots = ['still', 'pan', 'still', 'zoom'].map(clip);
  assert.deepEqual(rowsOf({ name: 'cat-0.mp4', scene: 'cat', shots, skipped: 1 }), [
    'films/cat-0.mp4,1.000,2.067,pan,cat',
    'films/cat-0.mp4,3.133,4.200,zoom,cat',
  ]);
});
