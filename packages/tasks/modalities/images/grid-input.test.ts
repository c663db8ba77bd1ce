import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gridInput } from './grid-input.ts';

const [wide, high, square] = [{ width: 448, height: 336 }, { width: 336, height: 448 }, { size: 448 }]; // biome-ignore format: a table

test('the default input size is non-square for a dataset of mostly wide or mostly tall images', () => {
  for (const [widths, expected] of [
    [[84, 21, 84], wide],
    [[21, 84, 21], high],
    [[84, 21, 42, 420, 30], square],
    [[], square],
    [[49], wide],
    [[48], square],
    [[37], square],
    [[35], high],
  ] as const) {
    const sizes = widths.map((width) => ({ width, height: 42 }));
    assert.deepEqual(gridInput({}, sizes), { resize: 'squash', ...expected }, `${widths}`);
  }
});

test('a size or resize mode set in the job overrides the default input shape', () => {
  const said = { height: 64, width: 96 };
  assert.deepEqual(gridInput(said, [high]), { resize: 'squash', ...said });
  assert.deepEqual(gridInput({ size: 100, resize: 'pad' }, [wide]), { size: 100, resize: 'pad' });
});
