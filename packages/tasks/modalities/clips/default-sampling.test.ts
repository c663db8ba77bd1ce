import assert from 'node:assert/strict';
import { test } from 'node:test';
import { coverageWarning, defaultSampling, needsDurations, type SamplingFacts } from './default-sampling.ts';
import { type StatedSampling, samplingOf } from './settings.ts';

const models = {
  image: {},
  vjepa2: { stated: { sampling: 'dense', framesPerSecond: 4 }, frames: 8 },
  videomae: { stated: { sampling: 'dense' }, frames: 16 },
  xclip: { stated: { sampling: 'uniform' }, frames: 8 },
} satisfies Record<string, SamplingFacts>;

function chosen(input: StatedSampling, facts: SamplingFacts): string {
  const { sampling, segments } = defaultSampling(input, facts);
  return `${sampling} ${segments}`;
}

test('the default number of segments sampled from a video grows with its duration, up to four', () => {
  const durations = [undefined, 0.2, 4, 5, 12, 13, 30, 600];
  for (const [name, expected] of [
    ['image', 'uniform 1, uniform 1, uniform 1, uniform 1, uniform 1, dense 4, dense 4, dense 4'],
    ['vjepa2', 'dense 1, dense 1, dense 1, dense 2, dense 3, dense 4, dense 4, dense 4'],
    ['videomae', 'dense 1, dense 1, dense 2, dense 2, dense 4, dense 4, dense 4, dense 4'],
    ['xclip', 'uniform 1, uniform 1, uniform 1, uniform 1, uniform 1, uniform 2, uniform 3, uniform 4'],
  ] as const) {
    assert.equal(durations.map((seconds) => chosen({}, { ...models[name], seconds })).join(', '), expected, name);
  }
});

test("frame sampling settings in the job override the model's defaults", () => {
  for (const [name, input, expected] of [
    ['vjepa2', { sampling: 'uniform' }, 'uniform 1'],
    ['vjepa2', { segments: 7 }, 'dense 7'],
    ['vjepa2', { frames: 16 }, 'dense 2'],
    ['vjepa2', { framesPerSecond: 1 }, 'dense 1'],
    ['xclip', { framesPerSecond: 4 }, 'dense 3'],
    ['xclip', { segments: 2 }, 'uniform 2'],
    ['image', { segments: 1 }, 'uniform 1'],
    ['image', { segments: 2 }, 'dense 2'],
  ] as const) {
    assert.equal(chosen(input, { ...models[name], seconds: 10 }), expected, `${name} ${JSON.stringify(input)}`);
  }
});

test('choosing the default frame sampling needs video durations only if neither job nor model specifies it', () => {
  const trained = { stated: { frames: 8, framesPerSecond: 4 }, seconds: 60 };
  assert.deepEqual(defaultSampling({}, trained), {});
  assert.deepEqual(
    [needsDurations({}, models.xclip), needsDurations({ segments: 2 }, models.xclip), needsDurations({}, trained)],
    [true, false, false],
  );
});

const center = { frames: 8, framesPerSecond: 4 };
const dense = (segments: number) => samplingOf({ ...center, segments });
const uniform = (segments: number) => samplingOf({ frames: 8, sampling: 'uniform', segments });

test('a warning is given if frame sampling skips long stretches of a video', () => {
  for (const [clip, facts, expected] of [
    [center, { seconds: 4 }, null],
    [center, { seconds: 10 }, /up to 4 s; .*segments: 3 .*sampling: dense$/],
    [center, { seconds: 10, views: 3 }, null],
    [center, { seconds: 10, takesSegments: false }, /up to 4 s; .*time ranges/],
    [dense(4), { seconds: 120 }, null],
    [dense(4), { seconds: 300 }, /up to 73 s; .*segments: 10$/],
    [dense(4), { seconds: 3600 }, /up to 898 s; .*time ranges/],
    [uniform(1), { seconds: 240 }, null],
    [uniform(1), { seconds: 600 }, /up to 75 s; .*segments: 3 .*sampling: uniform$/],
  ] as const) {
    const warning = coverageWarning(clip, facts);
    if (expected) assert.match(warning ?? '', expected);
    else assert.equal(warning, null);
  }
});

test('the warning that too little of a video is sampled goes away if the user applies its suggested settings', () => {
  for (const model of Object.values<SamplingFacts>(models)) {
    for (const seconds of [3, 8, 20, 100, 200, 500, 2000]) {
      const warningWith = (input: StatedSampling): string | null => {
        const filled = { frames: model.frames, ...model.stated, ...defaultSampling(input, { ...model, seconds }) };
        return coverageWarning(samplingOf(filled), { seconds });
      };
      const [, segments, sampling] = /segments: (\d+)(.*uniform)?/.exec(warningWith({ segments: 1 }) ?? '') ?? [];
      if (!segments) continue;
      assert.equal(warningWith({ segments: Number(segments), ...(sampling && { sampling: 'uniform' }) }), null);
    }
  }
});
