// Checks that the commands, options and job file snippets in the docs are valid.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { before, describe, it } from 'node:test';
import { taskNames } from '@thaw/common/task-names.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { parse } from 'yaml';
import { clusterScene } from '../support/manual/cluster-scene.ts';
import { largeScenes } from '../support/manual/large-scenes.ts';
import { notRun } from '../support/manual/not-run.ts';
import { type Page, readPages, typedLines } from '../support/manual/pages.ts';
import { scenes } from '../support/manual/scenes.ts';
import { videoScene } from '../support/manual/video-scene.ts';
import { runThaw } from '../support/thaw-process.ts';

/** The words after each command, by its name with those above it, as the completion of bash has them. */
async function knownWords(): Promise<ReadonlyMap<string, readonly string[]>> {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-manual-'));
  try {
    const { stdout } = await runThaw(['completion', 'bash'], { cwd: folder });
    const lines = stdout.matchAll(/^\s*(?:'(.*?) ')?\*\) words='(.*?)'/gm);
    return new Map(Array.from(lines, ([, after = '', words = '']) => [after, words.split(' ')]));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/**
 * Everything in a page that starts with `thaw`, in a block or within a line, up to a comment, a pipe or the next
 * command.
 */
function commandsIn(page: Page): string[] {
  const { text } = page;
  const lines = typedLines(page).flatMap(({ command }) => command.split(/&&|\||;/));
  const inline = Array.from(text.replace(/^```.*?^```/gms, '').matchAll(/`([^`\n]+)`/g), ([, code = '']) => code);
  return [...lines, ...inline]
    .map((line) => line.replace(/^[\s$]*([A-Z_]+=\S+\s+)*/, ''))
    .flatMap((line) => /^(?:\.\/)?thaw\s+(\w.*)$/.exec(line)?.[1]?.trim() ?? []);
}

const sources = { model: 'hf:timm/resnet18.a1_in1k', data: 'photos' };

/** Adds the sources that a snippet omits. */
function completed(given: Readonly<Record<string, unknown>>): object {
  const parts = Object.entries(sources).map(([name, source]) => {
    const part = given[name];
    return [name, part instanceof Object ? { source, ...part } : (part ?? source)];
  });
  return { ...given, ...Object.fromEntries(parts) };
}

/** Returns the error if no task accepts the snippet, otherwise null. */
function refusal(block: string): string | null {
  const given = parse(block) as Readonly<Record<string, unknown>>;
  const tasks = given.task === undefined ? taskNames : [given.task];
  const reasons = tasks.map((task) => {
    try {
      parseJobFile(JSON.stringify({ ...completed(given), task }), 'job.yaml');
      return null;
    } catch (thrown) {
      return (thrown as Error).message;
    }
  });
  return reasons.includes(null) ? null : (reasons[0] ?? null);
}

describe('the manual', () => {
  let pages: Page[];
  before(async () => {
    pages = await readPages();
  });

  it('uses only existing commands and options', async () => {
    const known = await knownWords();
    const wrong = pages.flatMap((page) =>
      commandsIn(page).flatMap((command) => {
        const { name } = page;
        const words = command.split(/\s+/);
        let after = '';
        while (known.has(`${after} ${words[0]}`.trim())) after = `${after} ${words.shift()}`.trim();
        if (after === '') return known.get('')?.includes(words[0] ?? '') ? [] : [`${name}: thaw ${command}`];
        const options = words.flatMap((word) => /^--[a-z][\w-]*/.exec(word) ?? []);
        const unknown = options.filter((option) => option !== '--help' && !known.get(after)?.includes(option));
        return unknown.map((option) => `${name}: thaw ${command}: there is no ${option}`);
      }),
    );
    assert.ok(known.size > 20);
    assert.deepEqual(wrong, []);
  });

  it('contains only commands that a test runs or that are explicitly exempt from testing', () => {
    const lines = pages.flatMap(typedLines);
    const known = [
      ...[...scenes, ...largeScenes, clusterScene, videoScene].flatMap(({ steps }) =>
        steps.map(({ command }) => command),
      ),
      ...Object.values(notRun).flat(),
    ];
    const unknown = lines
      .filter(({ command }) => !known.includes(command))
      .map(({ page, command }) => `${page}: ${command}: add it to a scene or to not-run.ts in test/support/manual`);
    const gone = known.filter((one) => !lines.some(({ command }) => command === one));
    const twice = known.filter((one, i) => known.indexOf(one) < i);
    assert.deepEqual({ unknown, gone, twice }, { unknown: [], gone: [], twice: [] });
  });

  it('has valid job file snippets', () => {
    const blocks = pages.flatMap(({ name, text }) =>
      Array.from(text.matchAll(/^```yaml\n(.*?)^```/gms), ([, block = '']) => ({ name, block })),
    );
    const ofJobs = blocks.filter(({ block }) => /^(task|model|data|train|trainers|output|retention):/m.test(block));
    assert.ok(ofJobs.length > 10);
    assert.deepEqual(
      ofJobs.flatMap(({ name, block }) => {
        const why = refusal(block);
        return why === null ? [] : [`${name}: ${block}${why}`];
      }),
      [],
    );
  });
});
