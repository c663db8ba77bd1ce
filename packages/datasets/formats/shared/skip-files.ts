// Accounts for files that a reader recognizes but leaves out, under one name that `data.ignore` accepts.

import type { InputLedger, SkippedInput } from '../accounting/input-ledger.ts';

/** `files` are relative to `root`, which is a folder or URL. */
export function skipFiles(
  files: readonly string[],
  { root, ledger }: { readonly root: string; readonly ledger: InputLedger },
  reason: Pick<SkippedInput, 'name' | 'remedy' | 'isMetadata'>,
): void {
  const prefix = root.endsWith('/') ? root : `${root}/`;
  for (const file of files) {
    if (ledger.isUsed(prefix + file)) continue;
    // Otherwise the file would be reported again, without the reason.
    ledger.useFile(prefix + file);
    ledger.skip({ kind: 'file', location: file, ...reason });
  }
}
