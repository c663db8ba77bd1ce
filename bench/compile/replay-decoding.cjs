// Preloaded into trainers. It replaces their loader threads with this file, which waits for each video's download and
// then returns gray frames, so that two cores can feed an A100. REPLAYED_ROW_BYTES is the size of a decoded clip, and
// REPLAYED_COPY_BYTES that of its copy.

const threads = require('node:worker_threads');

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
  threads.parentPort.on('message', async ({ id, refs, rows, port, copyUses = [] }) => {
    const files = refs.filter((_, row) => !(copyUses[row] instanceof Uint8Array));
    if (port) await downloads(port, files.length);
    const made = copyUses.flatMap((use, row) => (typeof use === 'string' ? [row] : []));
    const copies = new Map(made.map((row) => [row, new Uint8Array(Number(process.env.REPLAYED_COPY_BYTES))]));
    const input = new Uint8Array(rows * Number(process.env.REPLAYED_ROW_BYTES)).fill(128);
    threads.parentPort.postMessage({ id, input, copies, present: refs.map(() => true) }, [input.buffer]);
  });
}
