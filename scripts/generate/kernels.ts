// Compiles the SIMD kernels from WebAssembly text to binaries, embedded as base64 in TypeScript modules.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import wabt from 'wabt';

/** Each module's folder, file name and export name. */
const kernels = [
  ['packages/common/wire/frames', 'checksum-kernel', 'checksumKernelBase64'],
  ['packages/tasks/probes', 'matmul-kernel', 'matmulKernelBase64'],
  ['packages/training/collective/core', 'vector-kernels', 'vectorKernelsBase64'],
  ['packages/training/state', 'update-kernels', 'updateKernelsBase64'],
  ['packages/engine/model', 'dropout-kernels', 'dropoutKernelsBase64'],
  ['packages/training/label-review', 'half-kernel', 'halfKernelBase64'],
] as const;

/** Folders that contain only generated kernels. */
export const kernelFolders = kernels.map(([folder]) => `${folder}/gen`);

const features = { simd: true, threads: true };

/** The generated modules, by their paths from the root of the repository. */
export async function kernelModules(root: string): Promise<[string, string][]> {
  const { parseWat } = await wabt();
  return Promise.all(
    kernels.map(async ([folder, name, exported]): Promise<[string, string]> => {
      const source = `${folder}/${name}.wat`;
      const parsed = parseWat(source, await readFile(path.join(root, source), 'utf8'), features);
      try {
        // `validate` does not inherit the features passed to parseWat, and its type omits the parameter.
        (parsed.validate as (options: typeof features) => void).call(parsed, features);
        const text = Buffer.from(parsed.toBinary({}).buffer).toString('base64');
        const header = `// ${source}, compiled by \`npm run generate\`.\n\n`;
        return [`${folder}/gen/${name}.ts`, `${header}export const ${exported} =\n  '${text}';\n`];
      } finally {
        parsed.destroy();
      }
    }),
  );
}
