// Preloaded into Thaw's processes under the null driver. Writes one JSON line for each graph that TensorFlow runs: the
// driver's counters, any error, and on a graph's first run the ops that TensorFlow placed on the CPU.

const { appendFileSync } = require('node:fs');
const Module = require('node:module');
const path = require('node:path');

/** The parts of TensorFlow's RunMetadata that describe placement. */
const schema = `syntax = "proto3";
message Node { string op = 2; string device = 4; }
message Graph { repeated Node nodes = 1; }
message RunMetadata { repeated Graph partitions = 3; }`;
/** Ops that only pass tensors between the host and the device. */
const transfers = /^(_Arg|_Retval|_Send|_Recv|_HostSend|_HostRecv|Const|NoOp|Identity|Placeholder)$/;

function cpuOps(bytes) {
  const { partitions } = require('protobufjs').parse(schema).root.lookupType('RunMetadata').decode(bytes);
  const nodes = partitions.flatMap((graph) => graph.nodes);
  return nodes.filter(({ op, device }) => !device.includes('GPU') && !transfers.test(op)).map(({ op }) => op);
}

/** Wrappers for TensorFlow's functions, by name. */
function recorders(koffi, library) {
  const takeCounters = koffi.load('libcuda.so.1').func('const char *nullGpuTake()');
  const newBuffer = library.func('void *TF_NewBuffer()');
  const deleteBuffer = library.func('void TF_DeleteBuffer(void *)');
  const message = library.func('const char *TF_Message(void *)');
  // A RunOptions with output_partition_graphs set.
  const withPlacement = library.func('void *TF_NewBufferFromString(void *, size_t)')(Uint8Array.of(0x28, 1), 2);
  const file = path.join(process.env.NULL_GPU_RECORDS, `${process.pid}.jsonl`);
  const seen = new Set();
  return {
    TF_SessionRun(run, args) {
      const [session, status] = [args[0], args[11]];
      const metadata = newBuffer();
      run(...(seen.has(session) ? args : args.with(1, withPlacement).with(10, metadata)));
      seen.add(session);
      const [data, bytes] = new BigUint64Array(koffi.view(metadata, 16));
      const record = {
        device: process.env.CUDA_VISIBLE_DEVICES,
        counters: JSON.parse(takeCounters()),
        error: message(status),
        cpuOps: bytes > 0 ? cpuOps(Buffer.from(koffi.view(data, Number(bytes)))) : [],
      };
      deleteBuffer(metadata);
      appendFileSync(file, `${JSON.stringify(record)}\n`);
    },
    TF_DeleteSession(run, args) {
      seen.delete(args[0]);
      run(...args);
    },
  };
}

function recorded(koffi, library) {
  const wrappers = recorders(koffi, library);
  return {
    func(name, ...signature) {
      const run = library.func(name, ...signature);
      return name in wrappers ? (...args) => wrappers[name](run, args) : run;
    },
  };
}

const loadModule = Module._load;
Module._load = function (request, ...rest) {
  const loaded = loadModule.call(this, request, ...rest);
  if (request !== 'koffi') return loaded;
  const isOnGpu = (file) => /libtensorflow_cc/.test(file) && process.env.CUDA_VISIBLE_DEVICES !== '-1';
  return { ...loaded, load: (file) => (isOnGpu(file) ? recorded(loaded, loaded.load(file)) : loaded.load(file)) };
};
