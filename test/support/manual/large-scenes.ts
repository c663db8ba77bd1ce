// The manual's commands that need published models or MLflow, which total several hundred megabytes.

import { symlink } from 'node:fs/promises';
import path from 'node:path';
import { defaultComparisons } from '@thaw/cli/model-trial/candidates.ts';
import { exampleDigits } from '@thaw/datasets/examples/digits.ts';
import { exampleModelSource } from '@thaw/fetching/packages/shipped.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { pythonWith } from '../python.ts';
import { photoJobs } from './folders.ts';
import type { Scene } from './play.ts';
import type { Terminal } from './terminal.ts';

/** Downloads models and examples in advance, because the terminal has no internet access. */
export async function fetchFor({ folder, cache }: Terminal, networks: readonly string[]): Promise<void> {
  await exampleDigits(cache);
  for (const source of networks) await openModelSource(source, { baseDirectory: folder, cacheDirectory: cache });
}

async function checkout(terminal: Terminal): Promise<void> {
  await fetchFor(terminal, [exampleModelSource]);
  for (const name of ['thaw', 'examples']) {
    await symlink(path.join(repositoryRoot, name), path.join(terminal.folder, name));
  }
}

async function candidates(terminal: Terminal): Promise<void> {
  await fetchFor(terminal, defaultComparisons.images.sources);
  await photoJobs(terminal);
}

async function mlflow(terminal: Terminal): Promise<void> {
  await photoJobs(terminal);
  const python = await pythonWith(['mlflow==2.22.2']);
  if (typeof python === 'string') throw new Error(python);
  const packages = `PYTHONPATH=${python.env.PYTHONPATH}`;
  await terminal.type(`${packages} python3 -m mlflow server --port 5000 --workers 1 --backend-store-uri file:runs`);
  await terminal.run('curl --retry 60 --retry-delay 1 --retry-all-errors http://mlflow.example.com:5000/health');
}

const experiment = 'curl "http://mlflow.example.com:5000/api/2.0/mlflow/experiments/get-by-name?experiment_name=pets"';

export const largeScenes: readonly Scene[] = [
  {
    name: 'the first example',
    write: checkout,
    steps: [
      {
        command: './thaw run examples/digits.yaml',
        says: /accuracy 9\d/,
        shownBy: ['./thaw predict out/digits examples/pictures/seven.png', /seven\.png\s+7 /],
      },
    ],
  },
  {
    name: 'the default comparison models',
    write: candidates,
    steps: [{ command: 'thaw model compare photos.yaml', says: /dinov2-small +\d/ }],
  },
  {
    name: 'a tracking server',
    write: mlflow,
    needsOwnNetwork: true,
    steps: [
      {
        command: 'MLFLOW_TRACKING_URI=http://mlflow.example.com:5000 MLFLOW_EXPERIMENT_NAME=pets thaw run photos.yaml',
        shownBy: [`${experiment} && cat runs/*/*/meta.yaml`, /"name": "pets".*^status: 3$/ms],
      },
    ],
  },
];
