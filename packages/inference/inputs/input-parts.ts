// Divides a command's input among independent processes. A sample's part depends only on its own name, so processes that
// list a changing bucket at different times neither repeat nor skip a sample.

import { createHash } from 'node:crypto';
import path from 'node:path';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import { InvalidArgumentError, Option } from 'commander';
import type { NamedFile } from './named-file.ts';

export interface InputPart {
  /** From 0 to `count` - 1. */
  readonly index: number;
  readonly count: number;
}

export function partOption(): Option {
  const description = 'process only part I of N, counted from 0, and add -0000I-of-0000N to the output names';
  return new Option('--part <I/N>', description).argParser((text): InputPart => {
    const [, index, count] = (/^(\d{1,5})\/(\d{1,5})$/.exec(text) ?? []).map(Number);
    if (index !== undefined && count !== undefined && index < count) return { index, count };
    throw new InvalidArgumentError(`found "${text}"; expected I/N with I from 0 to N-1, such as 0/4`);
  });
}

export function samplesInPart(samples: readonly NamedFile[], part: InputPart | undefined): readonly NamedFile[] {
  if (!part) return samples;
  return samples.filter(({ name, file, piece }) => {
    // The time ranges of an object stay together, so that only one process downloads it.
    const key = isMountedPath(file) && !piece ? file : name;
    return createHash('sha256').update(key).digest().readUInt32BE() % part.count === part.index;
  });
}

/** Gives each part its own output: labels.csv becomes labels-00001-of-00004.csv. */
export function nameOfPart(name: string, part: InputPart | undefined): string {
  if (!part || name.startsWith('/dev/') || name.endsWith('/')) return name;
  const extension = path.extname(name);
  const [index, count] = [part.index, part.count].map((number) => String(number).padStart(5, '0'));
  return `${name.slice(0, name.length - extension.length)}-${index}-of-${count}${extension}`;
}
