// Generates the list of docs/examples.md from the header comments and the job files in examples/.

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { parse } from 'yaml';

export async function exampleIndex(root: string): Promise<string> {
  const folder = path.join(root, 'examples');
  const names = (await readdir(folder)).filter((name) => name.endsWith('.yaml')).sort();
  const rows = await Promise.all(
    names.map(async (name) => {
      const text = await readFile(path.join(folder, name), 'utf8');
      return { task: taskOf(name, text), line: `  - [${name}](../examples/${name}): ${summaryOf(name, text)}\n` };
    }),
  );
  const linesOf = (wanted: string) => rows.flatMap(({ task, line }) => (task === wanted ? [line] : [])).join('');
  const tasks = [...new Set(rows.map(({ task }) => task))].sort();
  return tasks.map((task) => `- \`${task}\`\n${linesOf(task)}`).join('');
}

/** The task is at the top of a short job file, in `spec` of a long one, and deeper in a sweep. */
function taskOf(name: string, text: string): string {
  const [line] = /^ *task: .*/m.exec(text) ?? [];
  if (line === undefined) throw new Error(`examples/${name} has no task`);
  return (parse(line) as { task: string }).task;
}

/** The first sentence of the header comment. */
function summaryOf(name: string, text: string): string {
  const [header = ''] = /^(?:# .*\n)+/.exec(text) ?? [];
  const [sentence] = /^.*?\.(?= [A-Z`]| $)/.exec(header.replace(/^# /gm, '').replaceAll('\n', ' ')) ?? [];
  if (sentence === undefined) throw new Error(`examples/${name} must open with a comment that describes it`);
  return sentence;
}
