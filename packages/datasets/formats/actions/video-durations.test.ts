import assert from 'node:assert/strict';
import { stat, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { temporaryFolder, writeFiles } from '../../../../test/support/fixtures/temporary-folder.ts';
import { videoDuration } from './video-durations.ts';

test('the duration of a video is cached until the file changes', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'a.mp4');
  await writeFiles(folder, { 'a.mp4': 'four' });
  const asked: string[] = [];
  const of = {
    noun: 'video',
    extensions: new Set<string>(),
    secondsOf: async (video: string) => asked.push(video) * 10,
  };
  const later = { wall: () => Date.now() + 10_000 };
  const lengths = new DurationCache(folder);
  const lengthAt = ({ wall }: typeof later) => {
    context.mock.method(systemClock, 'wall', wall);
    return videoDuration(file, { of, lengths });
  };
  assert.deepEqual([await lengthAt(later), await lengthAt(later)], [10, 10]);
  // Another change might have the same time.
  assert.equal(await lengthAt({ wall: () => Date.now() }), 20);
  await writeFile(file, 'five!');
  await utimes(file, 1, 1);
  assert.deepEqual([await lengthAt(later), asked.length], [30, 3]);
  // A copy with a preserved modification time still counts as new.
  const { ctimeMs } = await stat(file);
  assert.equal(await lengthAt({ wall: () => ctimeMs + 2000 }), 40);
});

test('looking up the duration of a missing video file returns null', async (context) => {
  const folder = await temporaryFolder(context);
  const of = { noun: 'video', extensions: new Set<string>(), secondsOf: async () => null };
  assert.equal(await videoDuration(path.join(folder, 'gone.mp4'), { of, lengths: new DurationCache(folder) }), null);
});
