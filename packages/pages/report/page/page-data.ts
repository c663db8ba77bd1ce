// The data that the report page is made from; it shows nothing else.

import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { Report } from '@thaw/results/report.ts';
import type { RunHistory } from '../../run-history.ts';
import type { Thumbnail } from './thumbnails.ts';

export interface PageData {
  readonly report: Report;
  readonly job: ResolvedJob;
  /** Where the pretrained model comes from, in one sentence. */
  readonly origin: string;
  /** When the job ended, in milliseconds since 1970. */
  readonly endedAt: number;
  readonly history: RunHistory;
  /** Thumbnails of the worst mistakes, in the order of report.test.worstMistakes. */
  readonly thumbnails: readonly Thumbnail[];
  /** A detector's correct predictions on the test set. */
  readonly examples?: readonly { readonly id: string; readonly thumbnail: Thumbnail | undefined }[];
  /** Thumbnails of report.labelReview.listed, in its order. */
  readonly suspectThumbnails?: readonly Thumbnail[];
  /** Thumbnails of the first pairs of report.nearDuplicates.listed, in its order. */
  readonly nearDuplicatePairs: readonly (readonly [Thumbnail, Thumbnail])[];
}
