// Only the migration knows earlier releases. Anywhere else, such knowledge means that their behavior is still executable.

import type { Source } from './parse-sources.ts';

const releaseName =
  /(?<![\w.@^~=-])0\.(1\d|[1-9])\.0(?![\w.]\w)|\b(earlier|older) (releases?|versions? of Thaw|Thaw)\b/i;

export function releaseNames(sources: readonly Source[]): string[] {
  return sources
    .filter(
      ({ name }) =>
        /^(cli|packages|services)\/(?!results\/migration\/)/.test(name) && !/\.test\.ts$|\/testing\//.test(name),
    )
    .flatMap(({ name, text }) =>
      text.split('\n').flatMap((line, index) => {
        const [found] = releaseName.exec(line) ?? [];
        return found ? [`${name}:${index + 1}: "${found}" belongs in packages/results/migration`] : [];
      }),
    );
}
