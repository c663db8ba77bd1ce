// The runtimes used to check exports. To add one, create a file in this folder and list it here.

import type { ExportRuntime } from './export-runtime.ts';
import { llamaCpp } from './llama-cpp.ts';
import { transformers } from './transformers.ts';
import { transformersJs } from './transformers-js.ts';

export const exportRuntimes: readonly ExportRuntime[] = [transformers, transformersJs, llamaCpp];
