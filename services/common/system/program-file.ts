// Finds the file of a program: compiled beside the code that asks, or its source where that runs from sources, as tests
// do. What was compiled together runs together: a run that is under way is not changed by an update of the checkout.

import { createHash, randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { type ProgramName, programSources } from './program-list.ts';

/** The file of this code itself. `import.meta.url` names the source in compiled code too. */
const here = import.meta.filename;

export function programFile(name: ProgramName): URL {
  if (here.endsWith('.ts')) return new URL(import.meta.resolve(programSources[name]));
  return pathToFileURL(path.join(path.dirname(here), `${name}.cjs`));
}

let identity: string | undefined;

/**
 * Tells the running program from every other state of Thaw's code, by its compiled file and the name of its folder,
 * which follows from the packages too. A process that runs from sources is like no other.
 */
export function programIdentity(): string {
  identity ??= here.endsWith('.ts')
    ? randomUUID()
    : createHash('sha256')
        .update(path.basename(path.dirname(here)))
        .update(readFileSync(here))
        .digest('hex');
  return identity;
}
