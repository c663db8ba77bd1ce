import assert from 'node:assert/strict';
import { it } from 'node:test';
import { longVideoWarning } from './long-videos.ts';

const uniform = { frames: 8, sampling: 'uniform', segments: 1 };
const dense = { frames: 16, sampling: 'dense', segments: 4, framesPerSecond: 4 };

for (const [what, seconds, model, warns] of [
  ['a minute, after training on 2 s', 60, { preprocessing: uniform, clipSeconds: 2 }, true],
  ['a minute, after training on as much', 60, { preprocessing: uniform, clipSeconds: 50 }, false],
  ['a longer video that the segments still cover', 30, { preprocessing: dense, clipSeconds: 5 }, false],
  [
    'a longer video that the test views cover',
    15,
    { preprocessing: uniform, clipSeconds: 2, testViews: { clips: 5, crops: 1 } },
    false,
  ],
  ['ten minutes, with a model that records no duration', 600, { preprocessing: dense }, true],
  ['20 s, with a model that records no duration', 20, { preprocessing: uniform }, false],
] as const) {
  it(`inference ${warns ? 'warns' : 'is silent'} about ${what}`, () =>
    assert.equal(longVideoWarning(seconds, model) !== null, warns));
}
