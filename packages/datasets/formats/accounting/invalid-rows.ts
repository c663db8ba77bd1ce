// Handles invalid input around a reader: its rejected rows, and files that turn out to have another format.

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

/** A handler for attempts to read data in a format that it may not have. */
export function nullIfInvalid(thrown: unknown): null {
  if (thrown instanceof ThawError && thrown.code === 'DataInvalid') return null;
  throw thrown;
}
