// Compares user-facing text with golden files, so that rewording a message changes no test. `npm run golden` rewrites the
// files; review the diff before committing it.

import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** UPDATE_GOLDEN=text rewrites golden text. UPDATE_GOLDEN=1 also rewrites numerical references. */
export const updatesGoldenText = ['text', '1'].includes(process.env.UPDATE_GOLDEN ?? '');

/**
 * Opens `NAME.golden.txt` next to the test `NAME.test.ts`. The returned function compares a text, or a list of lines,
 * with the section of that title.
 */
export function goldenFile(testUrl: string): (title: string, text: string | readonly string[]) => void {
  const file = fileURLToPath(testUrl).replace(/(\.slow|\.extended)?\.test\.ts$/, '.golden.txt');
  const sections = updatesGoldenText ? new Map<string, string>() : readSections(file);
  return (title, text) => {
    const actual = `${[text].flat().join('\n')}\n`;
    if (updatesGoldenText && !sections.has(title)) {
      sections.set(title, actual);
      writeFileSync(file, [...sections].map(([name, body]) => `=== ${name}\n${body}`).join(''));
    }
    assert.ok(sections.has(title), `${file} has no section "${title}"; run \`npm run golden\``);
    assert.equal(actual, sections.get(title));
  };
}

function readSections(file: string): Map<string, string> {
  const sections = existsSync(file) ? readFileSync(file, 'utf8').split(/^=== /m).slice(1) : [];
  return new Map(sections.map((section) => section.split(/\n(.*)/s, 2) as [string, string]));
}
