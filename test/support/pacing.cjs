// Preloaded into a run's processes by pacing.ts. While the control file exists, a process pauses after it logs a step or
// a local step, or prints a text.

const fs = require('node:fs');

const { file, text, nth, milliseconds } = JSON.parse(process.env.THAW_TEST_PACING);
const pollMilliseconds = 10;

const sleep = (duration) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, duration);

/** The control file contains the first step that is paced. */
function isPaced(step) {
  try {
    return step >= Number(fs.readFileSync(file, 'utf8'));
  } catch {
    return false;
  }
}

function pause(step) {
  if (milliseconds === undefined) while (isPaced(step)) sleep(pollMilliseconds);
  else if (isPaced(step)) sleep(milliseconds);
}

/** `stepOf` returns undefined for a call that is not followed by a pause. */
function pauseAfter(owner, method, stepOf) {
  const original = owner[method];
  owner[method] = (...args) => {
    const result = original.apply(owner, args);
    const step = stepOf(...args);
    if (step !== undefined) pause(step);
    return result;
  };
}

if (text === undefined) {
  const isStep = (data) => typeof data === 'string' && /"msg":"(local )?step"}\n$/.test(data);
  pauseAfter(fs, 'writeSync', (_descriptor, data) => (isStep(data) ? JSON.parse(data).step : undefined));
} else {
  let printed = 0;
  for (const stream of [process.stdout, process.stderr]) {
    pauseAfter(stream, 'write', (data) => {
      printed += String(data).split(text).length - 1;
      return printed >= nth ? 0 : undefined;
    });
  }
}
