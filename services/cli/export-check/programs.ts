// The runtimes used to check exports. To add one, create a file in this folder and list it here.

import type { ExportProgram } from './export-program.ts';
import { llamaCpp } from './llama-cpp.ts';
import { transformers } from './transformers.ts';
import { transformersJs } from './transformers-js.ts';

export const exportPrograms: readonly ExportProgram[] = [transformers, transformersJs, llamaCpp];
