// Recognizes Thaw's outputs by their names or contents, so that moved files and redirected stdout need no mark (ADR 54).
// A signature must not match a table that another tool could have written.

import path from 'node:path';
import { taskNames } from '@thaw/common/task-names.ts';
import type { OutputKind } from '@thaw/results/output-marks.ts';
import type { Storage } from '../storage/storage.ts';

/** Temporary files, journals, a part's errors, the debug archive and the GPU report. */
export const outputName =
  /(\.[0-9a-f]{12}\.part|\.(csv|tsv|txt|jsonl?|npy|parquet)\.partial|-\d{5}-of-\d{5}[^/]*\.errors\.jsonl|-debug\.zip|(^|\/)thaw-gpu-report\.json)$/i;

const text = String.raw`"(?:[^"\\]|\\.)*"`;
const predictionRow = (fields: string) =>
  new RegExp(String.raw`^\{"file":${text},("start":[^,]+,"end":[^,]+,)?(${fields})`);

const tableSignatures: readonly (readonly [OutputKind, RegExp])[] = [
  ['labelFile', /^"file",("(text|start|end)",)*("label","probability"|"labels"),"probabilities: /],
  ['labelFile', /^"file","class","score","x","y","width","height"/],
  ['labelFile', /^"path","start","end","label","score"\n/],
  ['labelFile', predictionRow(String.raw`"label":${text},"probability":[^,]+,"probabilities":\{`)],
  ['labelFile', predictionRow(String.raw`"labels":\[.*?\],"probabilities":\{`)],
  ['labelFile', predictionRow(String.raw`"(objects|moments|entities)":\[.*"(score|probability)":`)],
  ['other', /^"file","shares: /],
  ['other', /^"id","set","reason","label","line"\n/],
  ['other', predictionRow(String.raw`"shares":\{|"error":|"question":.*"answer":.*"probability":`)],
  // The JSON output of `nearest`, `evaluate` and `run`.
  ['other', new RegExp(String.raw`^\{"query":${text},"nearest":\[`)],
  ['other', new RegExp(String.raw`^\{\n {2}"name": ${text},\n {2}"data": ${text},[^]*\n {2}"loss": `)],
  ['other', /^\{.*"kind":"(jobStarted|jobResumed|sweepBegun)"/],
];
const jobFile = new RegExp(
  String.raw`^(task: (${taskNames.join('|')})\b|kind: FineTune(Job|Sweep)\b|# Written by \x60thaw )`,
  'm',
);
const page = /<meta name="generator" content="Thaw">/;

/** The files that are worth opening. */
export const signedFile = /\.(csv|tsv|jsonl?|ndjson|parquet|ya?ml|html?)$/i;
const headBytes = 4096;
/** An empty file with any other name is a fault of the dataset, which its reader reports. */
const redirectedName = /^(pred|eval(uation)?\.json$|result|event|out|report|metric|near|run)/i;

/** Returns null for a file that is not recognized. Throws I/O errors, and those of a bucket. */
export async function signedKind(storage: Storage, file: string): Promise<OutputKind | null> {
  const extension = path.extname(file).toLowerCase();
  if (extension === '.parquet') return (await hasEmbeddings(storage, file)) ? 'other' : null;
  const head = String(await storage.withRanges(file, (read) => read(0, headBytes)));
  if (/^\.ya?ml$/.test(extension)) return jobFile.test(head) ? 'other' : null;
  if (/^\.html?$/.test(extension)) return page.test(head) ? 'other' : null;
  // A shell creates the target of a redirection before the command starts.
  if (head === '' && /json/.test(extension)) return redirectedName.test(path.basename(file)) ? 'other' : null;
  return tableSignatures.find(([, signature]) => signature.test(head))?.[0] ?? null;
}

/** The metadata key `thaw` in Thrift's compact encoding. */
const embeddingsKey = '\x18\x04thaw\x18';
/** A Parquet file ends with its footer's length and "PAR1". */
const trailerBytes = 8;
const footerBytesMax = 2 ** 24;

async function hasEmbeddings(storage: Storage, file: string): Promise<boolean> {
  const end = (await storage.stat(file)).bytes - trailerBytes;
  if (end <= 0) return false;
  return storage.withRanges(file, async (read) => {
    const length = Math.min((await read(end, trailerBytes)).readUInt32LE(0), end, footerBytesMax);
    return (await read(end - length, length)).includes(embeddingsKey);
  });
}
