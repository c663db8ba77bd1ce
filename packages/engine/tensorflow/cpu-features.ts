// Detects the CPU features that affect TensorFlow's exact results.

import { readFileSync } from 'node:fs';

/** CPU features that make TensorFlow select different kernels, with different rounding. */
const relevantFeatures = [
  'avx',
  'avx2',
  'fma',
  'avx512f',
  'avx512_vnni',
  'avx512_bf16',
  'amx_tile',
  'amx_bf16',
  'asimd',
  'sve',
];

/** Lists the relevant features of this CPU; empty if the system does not report them. */
export function cpuFeatures(): string[] {
  const flags = new Set(/^(?:flags|Features)\s*:\s*(.*)$/m.exec(cpuInfo())?.[1]?.split(' '));
  return relevantFeatures.filter((feature) => flags.has(feature));
}

function cpuInfo(): string {
  try {
    return readFileSync('/proc/cpuinfo', 'utf8');
  } catch {
    return '';
  }
}
