import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mirroredClasses, mirroredClassWarnings } from './mirrored-classes.ts';

const axes = ['horizontal', 'vertical'] as const;

for (const [one, other, expected] of [
  ['point_left', 'point_right', ['horizontal']],
  ['Pushing something from left to right', 'Pushing something from right to left', ['horizontal']],
  ['SwipeLeft', 'SwipeRight', ['horizontal']],
  ['TURNLEFT', 'turnright', ['horizontal']],
  ['03_leftwards', '04_rightwards', ['horizontal']],
  ['UpLeft', 'UpRight', ['horizontal']],
  ['Turning Hand Clockwise', 'Turning Hand Counterclockwise', axes],
  ['anti-clockwise', 'ClockWise', axes],
  ['rotateCW', 'rotateCCW', axes],
  ['thumbs up', 'thumbs down', ['vertical']],
  ['upper lip', 'lower lip', ['vertical']],
  ['upright', 'downright', []],
  ['copyright', 'copyleft', []],
  ['left hook', 'right jab', []],
  ['left 1', 'left 2', []],
  ['cat', 'Cat', []],
] as const) {
  test(`the flips that turn "${one}" into "${other}" are: ${expected.join(', ') || 'none'}`, () => {
    for (const names of [
      [one, 'idle', other],
      [other, one],
    ]) {
      assert.deepEqual(
        axes.filter((axis) => mirroredClasses(names, axis).length > 0),
        expected,
      );
    }
  });
}

test('a flip of mirrored classes causes one warning, which names the axis and a pair', () => {
  const names = ['up', 'down', 'left', 'right', 'far left', 'far right'];
  const [warning = '', ...others] = mirroredClassWarnings(names, ['horizontal', 'horizontal']);
  assert.match(warning, /horizontal flip.*"left" and "right".* 2 /);
  assert.deepEqual([others, mirroredClassWarnings(names, [])], [[], []]);
});
