// Preloaded into trainers. It replaces their loader threads with this file, which waits for each video's download and
// then returns gray frames, so that two cores can feed an A100. REPLAYED_ROW_BYTES is the size of a decoded clip, and
// REPLAYED_COPY_BYTES that of its copy.

const threads = require('node:worker_threads');

/** See packages/training/cache/level.ts. */
const copyView = -2;

async function downloads(port, count) {
  await new Promise((resolve) => {
    let waiting = count;
    if (count === 0) resolve();
    port.on('message', ({ row }) => {
      port.postMessage(row);
      if (--waiting === 0) resolve();
    });
  });
  port.close();
}

if (threads.isMainThread) {
  threads.Worker = class extends threads.Worker {
    constructor(file, options) {
      const isLoader = String(file).endsWith('/loading.cjs');
      super(isLoader ? __filename : file, isLoader ? { workerData: 'replay' } : options);
    }
  };
} else if (threads.workerData === 'replay') {
  threads.parentPort.on('message', async ({ id, refs, rows, port, copies = [] }) => {
    const files = refs.filter((_, row) => !copies[row]);
    if (port) await downloads(port, files.length);
    const { REPLAYED_COPY_BYTES: copyBytes, REPLAYED_ROW_BYTES: viewBytes } = process.env;
    const input = new Uint8Array(rows * Number(refs[0].view === copyView ? copyBytes : viewBytes)).fill(128);
    threads.parentPort.postMessage({ id, input, present: refs.map(() => true) }, [input.buffer]);
  });
}
