// Runs inside the trainer image: computes exp(x) on the GPU, whose kernel TensorFlow compiles at run time. Thaw's
// commands hide TensorFlow's log, so this calls the C API directly. The arguments are the NVIDIA libraries in load
// order.

const koffi = require('koffi');

const dlopen = koffi.load(null).func('void *dlopen(const char *, int)');
const lazyAndNoDelete = 0x1001;
const tensorflow = '/thaw/engine/tensorflow/libtensorflow_cc.so.2';
for (const name of process.argv.slice(2)) dlopen(`/thaw/engine/nvidia/${name}`, lazyAndNoDelete);
dlopen(tensorflow, lazyAndNoDelete);
const library = koffi.load(tensorflow);

const typeOf = (value) => ({ number: 'int64_t', string: 'const char *' })[typeof value] ?? 'void *';
const call = (name, ...args) => library.func(name, 'void *', args.map(typeOf))(...args);

function checked(name, ...args) {
  const status = call('TF_NewStatus');
  const result = call(name, ...args, status);
  const error = library.func('const char *TF_Message(void *)')(status);
  if (error) throw new Error(`${name}: ${error}`);
  return result;
}

const float32 = 1;
const scalar = call('TF_AllocateTensor', float32, null, 0, Float32Array.BYTES_PER_ELEMENT);
const op = checked('TFE_NewOp', checked('TFE_NewContext', call('TFE_NewContextOptions')), 'Exp');
checked('TFE_OpSetDevice', op, '/device:GPU:0');
checked('TFE_OpAddInput', op, checked('TFE_NewTensorHandle', scalar));
checked('TFE_Execute', op, new BigUint64Array(1), Int32Array.of(1));
