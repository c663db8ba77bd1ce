// Checks that doc comments make sense on their own, as an editor's tooltip shows them.

import type { Source } from './parse-sources.ts';

const docComment = /\/\*\*[ \t]*(?:\n\s*\*\s*)?([\s\S]*?)\*\//g;
/** A comment that starts with one of these words is a fragment: "Of one shard", "By incarnation", "As in training". */
const firstWord = /^(Of|By|As|Who|Whose|Whom|Behind|Beside|Among|Also|Else|Likewise|Its|Their|They|That of|Those of)\b/;

export function fragmentComments(sources: readonly Source[]): string[] {
  return sources.flatMap(({ name, tree: { text } }) =>
    !name.startsWith('services/') || /\/gen\/|\.test\.ts$/.test(name)
      ? []
      : [...text.matchAll(docComment)].flatMap(({ 1: comment = '', index }) => {
          const [found] = firstWord.exec(comment) ?? [];
          const line = text.slice(0, index).split('\n').length;
          return found ? [`${name}:${line}: a comment begins with "${found}"`] : [];
        }),
  );
}
