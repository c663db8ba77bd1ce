// Preloaded into Thaw's processes under the null driver. Writes one JSON line (a `Call` of null-gpu.ts) for each graph
// that TensorFlow runs, as a function or in a session, and for each upload and download of a tensor.

const { openSync, writeSync } = require('node:fs');
const Module = require('node:module');
const path = require('node:path');

/** The parts of TensorFlow's RunMetadata that describe placement. */
const schema = `syntax = "proto3";
message Node { string op = 2; string device = 4; }
message Graph { repeated Node nodes = 1; }
message FunctionGraphs { repeated Graph partitions = 1; }
message RunMetadata { repeated Graph partitions = 3; repeated FunctionGraphs functions = 4; }`;
/** Ops that only pass tensors between the host and the device. */
const transfers = /^(_Arg|_Retval|_Send|_Recv|_HostSend|_HostRecv|Const|NoOp|Identity|Placeholder)$/;

/** Lists the ops that TensorFlow placed on the CPU. `fill` writes a RunMetadata into the TF_Buffer that it gets. */
function placementReader(koffi, library) {
  const newBuffer = library.func('void *TF_NewBuffer()');
  const deleteBuffer = library.func('void TF_DeleteBuffer(void *)');
  const type = require('protobufjs').parse(schema).root.lookupType('RunMetadata');
  return (fill) => {
    const buffer = newBuffer();
    fill(buffer);
    const [data, bytes] = new BigUint64Array(koffi.view(buffer, 16));
    const metadata = type.decode(Buffer.from(bytes > 0 ? koffi.view(data, Number(bytes)) : []));
    deleteBuffer(buffer);
    const graphs = [metadata, ...metadata.functions].flatMap(({ partitions }) => partitions);
    const nodes = graphs.flatMap((graph) => graph.nodes);
    return nodes.filter(({ op, device }) => !device.includes('GPU') && !transfers.test(op)).map(({ op }) => op);
  };
}

/** `record(name, status, run)` writes the line for one call. On a graph's first run, `run` returns its CPU ops. */
function callWriter(koffi, library) {
  const driver = koffi.load('libcuda.so.1');
  const takeCounters = driver.func('const char *nullGpuTake()');
  const message = library.func('const char *TF_Message(void *)');
  const file = openSync(path.join(process.env.NULL_GPU_RECORDS, `${process.pid}.jsonl`), 'a');
  return (name, status, run) => {
    const cpuOps = run();
    const call = {
      name,
      device: process.env.CUDA_VISIBLE_DEVICES,
      counters: JSON.parse(takeCounters()),
      error: message(status),
      isFirstRun: cpuOps !== undefined,
      cpuOps: cpuOps ?? [],
    };
    writeSync(file, `${JSON.stringify(call)}\n`);
  };
}

function sessionRecorders(library, record, cpuOps) {
  // A RunOptions with output_partition_graphs set.
  const withPlacement = library.func('void *TF_NewBufferFromString(void *, size_t)')(Uint8Array.of(0x28, 1), 2);
  const names = new Map();
  let count = 0;
  return {
    TF_SessionRun(run, args) {
      const [session, status] = [args[0], args[11]];
      if (names.has(session)) return record(names.get(session), status, () => run(...args));
      names.set(session, `session_${count++}`);
      record(names.get(session), status, () =>
        cpuOps((buffer) => run(...args.with(1, withPlacement).with(10, buffer))),
      );
    },
    TF_DeleteSession(run, args) {
      names.delete(args[0]);
      run(...args);
    },
  };
}

function eagerRecorders(library, record, cpuOps) {
  const collectGraphs = library.func('void TFE_ContextEnableGraphCollection(void *)');
  const stopCollecting = library.func('void TFE_ContextDisableGraphCollection(void *)');
  const exportMetadata = library.func('void TFE_ContextExportRunMetadata(void *, void *, void *)');
  const exportStatus = library.func('void *TF_NewStatus()')();
  const ops = new Map();
  const seen = new Set();
  const copy = (name) => (run, args) => {
    let result;
    record(name, args.at(-1), () => {
      result = run(...args);
    });
    return result;
  };
  return {
    TFE_NewOp(run, [context, name, status]) {
      const op = run(context, name, status);
      ops.set(op, { context, name });
      return op;
    },
    TFE_Execute(run, args) {
      const { context, name } = ops.get(args[0]);
      record(name, args.at(-1), () => {
        if (seen.has(name)) return run(...args);
        seen.add(name);
        return cpuOps((buffer) => {
          collectGraphs(context);
          run(...args);
          exportMetadata(context, buffer, exportStatus);
          stopCollecting(context);
        });
      });
    },
    TFE_TensorHandleCopyToDevice: copy('upload'),
    TFE_TensorHandleResolve: copy('download'),
  };
}

function recorded(koffi, library) {
  const tools = [library, callWriter(koffi, library), placementReader(koffi, library)];
  const wrappers = { ...sessionRecorders(...tools), ...eagerRecorders(...tools) };
  return {
    func(name, ...signature) {
      const run = library.func(name, ...signature);
      return name in wrappers ? Object.assign((...args) => wrappers[name](run, args), { async: run.async }) : run;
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
