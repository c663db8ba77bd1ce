// A Python environment with PyTorch, timm, torchvision, transformers and the ONNX exporters' dependencies.

import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { onnxPython } from '../../test/support/onnx-python.ts';
import { peftPython } from '../../test/support/torch.ts';

/** Runs a script of this folder on one thread. It writes to the terminal. */
export async function runPython(script: string, args: readonly string[]): Promise<void> {
  const folders = [await peftPython(), await onnxPython()].map((python) => {
    if (typeof python === 'string') throw new Error(python);
    return python.env.PYTHONPATH;
  });
  const env = { ...process.env, PYTHONPATH: folders.join(path.delimiter), OMP_NUM_THREADS: '1' };
  const { status } = spawnSync('python3', [path.join(import.meta.dirname, script), ...args], { env, stdio: 'inherit' });
  if (status !== 0) throw new Error(`${script} exited with ${status}`);
}
