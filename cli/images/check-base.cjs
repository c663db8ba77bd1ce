// Runs during an image build to check that the base image's Node.js and C libraries can load the native dependencies.
// Records the Node.js version in base.json. Plain JavaScript, because it must run on any version.

const { existsSync, utimesSync, writeFileSync } = require('node:fs');
const { spawnSync } = require('node:child_process');
const path = require('node:path');

/**
 * Uses RTLD_NOW | RTLD_NODELETE, because unloading the library at exit would crash the process.
 * @param {string} file
 */
function loadPermanently(file) {
  const koffi = require('koffi');
  koffi.load(null).func('dlopen', 'void *', ['const char *', 'int'])(file, 0x1002);
  koffi.load(file); // throws a descriptive error
}

/** Checks that the NVIDIA libraries load and that ptxas runs. Neither needs a driver. @param {string[]} libraries */
function cudaProblems(libraries) {
  if (libraries.length === 0) return [];
  const nvidia = path.join(__dirname, 'engine', 'nvidia');
  for (const name of libraries) {
    try {
      loadPermanently(path.join(nvidia, name));
    } catch (error) {
      const needed = 'the NVIDIA libraries need glibc, libstdc++ and libz.so.1 (Debian: zlib1g)';
      return [`${path.basename(name)} does not load: ${error.message.split('\n')[0]}; ${needed}`];
    }
  }
  const { status } = spawnSync(path.join(nvidia, 'cuda_nvcc', 'bin', 'ptxas'), ['--version']);
  return status === 0 ? [] : ['ptxas, which compiles GPU kernels, does not run'];
}

const version = process.versions.node;
const [major, minor] = version.split('.').map(Number);
const problems = [];
if (major < 20 || (major === 20 && minor < 19)) {
  problems.push(`it has Node ${version}; Thaw needs 20.19 or newer`);
} else {
  problems.push(...cudaProblems(process.argv.slice(2)));
  const loads = {
    'node_modules/sharp': () => require('sharp'),
    'node_modules/koffi': () => require('koffi'),
    'engine/tensorflow/libtensorflow_cc.so.2': loadPermanently,
  };
  for (const [name, load] of Object.entries(loads)) {
    const file = path.join(__dirname, name);
    if (!existsSync(file)) continue;
    try {
      load(file);
    } catch (error) {
      problems.push(
        `${path.basename(name)} does not load: ${error.message.split('\n')[0]}; it needs a glibc of 2.28 or newer`,
      );
    }
  }
  const server = path.join(__dirname, 'bin', 'nats-server');
  if (existsSync(server) && spawnSync(server, ['--version']).status !== 0) problems.push('nats-server does not run');
}
for (const problem of problems) process.stderr.write(`incompatible base image: ${problem}\n`);
if (problems.length > 0) process.exit(1);
const file = path.join(__dirname, 'base.json');
writeFileSync(file, `${JSON.stringify({ node: version })}\n`);
utimesSync(file, 0, 0);
