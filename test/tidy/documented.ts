// Checks the docs against the repository: environment variables, links and ADR numbers.

import path from 'node:path';
import type { TextFile } from './text-files.ts';

const variable = /\bTHAW_[A-Z_]+\b/g;

/** Lists the environment variables that production code reads. */
export function variablesInCode(files: readonly TextFile[]): string[] {
  const running = files.filter(({ name }) => /^(cli|packages|services|scripts|bench)\/|^thaw$/.test(name));
  const named = running
    .filter(({ name }) => !/\.test\.ts$|\/testing\//.test(name))
    .flatMap(({ text }) => [...text.matchAll(variable)].map(([name]) => name));
  return [...new Set(named)];
}

/** The variables of Thaw that a page names. */
export function variablesInDocs(page: string): string[] {
  return [...new Set(page.match(variable))].filter((name) => !name.endsWith('_'));
}

const fenced = /^```.*?^```/gms;

/** Returns links to missing files or headings. */
export function brokenLinks(files: readonly TextFile[]): string[] {
  const names = new Set(files.map(({ name }) => name));
  const pages = new Map(files.filter(({ name }) => name.endsWith('.md')).map(({ name, text }) => [name, text]));
  return [...pages].flatMap(([page, text]) =>
    [...text.replace(fenced, '').matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, link = '']) => {
      if (/^https?:|\.(svg|png|jpg)$/.test(link)) return [];
      const [file = '', heading] = link.split('#');
      const target = file === '' ? page : path.posix.join(path.posix.dirname(page), file);
      const isThere = names.has(target) || [...names].some((name) => name.startsWith(`${target.replace(/\/$/, '')}/`));
      const inPage = heading === undefined || headingsOf(pages.get(target) ?? '').includes(heading);
      return isThere && inPage ? [] : [`${page}: ${link} is a broken link`];
    }),
  );
}

/** Returns a page's heading anchors. */
function headingsOf(page: string): string[] {
  return [...page.replace(fenced, '').matchAll(/^#+ (.*)$/gm)].map(([, title = '']) =>
    title
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  );
}

/** Returns ADRs with a duplicate number, or a title that does not start with the file's number. */
export function misnumbered(records: readonly TextFile[]): string[] {
  const numberOf = ({ name }: TextFile): number => Number.parseInt(name.replace(/^.*\//, ''), 10);
  return records.flatMap((record, i) => {
    const number = numberOf(record);
    const twin = records.slice(0, i).find((earlier) => numberOf(earlier) === number);
    if (twin) return [`${record.name}: ${twin.name} has the same number`];
    return record.text.startsWith(`# ${number}. `)
      ? []
      : [`${record.name}: its title does not open with "${number}. "`];
  });
}
