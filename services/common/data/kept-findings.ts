// Keeps digests that took long to find, by the facts that decide them, so that the next process need not compute them.
// A finding is valid for the program that made it alone. Whatever goes wrong here costs time only.

import { createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { programIdentity } from '../system/program-file.ts';
import { canonicalJson } from './digest.ts';

/** The folder under the cache directory. */
export const findingsFolder = 'proofs';
/** A line has the digest of the facts, and then what was found. One that was cut off does not match. */
const line = /^([0-9a-f]{64}) ((?:sha256:)?[0-9a-f]{64})$/;

export interface FindingsOptions {
  readonly cacheDirectory: string;
  /** Name of the file. Another format gets another name. */
  readonly name: string;
  /** What decides every finding beside the program and its own facts. */
  readonly scope?: object;
  /** False for a command that writes nothing. */
  readonly keeps?: boolean | undefined;
}

export class KeptFindings {
  readonly #file: string;
  readonly #scope: object;
  readonly #keeps: boolean;
  #known: Map<string, string> | undefined;

  constructor({ cacheDirectory, name, scope = {}, keeps = true }: FindingsOptions) {
    this.#file = path.join(cacheDirectory, findingsFolder, name);
    this.#scope = scope;
    this.#keeps = keeps;
  }

  /** The key of a finding. `facts`: all else that decides it. */
  keyOf(facts: object): string {
    return createHash('sha256')
      .update(canonicalJson([programIdentity(), this.#scope, facts]))
      .digest('hex');
  }

  find(key: string): string | undefined {
    this.#known ??= readFindings(this.#file);
    return this.#known.get(key);
  }

  keep(key: string, found: string): void {
    this.#known?.set(key, found);
    if (!this.#keeps) return;
    try {
      mkdirSync(path.dirname(this.#file), { recursive: true });
      appendFileSync(this.#file, `${key} ${found}\n`);
    } catch {
      // On a full disk, or one that is only read, the next process finds it out again.
    }
  }

  /** The digest that was found for these facts before, or else the one that `compute` finds now. */
  once<Found extends string>(facts: object, compute: () => Found): Found {
    const key = this.keyOf(facts);
    const known = this.find(key);
    if (known !== undefined) return known as Found;
    const found = compute();
    this.keep(key, found);
    return found;
  }
}

function readFindings(file: string): Map<string, string> {
  try {
    const lines = readFileSync(file, 'latin1').split('\n');
    return new Map(
      lines.map((one) => line.exec(one)).flatMap((found) => (found ? [found.slice(1) as [string, string]] : [])),
    );
  } catch {
    return new Map(); // nothing was kept yet
  }
}
