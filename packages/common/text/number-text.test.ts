import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  bytesText,
  countText,
  dateText,
  durationText,
  durationWithUnits,
  metricValueText,
  plural,
  rateText,
  roughTimeText,
  secondsText,
  shortText,
  timeText,
} from './number-text.ts';

const cases: readonly (readonly [found: string, expected: string])[] = [
  [shortText(0.1), '0.1'],
  [shortText(0.0025), '0.0025'],
  [shortText(0.000025), '2.5e-5'],
  [shortText(0.00012345), '1.23e-4'],
  [shortText(0.1 + 0.2), '0.3'],
  [shortText(1_234_567), '1.23e+6'],
  [shortText(1e6), '1e+6'],
  [shortText(-0.001), '-0.001'],
  [shortText(0), '0'],
  [shortText(Number.NaN), '–'],
  [bytesText(0), '0 B'],
  [bytesText(999), '999 B'],
  [bytesText(1000), '1.0 kB'],
  [bytesText(999_949), '999.9 kB'],
  [bytesText(999_950), '1.0 MB'],
  [bytesText(52_600_000), '52.6 MB'],
  [bytesText(3e9), '3.0 GB'],
  [bytesText(3e12), '3.0 TB'],
  [bytesText(2e18), '2000.0 PB'],
  [bytesText(Number.POSITIVE_INFINITY), '–'],
  [durationText(-1), '0:00'],
  [durationText(42.9), '0:42'],
  [durationText(725), '12:05'],
  [durationText(11_229), '3:07:09'],
  [durationText(360_000), '100:00:00'],
  [durationText(Number.POSITIVE_INFINITY), '–'],
  [timeText(2832.04), '47:12.0'],
  [timeText(62.7), '1:02.7'],
  [timeText(59.96), '1:00.0'],
  [timeText(Number.NaN), '–'],
  [secondsText(12.34), '12.3 s'],
  [secondsText(59.94), '59.9 s'],
  [secondsText(59.96), '0:59'],
  [secondsText(245), '4:05'],
  [metricValueText(0.43124), '0.4312'],
  [metricValueText(9.99996), '10.000'],
  [metricValueText(-123.456), '-123.46'],
  [metricValueText(1234.54), '1234.5'],
  [metricValueText(12_345.6), '12346'],
  [metricValueText(99_999), '1.0e+5'],
  [metricValueText(Number.NaN), '–'],
  [rateText(Number.POSITIVE_INFINITY), '–'],
  [rateText(3.14), '3.1'],
  [rateText(99.96), '100'],
  [rateText(320.4), '320'],
  [durationWithUnits(25.86), '25.9\u00a0s'],
  [durationWithUnits(59.95), '1\u00a0min 00\u00a0s'],
  [durationWithUnits(3599.9), '1\u00a0h 00\u00a0min'],
  [durationWithUnits(Number.NaN), '–'],
  [dateText(Date.UTC(2026, 10, 24, 19, 30, 59)), '2026-11-24 19:30 UTC'],
  [countText(1, 'class', 'classes'), '1 class'],
  [countText(1_234_567, 'sample'), '1,234,567 samples'],
  [plural(0, 'step'), '0 steps'],
  [plural(1, 'step'), '1 step'],
  [plural(2, 'step'), '2 steps'],
];

it('numbers, sizes, durations and counts are formatted for display', () => {
  for (const [found, expected] of cases) assert.equal(found, expected);
});

it('a time estimate is formatted briefly, in a suitable unit', () => {
  const texts = [0.0141, 0.9996, 9.96, 99.4, 99.5, 720, 5970, 360_000].map(roughTimeText);
  assert.deepEqual(texts, ['14 ms', '1.0 s', '10 s', '99 s', '1.7 min', '12 min', '1.7 h', '100 h']);
});
