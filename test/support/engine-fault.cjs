// Preloaded into trainers by engine-fault.ts. Applies the control file's fault before each graph run or download,
// or that of the trainer's node, which it has for life.

const { existsSync, readFileSync, writeFileSync } = require('node:fs');
const Module = require('node:module');
const { Worker } = require('node:worker_threads');

const file = process.env.THAW_TEST_ENGINE_FAULT;
const sleep = (milliseconds) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, milliseconds);
const effects = {
  hang: () => sleep(Number.POSITIVE_INFINITY),
  slow: () => sleep(50),
  abort: () => process.abort(),
  error() {
    throw new Error('TensorFlow: the device has failed');
  },
  nullDriver: () => writeFileSync(process.env.NULL_GPU_FAULT_FILE, ''),
};
let board = [];

const { postMessage } = Worker.prototype;
Worker.prototype.postMessage = function (message, ...rest) {
  if (message?.board) board = new Float64Array(message.board);
  return postMessage.call(this, message, ...rest);
};

const readFault = () => JSON.parse((existsSync(file) && readFileSync(file, 'utf8')) || '{}');
const node = process.env.THAW_TRAINER_NAME && readFault().node;
/** Longer than the hang timeout. */
let compileMilliseconds = node === 'longCompile' ? 70_000 : 0;
// A CPU has no driver, so a math function gives the other results.
const { exp } = Math;
if (node === 'otherDriver') Math.exp = (x) => exp(x) * (1 + Number.EPSILON);

function applyFault() {
  if (node === 'noDevice') effects.error();
  sleep(compileMilliseconds);
  compileMilliseconds = 0;
  const { effect, pid = process.pid, when } = readFault();
  if (pid === process.pid && when?.every(([at, value]) => board[at] === value)) effects[effect]();
}

function triggering(library) {
  return {
    func(name, ...signature) {
      const run = library.func(name, ...signature);
      // Another version has no cached determinism check, so the trainer computes while it loads, as on a new node.
      if (name === 'TF_Version' && node) return () => `${run()}-other`;
      if (name !== 'TFE_TensorHandleResolve' && name !== 'TF_SessionRun') return run;
      const faulty = (...args) => {
        applyFault();
        return run(...args);
      };
      return Object.assign(faulty, { async: run.async });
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
