// Preloaded into a run's processes by slow-steps.ts. While the control file exists, a trainer sleeps after it logs a step.

const fs = require('node:fs');

const { file, from, milliseconds } = JSON.parse(process.env.THAW_TEST_SLOW_STEPS);
const { writeSync } = fs;

fs.writeSync = (descriptor, data, ...rest) => {
  const written = writeSync(descriptor, data, ...rest);
  const isStep = typeof data === 'string' && data.endsWith('"msg":"step"}\n');
  if (isStep && JSON.parse(data).step >= from && fs.existsSync(file)) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
  }
  return written;
};
