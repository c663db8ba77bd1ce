// Compiles Thaw's programs as users run them. Starting from TypeScript takes five times the CPU time.

import path from 'node:path';
import type { ProgramName } from '@thaw/common/system/program-list.ts';
import { compiledPrograms } from '../../packages/setup/programs.mjs';
import { compileChangedPrograms } from '../../packages/setup/set-up.mjs';

/** The file that `node` starts, compiled from the sources as they are. */
export async function compiledProgram(name: ProgramName): Promise<string> {
  await compileChangedPrograms();
  return path.join(compiledPrograms().folder, `${name}.cjs`);
}
