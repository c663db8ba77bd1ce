// Locates a program: the compiled file next to the calling code, or the source when running from sources. Programs from
// one build always run together, so updating the checkout does not affect a run in progress.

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
 * Identifies this build of the program by its compiled file and its folder name, which also covers the dependencies. A
 * process that runs from sources gets a unique identity.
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
