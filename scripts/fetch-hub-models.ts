// Downloads the models that tests need into the cache: those of test/parity/hub.parity.ts, the examples and
// test/support/digits-job.ts. Tests run without the CA certificates that a machine may need for the Hub and npm. If a
// download fails, the exit status is 1 and the affected test reports the missing model.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleModelSource } from '@thaw/fetching/packages/shipped.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';

const golden = path.join(import.meta.dirname, '..', 'test', 'parity', 'hub.golden.json');
const models = JSON.parse(await readFile(golden, 'utf8')) as Readonly<Record<string, { readonly commit: string }>>;

const options = { baseDirectory: '.', cacheDirectory: cacheDirectory(process.env) };
for (const [name, { commit }] of Object.entries(models)) {
  // Most tests use the default branch, so its commit must be in the cache too.
  await openModelSource(`hf:${name}`, options).catch(reportMissing);
  // A mirror may serve only branches. The parity test then compares the latest commit with the recorded values.
  await openModelSource(`hf:${name}@${commit}`, options).catch(() => undefined);
}
for (const source of [exampleModelSource, 'example:nsfwjs-mobilenet-v2']) {
  await openModelSource(source, options).catch(reportMissing);
}

function reportMissing({ message }: Error): void {
  console.error(message);
  process.exitCode = 1;
}
