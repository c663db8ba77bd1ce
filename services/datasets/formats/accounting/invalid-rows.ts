// Completes a reader's listing with the rows that it rejected.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleListing } from '../../sample-list.ts';
import type { InputLedger } from './input-ledger.ts';

/** Runs a reader, and moves its invalid rows from the ledger to the listing. Throws what the reader throws. */
export async function withInvalidRows<Listing extends SampleListing>(
  ledger: InputLedger,
  read: () => Promise<Listing>,
): Promise<Listing> {
  const listing = await read().catch((thrown: unknown) => {
    const [first] = ledger.takeInvalidRows();
    // The skipped rows may be the cause, such as of a table without samples.
    if (!first || !(thrown instanceof ThawError)) throw thrown;
    throw new ThawError(thrown.code, `${first.problem}; ${thrown.message}`, { cause: thrown });
  });
  for (const row of ledger.takeInvalidRows()) listing.samples.lacking.push(row);
  return listing;
}
