// Counts unreadable samples and lists the first ones. Above the job's limit, the job fails and names them. A sample
// that is readable again stays in the report, but no longer counts toward the limit.

import { allowedText, badSamplesAllowed, showsWithinFraction } from '@thaw/common/data/bad-sample-limit.ts';
import { type SetName, setNames } from '@thaw/common/data/manifest.ts';
import type { BadSamples__Output } from '@thaw/proto/gen/thaw/v1/BadSamples.ts';
import { fail } from '../membership/failing.ts';
import { record } from '../state/event-log.ts';
import type { CoreEvent, Decision } from '../state/events.ts';
import { isDone, isTerminal, type JobState, type SeenBadSamples } from '../state/state.ts';

export const badSamplesListedMax = 200;
/** Maximum total length of the listed ids and reasons. Ids are paths of up to 4096 characters. */
const listedCharactersMax = 48 * 1024;
/** Maximum total length of the ids and reasons in one event, because many events can queue up in the stored state. */
const eventCharactersMax = 12 * 1024;
const badSamplesInMessage = 20;
const reasonCharactersMax = 200;

/** Counts the samples that a trainer has reported, and separately those of the test set's part that the pass reads. */
export function onBadSamples(state: JobState, now: number, samples: BadSamples__Output['samples']): Decision {
  const added = samples.filter(({ split }) => split === 'test').length;
  const isInPart = added > 0 && state.plan.checkedTestSamples && state.directive?.work.kind === 'pass';
  const badCheckedTestSamples = (state.badCheckedTestSamples ?? 0) + added;
  return countBadSamples(isInPart ? { ...state, badCheckedTestSamples } : state, now, samples);
}

/** Whether the part of the test set that the pass has read leaves open if the whole set is within the limit. */
export function isTestSetInDoubt({ plan, badSamples, badCheckedTestSamples = 0, readsAllTests }: JobState): boolean {
  const { checkedTestSamples, samples } = plan;
  if (!checkedTestSamples || readsAllTests) return false;
  const unreadable = unreadableIn(badSamples, 'test');
  // Some may have recovered. The others were found in the listing, and leave less room for more.
  const inPart = Math.min(badCheckedTestSamples, unreadable);
  const room = badSamplesAllowed(plan, samples.test) + 1 - (unreadable - inPart);
  return !showsWithinFraction(Math.min(1, room / samples.test), checkedTestSamples, inPart);
}

/** Counts unreadable samples, which the caller passes once each. */
export function countBadSamples(state: JobState, now: number, samples: BadSamples__Output['samples']): Decision {
  const known = asListed(samples);
  if (known.length === 0 || isTerminal(state)) return { state, effects: [] };
  const named = firstOf(known, eventCharactersMax);
  const more = known.length - named.length;
  const counted = record({ ...state, badSamples: badSamplesOf(known, state.badSamples) }, now, {
    kind: 'badSamples',
    samples: named,
    ...(more > 0 && { more }),
  });
  return enforceLimit(counted, now);
}

/** Only a new directive changes the skipped samples, so regroup.ts replaces one that trains without recovered ones. */
export function recountBadSamples(
  state: JobState,
  now: number,
  { samples, haveRecovered }: Extract<CoreEvent, { readonly kind: 'badSamplesChanged' }>,
): Decision {
  if (isDone(state)) return { state, effects: [] };
  const { directive } = state;
  const outdated = haveRecovered &&
    directive?.work.kind === 'train' && { directive: { ...directive, skipsReadableSamples: true as const } };
  return enforceLimit({ ...state, ...outdated, badSamples: badSamplesOf(samples) }, now);
}

function enforceLimit(state: JobState, now: number): Decision {
  const { plan, badSamples } = state;
  const over = setNames.find((set) => unreadableIn(badSamples, set) > badSamplesAllowed(plan, plan.samples[set] ?? 0));
  return over
    ? fail(state, now, { code: 'TooManyBadSamples', message: overLimit(state, over) })
    : { state, effects: [] };
}

function unreadableIn({ counts, recovered }: JobState['badSamples'], split: SetName): number {
  return (counts[split] ?? 0) - (recovered?.[split] ?? 0);
}

const none: JobState['badSamples'] = { counts: { train: 0, validation: 0, test: 0 }, listed: [] };

/** The number of unreadable samples per split, and the first few of them. */
export function badSamplesOf(samples: Readonly<SeenBadSamples>, before = none): JobState['badSamples'] {
  const added = asListed(samples);
  const [counts, recovered] = [{ ...before.counts }, { ...before.recovered }];
  for (const { split, recoveredAtStep } of added) {
    counts[split] = (counts[split] ?? 0) + 1;
    if (recoveredAtStep !== undefined) recovered[split] = (recovered[split] ?? 0) + 1;
  }
  return {
    counts,
    ...(Object.keys(recovered).length > 0 && { recovered }),
    listed: firstOf([...before.listed, ...added], listedCharactersMax),
  };
}

/**
 * The step from which no trainer uses a sample that is found to be unavailable now. The trainer that found it skips it
 * at once, and the others learn of it with their next directive.
 */
export function firstSkippedStep({ directive, cursor }: JobState): number {
  return 1 + (directive?.work.kind === 'train' ? directive.work.train.lastStep : cursor.step);
}

type Listed = JobState['badSamples']['listed'];

function asListed(samples: Readonly<SeenBadSamples>): Listed {
  return samples.flatMap(({ split, id, reason, ...unavailable }) =>
    isSplit(split) ? [{ split, id, reason: reason.slice(0, reasonCharactersMax), ...unavailable }] : [],
  );
}

function firstOf(samples: Listed, charactersMax: number): Listed {
  let characters = 0;
  const end = samples.findIndex(({ id, reason }) => {
    characters += id.length + reason.length;
    return characters > charactersMax;
  });
  return samples.slice(0, Math.min(badSamplesListedMax, end < 0 ? samples.length : end));
}

function overLimit({ plan, badSamples }: JobState, split: SetName): string {
  const splitSamples = badSamples.listed.filter(
    (sample) => sample.split === split && sample.recoveredAtStep === undefined,
  );
  const lines = splitSamples.slice(0, badSamplesInMessage).map(({ id, reason }) => `  ${id}: ${reason}`);
  const count = unreadableIn(badSamples, split);
  const more = count > lines.length ? [`  and ${count - lines.length} more`] : [];
  return [
    `${count} of ${plan.samples[split]} ${split} samples are unreadable; data.maxBadSamples allows ${allowedText(plan, plan.samples[split] ?? 0)}:`,
    ...lines,
    ...more,
  ].join('\n');
}

function isSplit(text: string): text is SetName {
  return (setNames as readonly string[]).includes(text);
}
