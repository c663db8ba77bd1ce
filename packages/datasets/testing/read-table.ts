// Reads a table as a job does, with the warnings and the summary from its ledger.

import { InputLedger } from '../formats/accounting/input-ledger.ts';
import { unusedWarnings } from '../formats/accounting/unused-warnings.ts';
import type { TableReadOptions } from '../formats/tables/list-rows.ts';
import { readSampleTable } from '../formats/tables/sample-table.ts';

export async function readTable(file: string, field: string, options: TableReadOptions) {
  const ledger = new InputLedger();
  const { warnings, ...listing } = await readSampleTable(file, field, { ...options, ledger });
  return { ...listing, reading: ledger.reading, warnings: [...warnings, ...unusedWarnings(ledger)] };
}
