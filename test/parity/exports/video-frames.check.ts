// Compares the frames that a video model's card reads with Thaw's own, for each sampling, resize mode and view.
// Usage: `node --import tsx test/parity/exports/video-frames.check.ts PYTHON VIDEO…`, where PYTHON has av and numpy.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { readingCode } from '@thaw/pages/report/video-reading-code.ts';
import { decodeClip } from '@thaw/tasks/modalities/clips/decode-clip.ts';
import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import { framingsOf, type TestViews } from '@thaw/tasks/modalities/test-views.ts';

/** Another build of ffmpeg may round differently. A neighboring frame differs by far more. */
const levelsMax = 2;
const [python = '', ...files] = process.argv.slice(2);
assert.ok(files.length > 0, 'found no files; expected PYTHON VIDEO…');

const bytes = { height: 64, width: 64, channelOrder: 'rgb', scale: 1, mean: [0, 0, 0], std: [1, 1, 1] } as const;
const cases: Readonly<Record<string, readonly [ClipSettings, TestViews?]>> = {
  dense: [{ ...bytes, resize: 'squash', frames: 8, sampling: 'dense', framesPerSecond: 4, segments: 2 }],
  uniform: [{ ...bytes, resize: 'crop', frames: 8, sampling: 'uniform', segments: 1 }],
  center: [{ ...bytes, resize: 'pad', frames: 16, framesPerSecond: 12.5 }],
  views: [
    { ...bytes, resize: 'crop', cropFraction: 0.875, frames: 4, sampling: 'uniform', segments: 1 },
    { clips: 2, crops: 3 },
  ],
};

for (const [name, [settings, views]] of Object.entries(cases)) {
  const output =
    'import sys\nfor file in sys.argv[1:]:\n    sys.stdout.buffer.write(read(file).transpose(0, 1, 3, 4, 2).astype("uint8").tobytes())';
  const found = execFileSync(python, ['-c', `${readingCode(settings, views)}\n${output}`, ...files], {
    maxBuffer: 2 ** 30,
  });
  const differing: string[] = [];
  let [offset, largest] = [0, 0];
  for (const file of files) {
    const video = await readFile(file);
    let difference = 0;
    for (const framing of framingsOf(views))
      for (const level of await decodeClip(video, {}, { ...settings, ...framing }))
        difference = Math.max(difference, Math.abs(level - (found[offset++] ?? Number.POSITIVE_INFINITY)));
    if (difference > levelsMax) differing.push(`${file} (${difference})`);
    largest = Math.max(largest, difference);
  }
  console.log(
    `${name}: ${files.length - differing.length} of ${files.length} videos match; max difference ${largest} of 255`,
  );
  for (const file of differing) console.log(`  differs: ${file}`);
  if (differing.length > 0) process.exitCode = 1;
}
