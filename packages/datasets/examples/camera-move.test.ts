import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { digestOf } from '@thaw/common/data/digest.ts';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { cameraMove, type MoveName, moveNames } from './camera-move.ts';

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
  test(`the simulated camera move ${move} shifts or zooms the view in the expected direction`, async () => {
    const found = await windows(move);
    const [first, last] = [found[0], found.at(-1)] as [(typeof found)[0], (typeof found)[0]];
    const changeOf = (from: number, to: number): number => (Math.abs(to - from) < 6 ? 0 : Math.sign(to - from));
    assert.deepEqual([changeOf(first.place, last.place), changeOf(first.size, last.size)], [index, size]);
  });
}

/** The middle of the window in a frame and the angle of its upper edge, clockwise, by the formulas of the filter. */
function windowIn(move: MoveName, frame: number) {
  const formulas = cameraMove(ramp, move, { frames, number: 0 }).match(/(?<=[=:]')[^']+/g) ?? [];
  const [left, top, right, topRight, , , farX, farY] = formulas.map((formula) =>
    Function(`const { min, pow, sin, cos, PI } = Math; return ${formula.replace(/\bin\b/g, String(frame))}`)(),
  );
  return { x: (left + farX) / 2, y: (top + farY) / 2, angle: Math.atan2(topRight - top, right - left) };
}

test('a simulated camera tilt shifts the view vertically, and a simulated roll rotates the view', () => {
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

test('the ffmpeg filters that generate the camera-moves example match a pinned checksum', () => {
  const footage = { ...ramp, width: 720, height: 400 };
  const filters = moveNames.map((move, number) => cameraMove(footage, move, { frames, number }));
  assert.equal(digestOf(filters.join()), 'sha256:cef8b890f832f0c1e0866adbed771be21c99befe615fb95234d822b0766c2a46');
});
