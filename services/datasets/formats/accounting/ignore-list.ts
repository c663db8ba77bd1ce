// Matches names against `data.ignore`, and remembers the patterns that matched, so that a typo can be reported.

import type { Glob } from '@thaw/common/text/glob.ts';
import { globPattern } from '@thaw/common/text/glob.ts';

export class IgnoreList {
  readonly #patterns: readonly { readonly text: string; readonly glob: Glob; readonly literal: string }[];
  readonly #matched = new Set<string>();

  constructor(patterns: readonly string[]) {
    this.#patterns = patterns.map((text) => {
      const pattern = text.replace(/^\.\/|\/$/g, '');
      // A glob is only tried on names that contain its longest literal part, because there may be millions.
      const literal = pattern.split(/[*?]/).reduce((longest, part) => (part.length > longest.length ? part : longest));
      return { text, glob: globPattern(pattern), literal };
    });
  }

  get isEmpty(): boolean {
    return this.#patterns.length === 0;
  }

  get patterns(): string[] {
    return this.#patterns.map(({ text }) => text);
  }

  /** The patterns that have matched nothing. */
  get unmatched(): string[] {
    return this.patterns.filter((text) => !this.#matched.has(text));
  }

  /** Whether a column, field or annotation type is ignored. */
  hasName(name: string): boolean {
    return this.#find(name, (glob) => glob.test(name.replace(/^\.\/|\/$/g, ''))) !== undefined;
  }

  /** Returns the pattern that matches a relative path or one of its parent folders. */
  patternOf(file: string): string | undefined {
    return this.#find(file, (glob) =>
      file.split('/').some((_, depth, parts) => glob.test(parts.slice(0, depth + 1).join('/'))),
    );
  }

  #find(name: string, matches: (glob: Glob) => boolean): string | undefined {
    const found = this.#patterns.filter(({ glob, literal }) => name.includes(literal) && matches(glob));
    for (const { text } of found) this.#matched.add(text);
    return found[0]?.text;
  }
}
