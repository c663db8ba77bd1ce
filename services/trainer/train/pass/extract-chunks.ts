// A trainer's loop in the extraction pass: it computes the chunks that the coordinator assigns, and reports each one once
// the shared store has it. Trainers that join or leave do not interrupt the loop. Only the next directive ends it.

import { sumOf } from '@thaw/common/data/sum.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { FeatureWork } from '@thaw/proto/gen/thaw/v1/FeatureWork.ts';
import type { HeadScore } from '@thaw/proto/gen/thaw/v1/HeadScore.ts';
import type { SharedRoom } from '../../cache/feature-store.ts';
import type { CommsLink } from '../../comms/comms-link.ts';

export interface ChunkExtractor {
  /** The rows that each chunk needed when the pass was opened; 0 if the store had them, or had no room for them. */
  readonly missingRows: readonly number[];
  /** The rows that must be assigned beyond the current chunk, so that loading never pauses. */
  readonly lookaheadRows: number;
  room(): SharedRoom;
  /** Computes a chunk, and starts to load the `upcoming` ones. */
  extract(chunk: number, upcoming: readonly number[]): Promise<void>;
  /** Resolves when the store has all chunks extracted so far. */
  flush(): Promise<void>;
  /** The results of all chunks so far, if they are the depths of a head search. */
  scores?(): HeadScore[];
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

/** Throws Superseded when the pass is over. */
export async function extractChunks({ link, revision, extractor, featureWork }: PassWork): Promise<never> {
  const { missingRows, lookaheadRows } = extractor;
  const { board } = link;
  const finished = [...missingRows.keys()].filter((chunk) => missingRows[chunk] === 0);
  const started = new Set(finished);
  const chunkRows = Math.max(1, sumOf(missingRows)) / Math.max(1, missingRows.length - finished.length);
  const capacity = activeChunks + Math.ceil(lookaheadRows / chunkRows);
  const report = (features: FeatureWork | null): void => {
    const progress = { revision, finished: [...finished], capacity, room: extractor.room(), features };
    link.send({ extracted: extractor.scores ? { ...progress, scores: extractor.scores() } : progress });
  };
  board.enter('features');
  board.set({ chunkRows, reported: board.get('prepared') });
  report(featureWork());
  for (;;) {
    const assigned = link.chunks();
    const [chunk, ...upcoming] =
      assigned?.revision === revision ? assigned.chunks.filter((one) => !started.has(one)) : [];
    if (!assigned || chunk === undefined) {
      await board.waitFor('idle', link.interruptible(link.nextChunks()));
      // The assignment is repeated every second, so a trainer that waits for the others does not appear to hang.
      board.tick(0);
      // A lost trainer may have stored a chunk without reporting it.
      if (link.chunks()?.chunks.some((one) => missingRows[one] === 0)) report(null);
      continue;
    }
    started.add(chunk);
    board.set({ total: board.get('done') + Math.round(chunkRows * (1 + upcoming.length + assigned.laterChunks)) });
    await extractor.extract(chunk, upcoming);
    const [features, reported] = [featureWork(), board.get('prepared')];
    extractor.flush().then(
      () => {
        finished.push(chunk);
        board.set({ reported });
        report(features);
      },
      (thrown: unknown) => link.fail(toThawError(thrown)),
    );
  }
}
