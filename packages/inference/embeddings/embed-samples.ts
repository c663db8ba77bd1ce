// Writes the embeddings of samples to a file. Unreadable samples are reported and set the exit status to 1; the rest
// are still written.

import path from 'node:path';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { shellWord } from '@thaw/common/text/shell-word.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import type { Modality } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { loggedProgress } from '@thaw/terminal/progress-line.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { InferenceContext } from '../inference-context.ts';
import { type InputPart, nameOfPart, samplesInPart } from '../inputs/input-parts.ts';
import { listInputs } from '../inputs/list-inputs.ts';
import { watchVideoLengths } from '../inputs/long-videos.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import type { DeviceChoice } from '../model/device-choice.ts';
import { protectInferenceInputs } from '../outputs/protect-inference-inputs.ts';
import { journalEnding, ResultJournal } from '../outputs/result-journal.ts';
import { computeEmbeddings, type EmbeddingRunOptions } from './compute-embeddings.ts';
import { openEmbedderAt } from './embedder.ts';
import { embeddingFileNames, isNpy, openEmbeddingOutput, writeEmbeddingSet } from './embedding-files.ts';
import { type EmbeddingMetadata, type EmbeddingSource, embeddingsVersion } from './embedding-set.ts';
import { areClips, entryFields, entryOf } from './named-samples.ts';
import { npySidecars } from './npy-embeddings.ts';
import { type SampleNotes, sampleNotes } from './sample-notes.ts';

export interface EmbedOptions extends DeviceChoice {
  readonly out: string;
  readonly set: readonly string[];
  readonly processes?: number;
  readonly part?: InputPart;
}

/** The journal stores each embedding's bytes in base64. */
type EmbeddingJournal = ResultJournal<string>;

export async function embedSamples(
  work: InferenceContext,
  model: string,
  names: readonly string[],
  options: EmbedOptions,
) {
  const { world, ending, downloads } = work;
  const { set, engine, gpus, processes, part } = options;
  const out = nameOfPart(options.out, part);
  const destinations = [{ option: '--out', writes: embeddingFileNames(out) }];
  await protectInferenceInputs(work, destinations, { model, names });
  const output = await openEmbeddingOutput(work, out);
  const modelOptions = { folder: world.cwd, set, areClips: () => areClips(work, names) };
  const embedder = await openEmbedderAt(work, model, modelOptions);
  const modality = modalityOf(embedder.task);
  const { files, unreadable } = await listInputs(work, new Set(names), { of: modality, columns: embedder.columns });
  await protectInferenceInputs(work, destinations, { model, names });
  const samples = samplesInPart(deduplicated(files), part);
  const notes = sampleNotes(world, unreadable);
  const noSamplesError = new ThawError('DataInvalid', `found no readable ${modality.noun}, so ${out} was not written`);
  if (files.length === 0) throw noSamplesError;
  const about: EmbeddingMetadata = {
    version: embeddingsVersion,
    model,
    set: [...set],
    commit: embedder.commit,
    digest: embedder.digest,
    samples: sampleKindOf(modality),
    width: embedder.width,
    folder: output.folder === null ? world.cwd : path.relative(output.folder, world.cwd) || '.',
  };
  downloads.expect(samples);
  const journal: EmbeddingJournal = await ResultJournal.open(work, output, samples, {
    task: embedder.task,
    settings: { embedder: embedder.digest },
  });
  const computing = {
    network: embedder,
    engine,
    gpus,
    compile: options.compile,
    total: files.length,
    processesMax: processes,
    ending,
    lend: downloads.lend,
  };
  const kept = await embedRemaining(work, journal, computing, notes);
  const embedded = journal.finished();
  const written = embedded.length;
  if (written === 0 && !part) throw noSamplesError;
  const source: EmbeddingSource = {
    about,
    count: written,
    fields: entryFields(work, files, modality),
    unreadable: notes.unreadable,
    entryAt: (row) => entryOf(work, embedded[row] as NamedFile, modality),
    async *vectors() {
      for await (const saved of journal.results())
        yield saved.map(([, text]) => new Float32Array(new Uint8Array(Buffer.from(text, 'base64')).buffer));
    },
  };
  const total = samples.length + unreadable.length;
  await journal.finish(() => writeEmbeddingSet(output, source), journalEnding(notes.isFailure(total, part), part));
  notes.end(total, part);
  const ids = isNpy(out) ? `, their ids in ${plainText(npySidecars(out).ids)}` : '';
  const summary = `${plural(written, 'embedding')} of dimension ${embedder.width}`;
  writeText(
    world.stdout,
    `${summary} in ${plainText(out)}${written === 1 ? ids.replace('their ids', 'its id') : ids}\n`,
  );
  if (kept > 0) writeText(world.stderr, `${kept} of them ${kept === 1 ? 'was' : 'were'} in the feature cache\n`);
  const query = modality.canBeInline ? '"TEXT"' : 'FILE';
  writeText(world.stderr, `next: ${world.command} nearest ${plainText(shellWord(out))} ${query} --page nearest.html\n`);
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

/** Adds the missing embeddings to the journal. Returns how many of them came from the feature cache. */
async function embedRemaining(
  work: InferenceContext,
  journal: EmbeddingJournal,
  computing: EmbeddingRunOptions,
  notes: SampleNotes,
): Promise<number> {
  const samples = journal.remaining();
  if (samples.length === 0) return 0;
  work.downloads.expect(samples);
  await watchVideoLengths(work, samples, computing.network);
  const progress = loggedProgress(work.world.stderr, systemClock, journal.count);
  work.ending.addEventListener('abort', progress.clear);
  let [done, kept] = [0, 0];
  progress.show('embedded', 0, samples.length);
  await computeEmbeddings(work.world, samples, computing, async (chunk, embedded) => {
    if (embedded.some(({ kind }) => kind === 'unreadable')) progress.clear();
    const good = notes.readable(chunk, embedded);
    await journal.add(good.map(({ sample, vector }) => [sample, Buffer.from(viewBytes(vector)).toString('base64')]));
    done += chunk.length;
    kept += good.filter(({ isKept }) => isKept).length;
    progress.show('embedded', done, samples.length);
  }).finally(progress.clear);
  return kept;
}
