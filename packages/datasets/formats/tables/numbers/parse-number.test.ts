import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseNumber } from './parse-number.ts';

test('numbers are parsed in both English (1,234.5) and European (1.234,5) notation', () => {
  for (const [text, english, european, unit] of [
    ['1,234.5', 1234.5, null, ''],
    ['1.234,5', null, 1234.5, ''],
    ['1.234', 1.234, 1234, ''],
    ['1,234', 1234, 1.234, ''],
    ['0.123', 0.123, null, ''],
    ['12,5', null, 12.5, ''],
    ['1,23,456', 123_456, null, ''],
    ["1'234", 1234, 1234, ''],
    ['−3', -3, -3, ''],
    ['€ 1.50', 1.5, null, '€'],
    [' +1.234,5 zł', null, 1234.5, 'zł'],
    ['50%', 50, 50, '%'],
    ['1e3', 1000, 1000, ''],
  ] as const) {
    assert.deepEqual(parseNumber(text), { english, european, unit }, text);
  }
  for (const unit of ['kr', 'kr.', 'Kč', 'Ft', 'Fr.', 'US$']) assert.equal(parseNumber(`5 ${unit}`)?.unit, unit);
  for (const text of ['', ' ', 'many', '1,2,3', '1 2', '12 kg']) assert.equal(parseNumber(text), null, text);
});
