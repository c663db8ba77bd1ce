// Converts the `--set` values in an embeddings file. Up to 0.3.0, `thaw embed` sampled the middle of a video, and up to
// 0.7.0, `defaults=3` or lower selected that sampling. No other version of the defaults affected embeddings. Pure.

import { valueAt } from '@thaw/job/problems.ts';
import { setField, withFields } from '@thaw/job/set-fields.ts';

interface StoredSettings {
  readonly set: readonly string[];
  readonly samples: string;
}

/**
 * Returns the values that may reproduce the file's model, the likelier ones first. The file does not record its release,
 * so only its digest can decide between them.
 */
export function embeddingSettings({ set: stored, samples }: StoredSettings): [string[], string[]?] {
  const set = stored.filter((text) => setField(text).path.join('.') !== 'spec.defaults');
  const job = withFields({}, stored.map(setField));
  const input = (field: string): unknown => valueAt(job, ['spec', 'model', 'input', field]);
  if (samples !== 'clip' || input('sampling') !== undefined) return [set];
  const earlier = [...set, `model.input.sampling=${input('segments') === undefined ? 'center' : 'dense'}`];
  return Number(valueAt(job, ['spec', 'defaults'])) <= 3 ? [earlier, set] : [set, earlier];
}
