// Writes the embeddings of samples to a file. Unreadable samples are reported and set the exit status to 1; the rest
// are still written.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { clipModality } from '@thaw/common/modalities/clips/clips.ts';
import type { Modality } from '@thaw/common/modalities/modality.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { plainText } from '@thaw/common/terminal/display-width.ts';
import { progressLine } from '@thaw/common/terminal/progress-line.ts';
import { writeText } from '@thaw/common/terminal/write-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import type { NamedFile } from '../inputs/list-files.ts';
import type { DeviceChoice } from '../model/device-choice.ts';
import { computeEmbeddings, type EmbeddingRunOptions } from './compute-embeddings.ts';
import { openEmbedder } from './embedder.ts';
import { embeddingWriter, isNpy, requireOutputPath } from './embedding-files.ts';
import { type EmbeddingMetadata, type EmbeddingWriter, embeddingsVersion } from './embedding-set.ts';
import { areClips, type EmbeddingContext, entryFields, entryOf, listSamples } from './named-samples.ts';
import { npySidecars } from './npy-embeddings.ts';
import { sampleNotes } from './sample-notes.ts';

export interface EmbedOptions extends DeviceChoice {
  readonly out: string;
  readonly set: readonly string[];
  readonly processes?: number;
}

export async function embedSamples(
  work: EmbeddingContext,
  model: string,
  names: readonly string[],
  options: EmbedOptions,
) {
  const { world, ending } = work;
  const { out, set, engine, gpus, processes } = options;
  await requireOutputPath(world.cwd, out);
  const modelOptions = { folder: world.cwd, set, areClips: () => areClips(work, names) };
  const embedder = await openEmbedder(world, model, modelOptions);
  const modality = modalityOf(embedder.task);
  const { files, unreadable } = await listSamples(work, names, { of: modality, columns: embedder.columns });
  const samples = deduplicated(files);
  const notes = sampleNotes(world);
  for (const { name, reason } of unreadable) notes.refuse(name, reason);
  const noSamplesError = new ThawError('DataInvalid', `found no readable ${modality.noun}, so ${out} was not written`);
  if (samples.length === 0) throw noSamplesError;
  const file = path.resolve(world.cwd, out);
  const about: EmbeddingMetadata = {
    version: embeddingsVersion,
    model,
    set: [...set],
    commit: embedder.commit,
    digest: embedder.digest,
    samples: sampleKindOf(modality),
    width: embedder.width,
    folder: path.relative(path.dirname(file), world.cwd) || '.',
  };
  const writer = await embeddingWriter(file, about, entryFields(work, samples, modality));
  ending.addEventListener('abort', writer.discard);
  try {
    const computing = { network: embedder, engine, gpus, processesMax: processes, ending };
    const { written, kept } = await writeAll(work, samples, { computing, writer, notes });
    if (written === 0) throw noSamplesError;
    ending.removeEventListener('abort', writer.discard);
    await writer.finish(notes.unreadable);
    notes.end(samples.length + unreadable.length);
    const ids = isNpy(out) ? `, their ids in ${plainText(npySidecars(out).ids)}` : '';
    const summary = `${plural(written, 'embedding')} of dimension ${embedder.width}`;
    writeText(
      world.stdout,
      `${summary} in ${plainText(out)}${written === 1 ? ids.replace('their ids', 'its id') : ids}\n`,
    );
    if (kept > 0) writeText(world.stderr, `${kept} of them ${kept === 1 ? 'was' : 'were'} in the feature cache\n`);
    const query = modality.canBeInline ? '"TEXT"' : 'FILE';
    writeText(
      world.stderr,
      `next: ${world.command} nearest ${plainText(shellWord(out))} ${query} --page nearest.html\n`,
    );
  } finally {
    writer.discard();
  }
}

/** Removes duplicate samples. Throws DataInvalid if two different samples share an id. */
function deduplicated(files: readonly NamedFile[]): NamedFile[] {
  const byId = new Map<string, NamedFile>();
  for (const sample of files) {
    const other = byId.get(sample.name) ?? sample;
    byId.set(sample.name, other);
    if (other.file === sample.file && other.piece?.offset === sample.piece?.offset) continue;
    const expected =
      'expected unique ids: change the ids or the names of the CSV/JSONL files, or embed them separately';
    throw new ThawError('DataInvalid', `found two samples with the id "${sample.name}"; ${expected}`);
  }
  return [...byId.values()];
}

/** Returns the stored name of a modality, which is part of the file format. */
function sampleKindOf(modality: Modality): EmbeddingMetadata['samples'] {
  if (modality.canBeInline) return 'text';
  return modality === clipModality ? 'clip' : 'picture';
}

interface WriteContext {
  readonly computing: EmbeddingRunOptions;
  readonly writer: EmbeddingWriter;
  readonly notes: ReturnType<typeof sampleNotes>;
}

/** Returns how many embeddings were written, and how many of them came from the cache. */
async function writeAll(
  work: EmbeddingContext,
  samples: readonly NamedFile[],
  { computing, writer, notes }: WriteContext,
) {
  const modality = modalityOf(computing.network.task);
  const progress = progressLine(work.world.stderr, systemClock);
  let [done, written, kept] = [0, 0, 0];
  progress.show('embedded', 0, samples.length);
  await computeEmbeddings(work.world, samples, computing, async (part, embedded) => {
    if (embedded.some(({ kind }) => kind === 'unreadable')) progress.clear();
    const good = notes.readable(part, embedded);
    const entries = await Promise.all(good.map(({ sample }) => entryOf(work, sample, modality)));
    work.ending.throwIfAborted();
    writer.add(
      entries,
      good.map(({ vector }) => vector),
    );
    done += part.length;
    written += good.length;
    kept += good.filter(({ isKept }) => isKept).length;
    progress.show('embedded', done, samples.length);
  }).finally(() => progress.clear());
  return { written, kept };
}
