// Preloaded into a run's processes by pacing.ts. While the control file exists, a process pauses after it logs a step or
// a local step, or prints a text.

const fs = require('node:fs');

const { file, from, text, nth, milliseconds } = JSON.parse(process.env.THAW_TEST_PACING);
const pollMilliseconds = 10;

const sleep = (duration) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, duration);

function pause() {
  if (milliseconds === undefined) while (fs.existsSync(file)) sleep(pollMilliseconds);
  else if (fs.existsSync(file)) sleep(milliseconds);
}

function pauseAfter(owner, method, isMatch) {
  const original = owner[method];
  owner[method] = (...args) => {
    const result = original.apply(owner, args);
    if (isMatch(...args)) pause();
    return result;
  };
}

if (text === undefined) {
  const isStep = (data) => typeof data === 'string' && /"msg":"(local )?step"}\n$/.test(data);
  pauseAfter(fs, 'writeSync', (_descriptor, data) => isStep(data) && JSON.parse(data).step >= from);
} else {
  let printed = 0;
  for (const stream of [process.stdout, process.stderr]) {
    pauseAfter(stream, 'write', (data) => {
      printed += String(data).split(text).length - 1;
      return printed >= nth;
    });
  }
}
