import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { it } from 'node:test';
import { loggedProgress, progressLine } from './progress-line.ts';

/** What a progress line writes at these moments, in milliseconds, each with 10 more of 100 done. */
function drawn(isTTY: boolean, moments: readonly number[]): string {
  const stderr = Object.assign(new PassThrough(), { isTTY }) as unknown as NodeJS.WriteStream;
  let now = 0;
  const progress = progressLine(stderr, { monotonic: () => now, wall: () => 0 });
  for (const [i, moment] of moments.entries()) {
    now = moment;
    progress.show('evaluated', 10 * (i + 1), 100);
  }
  progress.clear();
  return String((stderr as unknown as PassThrough).read() ?? '');
}

it('the progress line redraws at most ten times a second', () => {
  assert.equal(
    drawn(true, [1000, 1050, 3000]),
    '\revaluated 10 of 100, 0:09 left\u001b[K\revaluated 30 of 100, 0:07 left\u001b[K\r\u001b[K',
  );
});

it('the progress line writes nothing to a pipe', () => assert.equal(drawn(false, [1000, 3000]), ''));

it('the progress line shows no remaining time until some progress has been made', () => {
  const written: string[] = [];
  const stderr = { isTTY: true, write: (text: string) => written.push(text) } as unknown as NodeJS.WriteStream;
  let now = 5000;
  const progress = progressLine(stderr, { monotonic: () => now, wall: () => 0 }, (amount) => `${amount} MB`);
  progress.show('sent', 0, 206);
  now += 100;
  progress.show('sent', 1, 206);
  progress.clear();
  progress.clear();
  assert.deepEqual(written, [
    '\rsent 0 MB of 206 MB\u001b[K',
    '\rsent 1 MB of 206 MB, 0:20 left\u001b[K',
    '\r\u001b[K',
  ]);
});

it('a long command logs its progress to a pipe every ten seconds, at the speed since its first result', () => {
  const written: string[] = [];
  let now = 0;
  const stderr = { write: (text: string) => written.push(text) } as unknown as NodeJS.WriteStream;
  const progress = loggedProgress(stderr, { monotonic: () => now, wall: () => 0 }, 900);
  for (const [i, seconds] of [0, 60, 65, 70, 75].entries()) {
    now = 1000 * seconds;
    progress.show('predicted', 10 * i, 100);
  }
  assert.deepEqual(written, ['predicted 930 of 1000, 0:35 left\n']);
});
