// Preloaded into a trainer under the null driver. Starts the GPU's fault with the first download in one phase of one
// stage, which is too brief a moment for another process to hit.

const { writeFileSync } = require('node:fs');
const Module = require('node:module');
const { Worker } = require('node:worker_threads');

/** The values that the progress board must have, as pairs of index and value. */
const trigger = JSON.parse(process.env.THAW_TEST_BOARD);
let board = [];

const { postMessage } = Worker.prototype;
Worker.prototype.postMessage = function (message, ...rest) {
  if (message?.board) board = new Float64Array(message.board);
  return postMessage.call(this, message, ...rest);
};

function triggering(library) {
  return {
    func(name, ...signature) {
      const run = library.func(name, ...signature);
      if (name !== 'TFE_TensorHandleResolve') return run;
      const download = (...args) => {
        if (trigger.every(([at, value]) => board[at] === value)) writeFileSync(process.env.NULL_GPU_FAULT_FILE, '');
        return run(...args);
      };
      return Object.assign(download, { async: run.async });
    },
  };
}

const loadModule = Module._load;
Module._load = function (request, ...rest) {
  const loaded = loadModule.call(this, request, ...rest);
  if (request !== 'koffi') return loaded;
  return {
    ...loaded,
    load: (file) => (/libtensorflow/.test(file) ? triggering(loaded.load(file)) : loaded.load(file)),
  };
};
