// Runs every command that writes from inside a dataset folder, and reads the dataset again after each.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { Command } from 'commander';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { reportName } from '../doctor/self-test/self-test.ts';
import { writeOverlay } from '../images/registry-overlay.ts';
import { allCommands } from '../program/all-commands.ts';
import { capturedWorld } from '../testing/captured-world.ts';

const folder = await temporaryFolder({ after });
const [cwd, cacheDirectory] = [path.join(folder, 'images'), path.join(folder, 'cache')];
await writeTinyJob(folder, { images: { perClass: 10 } });
const jobText = aTinyJob({
  spec: {
    model: { source: 'file:../model' },
    data: { source: 'file:.', shards: 1 },
    train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] } },
    output: { uri: undefined, formats: ['tfjs'] },
  },
});
await writeFile(path.join(cwd, 'job.yaml'), jobText);

async function dataset() {
  const { manifest, plan } = await prepareJob({ jobText, fileName: 'job.yaml', baseDir: cwd, cacheDirectory });
  const warnings = plan.warnings?.filter((warning) => !warning.startsWith("not used: Thaw's own predictions")) ?? [];
  return { digest: manifest.digest, classes: manifest.classes, warnings };
}
const original = await dataset();

/** Returns stdout. Training needs a process of its own, which a detached run starts again. */
async function thaw(line: string): Promise<string> {
  if (/^(run|status) /.test(line)) {
    const program = fileURLToPath(new URL('../../thaw', import.meta.url));
    const { status, stdout, stderr } = spawnSync(program, line.split(' '), { cwd, encoding: 'utf8' });
    assert.equal(status, 0, stderr);
    return stdout;
  }
  const world = capturedWorld({ cwd, cacheDirectory });
  await allCommands(world).parseAsync(line.split(' '), { from: 'user' });
  assert.ok(!world.status(), world.stderrText());
  return world.stdoutText();
}

/** Each command with a file that it writes. A command without a default destination gets a plain name. */
const writers = [
  ['init .', 'images.yaml'],
  ['run job.yaml --trainers 1 --detach', 'out/tiny.log'],
  ['status out/tiny --watch', 'out/tiny/report.json'],
  ['run job.yaml --trainers 1 --folds 3 --json > events.jsonl', 'out/tiny-folds/sweep.json'],
  ['model export out/tiny --format safetensors', 'out/tiny/model/model.safetensors'],
  ['runs compare out/tiny', 'runs.html'],
  ['debug bundle out/tiny', 'tiny-debug.zip'],
  ['certs certs', 'certs/ca.pem'],
  ['data check job.yaml --list findings.csv --preview pages/preview.html', 'pages/preview.html'],
  ['predict out/tiny . --csv predictions.csv --json > predictions.jsonl', 'predictions.csv'],
  ['predict out/tiny . --csv parts/a.csv --part 0/2', 'parts/a-00000-of-00002.csv'],
  ['evaluate out/tiny . --json > evaluation.json', 'evaluation.json'],
  ['embed out/tiny . --out vectors/all.npy', 'vectors/all.ids.jsonl'],
  ['embed out/tiny . --out all.parquet', 'all.parquet'],
  ['nearest all.parquet circle/000.png --page nearest.html --json > nearest.jsonl', 'nearest.html'],
  ['label out/tiny . --to todo', 'todo'],
  ['label out/tiny . --as csv --to labels.csv', 'labels.csv'],
] as const;

for (const [line, written] of writers) {
  it(`thaw ${line} leaves the dataset around it unchanged`, async () => {
    const [command = '', redirected] = line.split(' > ');
    const stdout = await thaw(command);
    if (redirected) await writeFile(path.join(cwd, redirected), stdout);
    assert.ok(existsSync(path.join(cwd, written)));
    assert.deepEqual(await dataset(), original);
  });
}

it('text that a shell redirects into the dataset leaves it unchanged, also from several commands', async () => {
  const program = fileURLToPath(new URL('../../thaw', import.meta.url));
  const script = `
    for class in circle square; do "$0" predict out/tiny $class; done > labels.txt
    "$0" evaluate out/tiny . > circle/scores.csv
    "$0" plan job.yaml --json > plan.json`;
  const { status, stderr } = spawnSync('sh', ['-ec', script, program], { cwd, encoding: 'utf8' });
  assert.equal(status, 0, stderr);
  assert.deepEqual(await dataset(), original);
});

it('the files of the commands that need a registry or a GPU leave the dataset unchanged', async () => {
  const image = { repository: 'registry/thaw', digest: 'sha256:0' };
  await writeOverlay(path.join(cwd, 'overlay'), folder, { thaw: image, 'thaw-trainer': image });
  await writeFile(path.join(cwd, reportName), '{}');
  assert.deepEqual(await dataset(), original);
});

it('every command is known to write, or not to', () => {
  // `results` downloads an output folder, like that of `run`.
  const covered = [...writers.map(([line]) => line.split(' ')[0]), 'k8s', 'doctor', 'results'];
  const readOnly =
    'validate plan lr-find logs scale join suspend resume cancel generate serve upload cache schema completion workspace';
  const names = allCommands(capturedWorld({ cwd, cacheDirectory })).commands.map((one: Command) => one.name());
  assert.deepEqual(names.filter((name) => !covered.includes(name)).sort(), readOnly.split(' ').sort());
});
