// Finds the features of this machine's processor that decide TensorFlow's bits.

import { readFileSync } from 'node:fs';

/** Processor features that make TensorFlow choose other code, and so other bits. */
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

/** Lists the features that the processor has; none where the system does not tell. */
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
