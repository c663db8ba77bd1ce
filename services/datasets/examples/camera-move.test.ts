import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { cameraMove, type MoveName, seededUniform } from './camera-move.ts';

const frames = 5;
const side = 32;
/** The footage is a horizontal gradient: a window's mean gives its position, and its range gives its size. */
const ramp = { name: 'ramp', width: 360, height: 360 };

async function windows(move: MoveName): Promise<readonly { readonly place: number; readonly size: number }[]> {
  const source = `nullsrc=s=${ramp.width}x${ramp.height}:r=5:d=1,geq=lum='X/2+30':cb=128:cr=128`;
  const filters = `${cameraMove(ramp, move, { frames, number: 0 })},scale=${side}:${side}:flags=area`;
  const options = ['-v', 'error', '-f', 'lavfi', '-i', source, '-vf', filters, '-f', 'rawvideo', '-pix_fmt', 'gray'];
  const { stdout } = await promisify(execFile)(await ffmpegProgram(), [...options, 'pipe:1'], { encoding: 'buffer' });
  return Array.from({ length: frames }, (_, i) => {
    const levels = [...stdout.subarray(i * side * side, (i + 1) * side * side)];
    const place = levels.reduce((sum, level) => sum + level, 0) / levels.length;
    return { place, size: Math.max(...levels) - Math.min(...levels) };
  });
}

const changes: readonly (readonly [move: MoveName, place: number, size: number])[] = [
  ['still', 0, 0],
  ['pan-right', 1, 0],
  ['pan-left', -1, 0],
  ['tilt-up', 0, 0],
  ['zoom-in', 0, -1],
  ['zoom-out', 0, 1],
];
for (const [move, index, size] of changes) {
  test(`${move} moves the window accordingly`, async () => {
    const found = await windows(move);
    const [first, last] = [found[0], found.at(-1)] as [(typeof found)[0], (typeof found)[0]];
    const changeOf = (from: number, to: number): number => (Math.abs(to - from) < 6 ? 0 : Math.sign(to - from));
    assert.deepEqual([changeOf(first.place, last.place), changeOf(first.size, last.size)], [index, size]);
  });
}

/** The middle of the window in a frame and the angle of its upper edge, clockwise, by the formulas of the filter. */
function windowIn(move: MoveName, frame: number, footage = ramp) {
  const formulas = cameraMove(footage, move, { frames, number: 0 }).match(/(?<=[=:]')[^']+/g) ?? [];
  const [left, top, right, topRight, , , farX, farY] = formulas.map((formula) =>
    Function(`const { min, pow, sin, cos, PI } = Math; return ${formula.replace(/\bin\b/g, String(frame))}`)(),
  );
  const width = Math.hypot(topRight - top, right - left);
  return { width, x: (left + farX) / 2, y: (top + farY) / 2, angle: Math.atan2(topRight - top, right - left) };
}

test('a tilt moves the window up or down, and a roll rotates it in place', () => {
  for (const [move, ...expected] of [
    ['tilt-up', 0, -1, 0],
    ['tilt-down', 0, 1, 0],
    ['roll-left', 0, 0, -1],
    ['roll-right', 0, 0, 1],
  ] as const) {
    const [first, last] = [windowIn(move, 0), windowIn(move, frames - 1)];
    const changes = [last.x - first.x, last.y - first.y, last.angle - first.angle];
    assert.deepEqual(
      changes.map((change) => (Math.abs(change) < 1e-6 ? 0 : Math.sign(change))),
      expected,
      move,
    );
  }
});

test('a window is a part of the shorter side, and moves by 0.4 to 0.8 of its width or of 70 degrees', () => {
  const wide = { ...ramp, width: 720 };
  for (const move of ['tilt-up', 'tilt-down', 'roll-left', 'roll-right'] as const) {
    const [first, last] = [windowIn(move, 0, wide), windowIn(move, frames - 1, wide)];
    assert.ok(first.width >= 0.34 * 360 && first.width <= 0.44 * 360, `${move}: ${first.width} pixels`);
    const speed = Math.abs((last.y - first.y) / first.width + ((last.angle - first.angle) * 180) / Math.PI / 70);
    assert.ok(speed >= 0.4 && speed <= 0.8, `${move}: ${speed}`);
  }
});

test('random numbers depend only on the seed and the number of calls', () => {
  const shareOf = (text: string): number => createHash('sha256').update(text).digest().readUInt32BE() / 2 ** 32;
  const draw = seededUniform('cat', 7);
  assert.deepEqual([draw(0, 1), draw(2, 6)], [shareOf('cat/7/0'), 2 + 4 * shareOf('cat/7/1')]);
});

test('a window has its sampled size, tilt and position mid-clip, and pans at its sampled speed', () => {
  const footage = { ...ramp, width: 720, height: 400 };
  const draw = seededUniform(footage.name, 'pan-right', 0);
  const [width, degrees, speed] = [400 * draw(0.34, 0.44), draw(-10, 10), draw(0.4, 0.8)];
  // No move reaches further than 0.44 of the shorter side, which is 176 pixels.
  const [x, y] = [draw(176, 720 - 176), draw(176, 400 - 176)];
  for (const [frame, time] of [
    [0, -0.5],
    [2, 0],
    [4, 0.5],
    [9, 0.5],
  ] as const) {
    const expected = { width, x: x + time * speed * width, y, angle: (degrees * Math.PI) / 180 };
    const rounded = (window: object) => Object.values(window).map((value) => value.toFixed(4));
    assert.deepEqual(rounded(windowIn('pan-right', frame, footage)), rounded(expected));
  }
});
