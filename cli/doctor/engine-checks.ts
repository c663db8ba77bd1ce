// Checks the engines and the GPU. Each engine is loaded in a separate process, so that a crash can be reported.

import { describeEngine } from '@thaw/inference/process/inference-process.ts';
import { engineUnavailableReason, isEngineInstalled } from '../../packages/setup/engine.mjs';
import { listGpus } from '../../packages/setup/gpus.mjs';
import { engineDirectory } from '../../packages/setup/locations.mjs';
import { type Check, fetchAdvice, imageAdvice, reasonOf, setUpAdvice } from './check.ts';
import { checkCudaLibraries, checkGpu } from './gpu-check.ts';

const enginePart = 'TensorFlow engine';
const wasmPart = 'wasm engine';

/** Checks the preinstalled engines of a container image: TensorFlow if included, the wasm fallback, then the GPU. */
export async function checkImageEngines(env: NodeJS.ProcessEnv, hasTensorflow: boolean): Promise<Check[]> {
  const wasm = await checkWasm(env, imageAdvice);
  if (!hasTensorflow) return [wasm];
  const [tensorflow, ...gpu] = await loadTensorflow(env, imageAdvice);
  return [tensorflow, wasm, ...gpu];
}

/** Checks TensorFlow, the wasm fallback, then the GPU. */
export async function checkEngines(env: NodeJS.ProcessEnv): Promise<Check[]> {
  const [tensorflow, ...gpu] = await checkTensorflow(env);
  return [tensorflow, await checkWasm(env, setUpAdvice), ...gpu];
}

async function checkWasm(env: NodeJS.ProcessEnv, advice: string): Promise<Check> {
  try {
    const { version, cpuFeatures } = (await describeEngine('wasm', env)).engineClass;
    return { part: wasmPart, state: 'ok', found: `${version}, ${cpuFeatures}; for jobs with engine wasm or auto` };
  } catch (thrown) {
    return { part: wasmPart, state: 'missing', found: `does not load: ${reasonOf(thrown)}`, advice };
  }
}

/** Checks TensorFlow as an engine, then the GPU. */
async function checkTensorflow(env: NodeJS.ProcessEnv): Promise<[Check, ...Check[]]> {
  const directory = engineDirectory(env);
  const gpus = listGpus(env);
  const reason = engineUnavailableReason(env);
  if (reason !== null && !isEngineInstalled(env)) {
    const advice = 'jobs use the slower wasm engine, unless they require trainers.engine: tensorflow';
    return [
      { part: enginePart, state: 'note', found: `none: ${reason}`, advice },
      checkGpu({ device: null, withoutGpu: null, gpus }),
    ];
  }
  if (!isEngineInstalled(env)) {
    return [
      { part: enginePart, state: 'note', found: `not downloaded yet (to ${directory})`, advice: fetchAdvice },
      checkGpu({ device: null, withoutGpu: null, gpus }),
    ];
  }
  return loadTensorflow(env, `remove ${directory}: ${fetchAdvice} again`);
}

/** Loads TensorFlow. `advice` is shown if loading fails. */
async function loadTensorflow(env: NodeJS.ProcessEnv, advice: string): Promise<[Check, ...Check[]]> {
  const gpus = listGpus(env);
  try {
    const { engineClass, findsCudaLibraries, ...gpuFindings } = await describeEngine('tensorflow', env);
    const { version, cpuFeatures, device } = engineClass;
    const cpu = device === 'GPU' ? '' : `, CPU features: ${cpuFeatures || 'unknown'}`;
    const found = `${version}${cpu}`;
    return [
      { part: enginePart, state: 'ok', found },
      ...checkCudaLibraries(findsCudaLibraries, advice),
      checkGpu({ ...gpuFindings, device, gpus }),
    ];
  } catch (thrown) {
    return [
      missingEngine(`does not load: ${reasonOf(thrown)}`, advice),
      checkGpu({ device: null, withoutGpu: null, gpus }),
    ];
  }
}

function missingEngine(found: string, advice: string): Check {
  return { part: enginePart, state: 'missing', found, advice };
}
