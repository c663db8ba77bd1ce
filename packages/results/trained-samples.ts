// Reads and writes trained-samples.json: the hashed contents and groups of the samples that a model, or a model before it,
// was trained on (ADR 57). Models are given away, so the file has no sample's name.

import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { decodePrints, type PrintRecord } from '@thaw/common/data/print-record.ts';
import type { TrainedSamples } from '@thaw/common/data/trained-samples.ts';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { z } from 'zod';
import { readVersionedFile } from './read-json-file.ts';
import { resultFiles } from './result-files.ts';

const version = 1;
const keyBytes = BigUint64Array.BYTES_PER_ELEMENT;

const schema = z.object({
  keys: z
    .string()
    .refine((text) => Buffer.byteLength(text, 'base64') % keyBytes === 0, 'expected 8-byte keys in base64'),
  groupColumn: z.string().optional(),
  validationDigest: z.string(),
});

export async function writeTrainedSamples(file: string, { keys, prints: _, ...facts }: TrainedSamples): Promise<void> {
  const text = Buffer.from(keys.buffer, keys.byteOffset, keys.byteLength).toString('base64');
  await writeJsonAtomic(file, { version, ...facts, keys: text }, 'writing the record of the training samples');
}

/** Returns undefined if the model has no record. Throws ModelInvalid or VersionUnknown. */
export async function readTrainedSamples(file: string): Promise<TrainedSamples | undefined> {
  if (!existsSync(file)) return undefined;
  const { keys, groupColumn, validationDigest } = await readVersionedFile(file, { schema, version });
  return {
    keys: new BigUint64Array(Uint8Array.from(Buffer.from(keys, 'base64')).buffer),
    groupColumn,
    validationDigest,
  };
}

/** Finds the record of an output folder, of its model folder, or of an export inside the model folder. */
export function trainedSamplesFile(location: string): string | undefined {
  const inOutput = resultFiles(location).trainedSamples;
  const name = path.basename(inOutput);
  return [inOutput, ...['.', '..', '../..'].map((folder) => path.join(location, folder, name))].find(existsSync);
}

/** Returns the path of the fingerprints that belong to a model's record, if the model is still in its output folder. */
export function fingerprintsFile(record: string): string | undefined {
  const { trainedSamples, fingerprints } = resultFiles(path.join(record, '../..'));
  return trainedSamples === record && existsSync(fingerprints) ? fingerprints : undefined;
}

/** Returns undefined if the model has no fingerprints. Throws StorageFailed, ModelInvalid or VersionUnknown. */
export async function readFingerprints(record: string): Promise<PrintRecord | undefined> {
  const file = fingerprintsFile(record);
  if (file === undefined) return undefined;
  return decodePrints(await readFile(file).catch(failStorage(file, 'reading the fingerprints')), file);
}
