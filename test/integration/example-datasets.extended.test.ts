// Generates example datasets from their pinned packages and compares their digests. Caches and stopped runs rely on a
// folder's name to identify its content, so a dataset that changes needs a new version in that name.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { exampleData } from '@thaw/datasets/examples/example-data.ts';
import sharp from 'sharp';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';

const examples = [
  ['country-chat', 'country-chat-v1', '548cc24512f24219'],
  ['country-questions', 'country-questions-v1', '36a54749ba4b879c'],
  ['definitions', 'definitions-v1', 'ca18395cb8e9b4da'],
  ['emoji', 'emoji-80-v1', '422c4ac576a8ebaf'],
  ['licences', 'licences-v1', '26172b71c8b25134'],
  ['names', 'names-v1', 'd249049454a0839f'],
  ['rated-sentences', 'rated-sentences-v1', '7f959f85fb7d2d68'],
] as const;

for (const [name, folder, digest] of examples) {
  test(`the built-in dataset example:${name} has the same content as ${folder}`, async (context) => {
    const cacheDirectory = await temporaryFolder(context);
    await exampleData(name, 'spec.data.source', { cacheDirectory });
    assert.equal(await folderDigest(path.join(cacheDirectory, 'examples', folder)), digest);
  });
}

/** Hashes the files' names and contents. An image counts by its pixels, which do not depend on the encoder's version. */
async function folderDigest(folder: string): Promise<string> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map((entry) => path.join(entry.parentPath, entry.name));
  const hash = createHash('sha256');
  for (const file of files.sort()) {
    hash.update(path.relative(folder, file));
    hash.update(await (file.endsWith('.png') ? sharp(file).raw().toBuffer() : readFile(file)));
  }
  return hash.digest('hex').slice(0, 16);
}
