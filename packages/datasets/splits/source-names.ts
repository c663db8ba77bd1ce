// Recognizes columns, folders and file names that name a person or a recording.

import { splitNamed } from '../formats/shared/split-names.ts';
import type { ListedSample, SampleList } from '../sample-list.ts';

const people =
  'actor|animal|athlete|child|donor|driver|individual|participant|patient|performer|person|player|' +
  'signer|speaker|student|subj|subject|surgeon|talker|user|volunteer|worker|writer';
const recordings = 'recording|session';
const columnName = new RegExp(
  `^(${people}|${recordings})|^(camera|episode|scene|sequence|shot|source|trial|video)$`,
  'i',
);
const identifierName = /[_ .-](id|no|nr|number)$|[a-z]I[dD]$|[_ .-]I[dD]$/;

const sourceName = new RegExp(`^(${people}|${recordings})[_ .-]?(id|no|nr|number|name)?$`, 'i');

/** What a column's name shows: a person or recording, an ID of something else, or only a hint, such as `patient_age`. */
export function sourceEvidence(column: string): 'source' | 'identifier' | 'hint' | null {
  if (sourceName.test(column)) return 'source';
  if (identifierName.test(column)) return 'identifier';
  return columnName.test(column) ? 'hint' : null;
}

/** Returns the source in a sample's path, given as its parts without those that name its class or split. */
type Scheme = (parts: readonly string[], isInClassFolder: boolean) => string | undefined;

/** The innermost match counts, because the folders above a dataset can match too. */
function numbered(pattern: RegExp): Scheme {
  return (parts) => {
    for (let i = parts.length - 1; i >= 0; i--) {
      const [, word, number] = pattern.exec(parts[i] as string) ?? [];
      if (word) return `${word.toLowerCase()}${Number(number)}`;
    }
    return undefined;
  };
}

const subfolder: Scheme = (parts, isInClassFolder) => (isInClassFolder && parts.length > 1 ? parts[0] : undefined);

/** A person can have several recordings, so people come first. */
const schemes: readonly Scheme[] = [
  // signer3 or Subject_04
  numbered(new RegExp(`(?<![a-z])(${people}|sub)[-_ ]?(\\d+)`, 'i')),
  // P01, or F06-02
  numbered(/^([fmps])(\d{1,3})(?=$|[-_])/i),
  // CLASS/anna/
  subfolder,
  numbered(new RegExp(`(?<![a-z])(${recordings})[-_ ]?(\\d+)`, 'i')),
];

/** One for each split. */
const sourcesMin = 3;

/** Minimum share of the samples whose paths must follow a scheme. */
const namedMin = 0.5;

/** Returns a function that gives the person or recording in a sample's path; null if the paths name none. */
export function namedSources(samples: SampleList): ((sample: ListedSample) => string | undefined) | null {
  const found = schemes.map((scheme) => ({ scheme, sources: new Map<string, Source>() }));
  for (const sample of samples) {
    const path = pathOf(samples, sample);
    for (const { scheme, sources } of found) {
      const name = scheme(...path);
      if (name === undefined) continue;
      const source = sources.get(name) ?? { label: sample.label, isMixed: false, count: 0 };
      source.isMixed ||= source.label !== sample.label;
      source.count += 1;
      sources.set(name, source);
    }
  }
  for (const { scheme, sources } of found) {
    // A subfolder that occurs in only one class may be a subclass.
    const likely = new Map([...sources].filter(([, { isMixed }]) => isMixed || scheme !== subfolder));
    if (!areSources([...likely.values()], samples.length)) continue;
    return (sample) => {
      const name = scheme(...pathOf(samples, sample));
      return name !== undefined && likely.has(name) ? name : undefined;
    };
  }
  return null;
}

/** Returns every name in a sample's path that can be a person or a recording. */
export function possibleSources(samples: SampleList, sample: ListedSample): (string | undefined)[] {
  const path = pathOf(samples, sample);
  return schemes.map((scheme) => scheme(...path));
}

interface Source {
  /** The label of its first sample. */
  readonly label: string;
  isMixed: boolean;
  count: number;
}

function areSources(sources: readonly Source[], samples: number): boolean {
  const named = sources.reduce((sum, { count }) => sum + count, 0);
  // In face or speaker identification, the people are the classes.
  const areClasses =
    !sources.some(({ isMixed }) => isMixed) && new Set(sources.map(({ label }) => label)).size === sources.length;
  return sources.length >= sourcesMin && named > sources.length && named >= namedMin * samples && !areClasses;
}

function pathOf(samples: SampleList, sample: ListedSample): Parameters<Scheme> {
  const parts = samples
    .nameOf(sample)
    .split('/')
    .filter((part) => part !== '' && !splitNamed(part));
  return [parts.filter((part) => part !== sample.label), parts[0] === sample.label];
}
