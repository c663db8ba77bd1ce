import assert from 'node:assert/strict';
import { it } from 'node:test';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { fromFloat16, toFloat16 } from '@thaw/common/tensors/half-precision.ts';
import { predictLabels } from '../probe-score.ts';
import { bySuspicion } from './label-scores.ts';
import { type ReviewedFeatures, scoreLabels } from './score-labels.ts';

const classes = 3;
const pause = async (): Promise<void> => undefined;

/** Feature c marks class c. The samples of `wrong` have the next class as their label. */
function aDataset(count: number, width: number, wrong: readonly number[] = []) {
  const stream = keyedStream(1, 'example');
  const available = Array.from({ length: count }, (_, sample) => sample);
  const rows = available.map((sample) =>
    viewBytes(
      toFloat16(
        Float32Array.from({ length: width }, (_, i) => stream.uniform() + (i % classes === sample % classes ? 2 : 0)),
      ),
    ),
  );
  const data: ReviewedFeatures = {
    labels: Int32Array.from(available, (sample) => (sample + Number(wrong.includes(sample))) % classes),
    folds: Uint8Array.from(available, (sample) => sample % 5),
    classes,
    width,
    available,
    async *read(samples) {
      for (const sample of samples) yield [sample, rows[sample] as Uint8Array];
    },
    pause,
  };
  return { data, rows };
}

for (const [kind, count, width] of [
  ['fewer samples than features', 40, 48],
  ['more samples than features', 300, 6],
  ['more samples than are fitted', 36_000, 3],
] as const) {
  it(`wrong labels come first, with their true classes, and in any reading order: ${kind}`, async () => {
    const wrong = [7, 20, count - 2];
    const { data } = aDataset(count, width, wrong);
    const scores = await scoreLabels(data);
    assert.deepEqual(new Set(bySuspicion(scores).slice(0, wrong.length)), new Set(wrong));
    for (const sample of wrong) assert.equal(scores.rivals[sample], sample % classes);
    assert.ok(!scores.margins.some(Number.isNaN));
    assert.deepEqual(await scoreLabels({ ...data, read: (samples) => data.read(samples.toReversed()) }), scores);
  });
}

it('the probes that are fitted from sums agree with the linear probe of the head search', async () => {
  const { data, rows } = aDataset(200, 9, [3, 50]);
  const examples = rows.map((row, i) => ({
    features: fromFloat16(row),
    labels: [data.labels[i] as number],
    fold: i % 5,
  }));
  const { margins } = await scoreLabels(data);
  for (const [i, row] of (await predictLabels(examples, classes, { penalty: 1, pause })).entries()) {
    const label = data.labels[i] as number;
    const expected = (row[label] as number) - Math.max(...row.filter((_, other) => other !== label));
    assert.ok(Math.abs((margins[i] as number) - expected) < 1e-5, `sample ${i}`);
  }
});

it('a sample without features, and a class that only one fold has, get no score and come last', async () => {
  const { data } = aDataset(60, 6);
  data.labels[10] = data.labels[15] = classes;
  const scores = await scoreLabels({ ...data, classes: classes + 1, available: data.available.slice(1) });
  assert.deepEqual(bySuspicion(scores).slice(-3), [0, 10, 15]);
  assert.equal(scores.margins.filter(Number.isNaN).length, 3);
});
