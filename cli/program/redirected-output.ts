// Marks the file that stdout is redirected to as one of Thaw's outputs, so that it does not change a dataset around it
// (ADR 54). Only Linux reveals that file.

import { fstatSync, readlinkSync } from 'node:fs';

/** Other files cannot be labels or samples, so their folders need no hidden file. */
const datasetFile = /\.(txt|csv|tsv|jsonl?|ndjson)$/i;

/** Call it before the command writes. The returned function marks the file after the command, and never rejects. */
export function watchRedirection(descriptor: number, argv: readonly string[]): () => Promise<void> {
  const target = targetOf(descriptor);
  return async () => {
    if (!target || !datasetFile.test(target.file)) return;
    const { markOutputFile } = await import('@thaw/datasets/own-outputs/mark-file.ts');
    const kind = argv[2] === 'predict' && argv.includes('--json') ? 'labelFile' : 'other';
    // The command has done its work, even if the folder is read-only.
    await markOutputFile(target.file, kind, target.bytes).catch(() => undefined);
  };
}

function targetOf(descriptor: number): { readonly file: string; readonly bytes: number } | null {
  try {
    const status = fstatSync(descriptor);
    return status.isFile() ? { file: readlinkSync(`/proc/self/fd/${descriptor}`), bytes: status.size } : null;
  } catch {
    return null;
  }
}
