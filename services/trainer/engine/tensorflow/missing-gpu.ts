// Finds out why TensorFlow sees no GPU. It logs the reason only to stderr while loading, at a level that trainers
// suppress, so the library is loaded again in a child process whose stderr is captured.

import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import { promisify } from 'node:util';
import { tensorflowLibrary } from '@thaw/common/environment/tensorflow-library.ts';
import { cudaLibraryFiles } from './cuda-libraries.ts';

/** A program that opens a session, because TensorFlow looks for devices only then. */
const loadProgram = `
const [koffi, ...files] = process.argv.slice(1);
globalThis.loaded = files.map((file) => require(koffi).load(file));
const library = loaded.at(-1);
const call = (name, ...given) => library.func(name, 'void *', given.map(() => 'void *'))(...given);
call('TF_NewSession', call('TF_NewGraph'), call('TF_NewSessionOptions'), call('TF_NewStatus'));
`;
const loadMilliseconds = 60_000;
/** The prefix of a log line: `W0000 00:00:1797902941.191889   10355 gpu_device.cc:2430] `, or with date and time. */
const prefix = /^.{0,200}?\w+\.cc:\d+\] /;
const reasonPattern = /not load dynamic library|Cannot dlopen|cuda drivers|cuInit|Ignoring visible gpu/i;
const reasonsMax = 3;

/** Returns TensorFlow's reasons, or null if it logs none, as in a CPU build. `koffi` is the path of the FFI package. */
export async function whyNoGpu(
  environment: NodeJS.ProcessEnv,
  library = tensorflowLibrary(),
  koffi = createRequire(import.meta.url).resolve('koffi'),
): Promise<string | null> {
  if (library === null) return null;
  const args = ['-e', loadProgram, koffi, ...cudaLibraryFiles(library), library];
  // TensorFlow names a missing library only in its verbose log.
  const env = { ...environment, TF_CPP_MIN_LOG_LEVEL: '0', TF_CPP_VMODULE: 'dso_loader=1' };
  const load = promisify(execFile)(process.execPath, args, { env, timeout: loadMilliseconds });
  // The process may end with an error, and has written its reasons by then.
  const { stderr = '' } = await load.catch((failed: { readonly stderr?: string }) => failed);
  const reasonLines = stderr.split('\n').filter((line) => reasonPattern.test(line));
  const sentences = reasonLines.map((line) => line.replace(prefix, '').split('. ')[0]?.replace(/\.$/, ''));
  return [...new Set(sentences)].slice(0, reasonsMax).join('; ') || null;
}
