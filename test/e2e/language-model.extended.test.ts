// Language modeling through the CLI, from a folder of texts to generation. texts.extended.test.ts covers the other
// text tasks.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { copyTrained } from '../support/fixtures/trained-models.ts';
import { runThaw } from '../support/thaw-process.ts';
import { trainedAgain } from '../support/trained-twice.ts';

const folder = await temporaryFolder({ after });

it('a language model learns next-token prediction, with identical weights for 1 and 3 trainers', async () => {
  await copyTrained('languageModeling', folder, { job: 'job.yaml', out: 'written' });
  const [one, three] = await trainedAgain(folder, 'job.yaml', 'written');
  const { perplexity } = one.test as unknown as Readonly<Record<string, number>>;
  // A uniform distribution over the 257 tokens has a perplexity of 257.
  assert.ok((perplexity as number) < 60, `perplexity ${perplexity}`);
  // Both runs improve on the baseline, and generate the same completions for held-out prompts.
  assert.ok((one.baseline?.perplexity as number) > 4 * (perplexity as number), `before ${one.baseline?.perplexity}`);
  assert.deepEqual([three.baseline, three.completions], [one.baseline, one.completions]);
  assert.equal(one.completions?.length, 3);
  for (const { prompt, before, after } of one.completions ?? []) {
    assert.match(prompt, /^This is/);
    assert.notEqual(before, after);
  }
  const page = await readFile(path.join(folder, 'written', 'report.html'), 'utf8');
  assert.match(page, /<section id="completions".*before training/s);
  const evaluated = await runThaw(['evaluate', 'written', 'held', '--json'], { cwd: folder });
  assert.equal(evaluated.status, 0, evaluated.said);
  const { perplexity: found, count } = JSON.parse(evaluated.stdout) as Readonly<Record<string, number>>;
  assert.equal(count, one.test.count);
  assert.ok(Math.abs((found as number) / (perplexity as number) - 1) < 1e-6, `${found}, in the report ${perplexity}`);
  const args = ['generate', 'written', 'This is text 4', '--temperature', '0', '--tokens', '8', '--json'];
  const generated = await runThaw(args, { cwd: folder });
  assert.equal(generated.status, 0, generated.said);
  assert.equal(typeof JSON.parse(generated.stdout).text, 'string');
});
