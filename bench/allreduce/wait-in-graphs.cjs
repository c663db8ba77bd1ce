// Preloaded into trainers to simulate a large model: every run of a gradient graph also waits, without using a core.
// Many trainers can then compute at once on a small machine.

const Module = require('node:module');

const milliseconds = Number(process.env.BENCH_SHARD_MILLISECONDS);
/** A gradient graph returns the gradient, the losses and the logits; the other graphs of the job return fewer. */
const gradientOutputs = 3;

function waiting(library) {
  return {
    func(name, ...signature) {
      const run = library.func(name, ...signature);
      if (name !== 'TF_SessionRun') return run;
      return (...args) => {
        const until = performance.now() + (args[7] === gradientOutputs ? milliseconds : 0);
        run(...args);
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, until - performance.now());
      };
    },
  };
}

const loadModule = Module._load;
Module._load = function (request, ...rest) {
  const loaded = loadModule.call(this, request, ...rest);
  if (request !== 'koffi') return loaded;
  return {
    ...loaded,
    load: (file) => (/libtensorflow_cc/.test(file) ? waiting(loaded.load(file)) : loaded.load(file)),
  };
};
