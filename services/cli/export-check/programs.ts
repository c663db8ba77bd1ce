// The only list of the programs by which exports are checked. A new one takes a file beside this one, and a line here.

import type { ExportProgram } from './export-program.ts';
import { llamaCpp } from './llama-cpp.ts';
import { transformers } from './transformers.ts';
import { transformersJs } from './transformers-js.ts';

export const exportPrograms: readonly ExportProgram[] = [transformers, transformersJs, llamaCpp];
