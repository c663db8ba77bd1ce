// Brings the models that tests need into the cache folder: those that test/parity/hub.slow.test.ts compares, the
// network of the examples, and the one that test/support/digits-job.ts has. The tests run without the certificates that
// a machine may need for the hub and for npm. Where these are out of reach, the test says so, and the exit status is 1.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleNetwork } from '@thaw/fetching/packages/shipped.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';

const golden = path.join(import.meta.dirname, '..', 'test', 'parity', 'hub.golden.json');
const models = JSON.parse(await readFile(golden, 'utf8')) as Readonly<Record<string, { readonly commit: string }>>;

const options = { baseDirectory: '.', cacheDirectory: cacheDirectory(process.env) };
for (const [name, { commit }] of Object.entries(models)) {
  // A mirror may know branches alone. The test then compares the newest commit with what was recorded.
  await openModelSource(`hf:${name}@${commit}`, options)
    .catch(() => openModelSource(`hf:${name}`, options))
    .catch(sayMissing);
}
for (const source of [exampleNetwork, 'example:nsfwjs-mobilenet-v2']) {
  await openModelSource(source, options).catch(sayMissing);
}

function sayMissing({ message }: Error): void {
  console.error(message);
  process.exitCode = 1;
}
