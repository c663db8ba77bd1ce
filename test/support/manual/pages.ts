// Reads the pages of the manual and extracts the commands from their code blocks.

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';

export interface Page {
  readonly name: string;
  readonly text: string;
}

export interface TypedLine {
  readonly page: string;
  /** The original line, including its comment. */
  readonly text: string;
  /** The command on one line, without its comment. */
  readonly command: string;
}

export async function readPages(): Promise<Page[]> {
  const docs = (await readdir(path.join(repositoryRoot, 'docs'))).filter((name) => name.endsWith('.md'));
  const names = ['README.md', 'CONTRIBUTING.md', ...docs.map((name) => `docs/${name}`)];
  return Promise.all(
    names.map(async (name) => ({ name, text: await readFile(path.join(repositoryRoot, name), 'utf8') })),
  );
}

/** Returns every line of shell blocks, and the lines that start with `$ ` in blocks that also show output. */
export function typedLines({ name, text }: Page): TypedLine[] {
  return [...text.matchAll(/^ *```(\w*)\n(.*?)^ *```/gms)].flatMap(([, language = '', block = '']) => {
    const isShell = ['sh', 'bash', 'shell'].includes(language);
    return block
      .split(/(?<!\\)\n/)
      .map((line) => line.trim())
      .filter((line) => line.startsWith('$ ') || (isShell && line !== '' && !line.startsWith('#')))
      .map((line) => line.replace(/^\$ /, ''))
      .map((line) => ({ page: name, text: line, command: line.replace(/\s*\\\n\s*/g, ' ').replace(/\s+#\s.*$/, '') }));
  });
}
