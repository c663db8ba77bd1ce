// A trainer's loop in the extraction pass: it computes the chunks that the coordinator assigns, and reports each one once
// the shared store has it. Trainers that join or leave do not interrupt the loop. Only the next directive ends it.

import { sumOf } from '@thaw/common/data/sum.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { FeatureWork } from '@thaw/proto/gen/thaw/v1/FeatureWork.ts';
import type { HeadScore } from '@thaw/proto/gen/thaw/v1/HeadScore.ts';
import type { PassWork__Output } from '@thaw/proto/gen/thaw/v1/PassWork.ts';
import type { CacheFiller } from '../cache/cache-filler.ts';
import type { FeatureStore, SharedRoom } from '../cache/feature-store.ts';
import type { SampleRef } from '../cache/level.ts';
import type { CommsLink } from '../link/comms-link.ts';

export interface ChunkExtractor {
  /** The rows that each chunk needed when the pass was opened; 0 if the store had them, or had no room for them. */
  readonly missingRows: readonly number[];
  /** The rows that must be assigned beyond the current chunk, so that loading never pauses. */
  readonly lookaheadRows: number;
  readonly work?: PassWork__Output;
  room(): SharedRoom;
  /** Computes a chunk, and starts to load the `upcoming` ones. It calls `onScore` whenever scores() has grown. */
  extract(chunk: number, upcoming: readonly number[], onScore?: () => void): Promise<void>;
  /** Resolves when the store has all chunks extracted so far, or has refused a write. */
  flush(): Promise<void>;
  /** Whether the store has refused a write since the last resume(). Absent if the chunks store nothing. */
  isRefused?(): boolean;
  resume?(): void;
  /** The results of all chunks so far, if they are the depths of a head search. */
  scores?(): HeadScore[];
}

/** Computes the samples of each chunk into the shared store, which `features` must have reserved. */
export function sharingExtractor(
  chunks: readonly (readonly SampleRef[])[],
  { features, store, lookaheadRows }: { features: CacheFiller; store: FeatureStore; lookaheadRows: number },
): ChunkExtractor {
  const refsOf = (chunk: number): readonly SampleRef[] => chunks[chunk] ?? [];
  return {
    missingRows: chunks.map((refs) => features.countUnshared(refs)),
    lookaheadRows,
    room: () => store.sharedRoom,
    extract: (chunk, upcoming) => features.share(refsOf(chunk), upcoming.flatMap(refsOf)),
    flush: () => store.flush(),
    isRefused: () => store.isSharingRefused,
    resume: () => store.resumeSharing(),
  };
}

export interface PassWork {
  readonly link: Pick<CommsLink, 'board' | 'chunks' | 'nextChunks' | 'interruptible' | 'send' | 'fail'>;
  /** The revision of the pass's directive. */
  readonly revision: number;
  readonly extractor: ChunkExtractor;
  featureWork(): FeatureWork;
}

/** Besides its lookahead, a trainer holds the chunk that it computes and the one that is being stored. */
const activeChunks = 2;
/** The pause after a refused write doubles up to this limit. */
const pauseSecondsMax = 60;

/** Throws Superseded when the pass is over. */
export async function extractChunks({ link, revision, extractor, featureWork }: PassWork): Promise<never> {
  const { missingRows, lookaheadRows } = extractor;
  const { board } = link;
  const finished = [...missingRows.keys()].filter((chunk) => missingRows[chunk] === 0);
  const chunkRows = Math.max(1, sumOf(missingRows)) / Math.max(1, missingRows.length - finished.length);
  const capacity = activeChunks + Math.ceil(lookaheadRows / chunkRows);
  let started = new Set(finished);
  let storing: Promise<unknown> = Promise.resolve();
  let refusals = 0;

  const report = (features: FeatureWork | null): void =>
    link.send({
      extracted: {
        revision,
        finished: [...finished],
        capacity,
        room: extractor.room(),
        features,
        ...(extractor.work && { work: extractor.work }),
        ...(extractor.scores && { scores: extractor.scores() }),
        ...(extractor.isRefused?.() && { refusals: refusals + 1 }),
      },
    });

  /** The assignment is repeated every second, so a trainer that waits for it does not appear to hang. */
  const nextAssignment = async (): Promise<void> => {
    await board.waitFor('idle', link.interruptible(link.nextChunks()));
    board.tick(0);
  };

  /** Leaves the unfinished chunks to other trainers for a while. */
  const handBack = async (): Promise<void> => {
    await link.interruptible(storing);
    report(null);
    refusals += 1;
    for (let second = 0; second < Math.min(pauseSecondsMax, 2 ** refusals); second++) await nextAssignment();
    started = new Set(finished);
    extractor.resume?.();
    report(null);
  };

  const store = async (chunk: number): Promise<void> => {
    const [features, reported] = [featureWork(), board.get('prepared')];
    await extractor.flush();
    if (!extractor.isRefused?.()) {
      finished.push(chunk);
      refusals = 0;
    }
    board.set({ reported });
    report(features);
  };

  board.enter('features');
  board.set({ chunkRows, reported: board.get('prepared') });
  report(featureWork());
  for (;;) {
    if (extractor.isRefused?.()) await handBack();
    const assigned = link.chunks();
    const [chunk, ...upcoming] =
      assigned?.revision === revision ? assigned.chunks.filter((one) => !started.has(one)) : [];
    if (!assigned || chunk === undefined) {
      await nextAssignment();
      // A lost trainer may have stored a chunk without reporting it, and one that has returned may get its own chunk again.
      if (link.chunks()?.chunks.some((one) => finished.includes(one))) report(null);
      continue;
    }
    started.add(chunk);
    board.set({ total: board.get('done') + Math.round(chunkRows * (1 + upcoming.length + assigned.laterChunks)) });
    await extractor.extract(chunk, upcoming, () => report(null));
    storing = Promise.all([storing, store(chunk)]).then(
      () => undefined,
      (thrown: unknown) => link.fail(toThawError(thrown)),
    );
  }
}
