// Preloaded into Thaw's processes to stand for a host without AVX2 and AVX-512: in /proc/cpuinfo, and for oneDNN, whose
// variables Thaw removes before it loads TensorFlow. OLDER_CPU_DEVICE limits this to the trainer of one GPU.

const fs = require('node:fs');
const Module = require('node:module');

const { OLDER_CPU_DEVICE, CUDA_VISIBLE_DEVICES } = process.env;
if (OLDER_CPU_DEVICE === undefined || OLDER_CPU_DEVICE === CUDA_VISIBLE_DEVICES) {
  const { readFileSync } = fs;
  fs.readFileSync = (file, ...rest) => (file === '/proc/cpuinfo' ? 'flags : avx\n' : readFileSync(file, ...rest));
  Module.syncBuiltinESMExports();

  const loadModule = Module._load;
  Module._load = function (request, ...rest) {
    const loaded = loadModule.call(this, request, ...rest);
    if (request !== 'koffi') return loaded;
    const load = (file) => {
      process.env.ONEDNN_MAX_CPU_ISA = 'AVX';
      return loaded.load(file);
    };
    return { ...loaded, load };
  };
}
