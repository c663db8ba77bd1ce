import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BadSample, TooFewFrames } from '@thaw/common/errors/bad-sample.ts';
import type { StageProgram } from '@thaw/engine/engine.ts';
import { predictWindows } from '@thaw/engine/sliding-windows.ts';
import type { RowReader, Sample } from '@thaw/tasks/modalities/modality.ts';
import { predictLongSample } from './long-samples.ts';
import type { Notice } from './messages.ts';
import { predictLong, prepareLong } from './model-runner.ts';
import type { SizedModel, SizedModels } from './sized-models.ts';

const windowing = { seconds: 2, count: 8, settings: {} };
const blockSize = 3;

/** A window's feature is its index; an output is the sum of the neighboring features within the part. */
function networkOf(seconds: number | 'unreadable', isBad: (window: number) => boolean = () => false) {
  const read: number[] = [];
  const reader: Pick<RowReader, 'rowBytes' | 'secondsOf' | 'read'> = {
    rowBytes: 2,
    secondsOf: async () => seconds,
    async read({ timeRange }) {
      const window = (timeRange?.start ?? 0) / windowing.seconds;
      read.push(window);
      if (isBad(window)) throw new BadSample('damaged');
      return Uint8Array.of(window, 1);
    },
  };
  const program: Pick<StageProgram, 'features' | 'outputs'> = {
    features: (rows) =>
      Float32Array.from({ length: blockSize }, (_, row) => Number(rows[2 * row]) + Number(rows[2 * row + 1])),
    outputs: (features: Float32Array) =>
      features.map((own, i) => {
        const place = i % windowing.count;
        return own + (place > 0 ? (features[i - 1] as number) : 0) + (place < 7 ? (features[i + 1] as number) : 0);
      }),
  };
  return { read, network: { reader, blockSize, program: () => program } as unknown as SizedModel };
}

const ask = { content: 'match.mp4', onProgress: () => undefined };

test('predicting a long video in segments gives the same outputs as a single pass', async () => {
  for (const windows of [1, 7, 8, 9, 30]) {
    const { network, read } = networkOf(2 * windows);
    const { outputs: found } = await predictLongSample(network, windowing, ask);
    const numberAt = (i: number): number => (i < 0 || i >= windows ? 0 : i + 1);
    const whole = Array.from({ length: windows }, (_, i) => numberAt(i - 1) + numberAt(i) + numberAt(i + 1));
    assert.deepEqual([...found], whole);
    assert.deepEqual(read.sort((a, b) => a - b), [...Array(windows).keys()]); // biome-ignore format: one line
  }
});

test('prediction fails on a fully corrupt video, but not on a partly corrupt one', async () => {
  const found = await predictLongSample(networkOf(8, (window) => window === 1).network, windowing, ask);
  assert.deepEqual([...found.outputs], [1, 4, 7, 7]);
  assert.deepEqual(found.undecoded, [{ start: 2, end: 4, reason: 'damaged', concealed: false }]);
  await assert.rejects(predictLongSample(networkOf(8, () => true).network, windowing, ask), /damaged/);
  await assert.rejects(predictLongSample(networkOf('unreadable', () => true).network, windowing, ask), /damaged/);
});

test('a damaged stretch of a long video still gets predictions, and is reported as one time range', async ({
  mock,
}) => {
  const { network } = networkOf(10);
  const { read } = network.reader;
  mock.method(network.reader, 'read', async (sample: Sample) => {
    const start = sample.timeRange?.start;
    if (start === 8) throw new TooFewFrames('too short');
    if ((start === 2 || start === 4) && !sample.concealsDamage) throw new BadSample(`damaged at ${start}`);
    return read(sample, null);
  });
  assert.deepEqual(await predictLongSample(network, windowing, ask), {
    outputs: Float32Array.of(3, 6, 9, 7, 4),
    undecoded: [{ start: 2, end: 6, reason: 'damaged at 2', concealed: true }],
  });
});

test("a long video's incomplete last clip gets a prediction if it is at least half the clip length", async () => {
  for (const [seconds, windows] of [
    [0.1, 1],
    [4.9, 2],
    [5, 3],
  ] as const) {
    assert.equal(
      (await predictLongSample(networkOf(seconds).network, windowing, ask)).outputs.length,
      windows,
      `${seconds} s`,
    );
  }
});

test('video prediction rethrows an unexpected read error instead of reporting the video as corrupt', async () => {
  const { network } = networkOf(8, (window) => window === 1 && assert.fail('a defect'));
  await assert.rejects(predictLongSample(network, windowing, ask), /a defect/);
});

test('a long video that is processed in overlapping segments gets exactly one prediction per clip', () => {
  // A window has two features, the second being its index. The outputs are that index and its position in the part.
  const features = Array.from({ length: 9 }, (_, window) => Float32Array.of(-1, window));
  const outputs = (rows: Float32Array) => rows.map((value, i) => (i % 2 === 1 ? value : (i / 2) % 5));
  const found = predictWindows({ outputs } as StageProgram, { features, blockSize: 2, count: 5 });
  const places = [0, 1, 2, 3, 1, 2, 3, 1, 2];
  assert.deepEqual(
    [...found],
    places.flatMap((place, window) => [place, window]),
  );
});

test('prediction on long videos reports progress and marks missing files as unreadable', async () => {
  const networks = { usual: networkOf(8).network } as SizedModels;
  const notices: Notice[] = [];
  const samples = ['/no/such/match.mp4', new Uint8Array()];
  assert.deepEqual(await predictLong(networks, windowing, { samples, notify: (notice) => notices.push(notice) }), [
    { kind: 'unreadable', reason: 'does not exist' },
    { kind: 'predicted', outputs: Float32Array.of(3, 6, 9, 7) },
  ]);
  assert.deepEqual(
    notices,
    [3, 4].map((done) => ({ kind: 'progress', phase: 'features', done, total: 4 })),
  );
});

test('each window of a long video is decoded from its own time range', async ({ mock }) => {
  const { network } = networkOf(3.5);
  const { mock: reads } = mock.method(network.reader, 'read');
  await predictLongSample(network, windowing, ask);
  assert.deepEqual(
    reads.calls.map((call) => call.arguments),
    [0, 2].map((start) => [{ bytes: 'match.mp4', timeRange: { start, end: start + 2 }, fileSeconds: 3.5 }, null]),
  );
});

test("warming up a model for long videos takes a single forward pass through the model's head", ({ mock }) => {
  const { network } = networkOf(8);
  const { mock: heads } = mock.method(network.program(), 'outputs');
  assert.equal(prepareLong(network, windowing), 1);
  assert.deepEqual(
    heads.calls.map(({ arguments: [features] }) => (features as Float32Array).length % windowing.count),
    [0],
  );
});
