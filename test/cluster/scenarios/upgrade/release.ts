// An earlier commit of this repository as its users had it: its own command line, images and manifests. Its trained
// models stay in its checkout.

import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import { repositoryRoot } from '../../../../packages/setup/locations.mjs';
import { writeTinyJob } from '../../../support/fixtures/tiny-job.ts';
import { checkOutRelease } from '../../../support/release-checkout.ts';
import { clusterEnvironment } from '../../kubectl.ts';

export interface Release {
  /** Contains the tiny model, its images and `job.yaml`. */
  readonly folder: string;
  /** Runs the release's command line in `folder`. */
  thaw(...args: readonly string[]): Promise<string>;
  /** Loads its images under the tag of the commit, and installs its operator. */
  install(): Promise<void>;
  /** Returns the weights digest of an undisturbed local run of the job with this release. */
  digestOf(spec: unknown): Promise<string>;
}

const run = promisify(execFile);

/** `env` has further variables for the release's commands. */
export async function releaseOf(commit: string, env: NodeJS.ProcessEnv = {}): Promise<Release> {
  const checkout = await checkOutRelease(commit);
  const folder = path.join(checkout, 'out', 'upgrade');
  await writeTinyJob(folder);
  const thaw: Release['thaw'] = async (...args) =>
    (await run(path.join(checkout, 'thaw'), args, { cwd: folder, env: { ...clusterEnvironment, ...env } })).stdout;
  return {
    folder,
    thaw,
    async install() {
      await run(path.join(repositoryRoot, 'test', 'cluster', 'load'), [checkout, commit]);
      const overlays = path.join(checkout, 'deploy', 'k8s', 'overlays');
      const text = await readFile(path.join(overlays, 'dev', 'kustomization.yaml'), 'utf8');
      await mkdir(path.join(overlays, commit), { recursive: true });
      await writeFile(path.join(overlays, commit, 'kustomization.yaml'), text.replace(/\bdev\b/g, commit));
      await thaw('k8s', 'install', '--overlay', path.join(overlays, commit));
    },
    async digestOf(spec) {
      const text = stringify({
        apiVersion: 'thaw.dev/v1alpha1',
        kind: 'FineTuneJob',
        metadata: { name: 'alone' },
        spec,
      });
      const name = createHash('sha256').update(text).digest('hex').slice(0, 12);
      const report = path.join(folder, name, 'report.json');
      if (!existsSync(report)) {
        await writeFile(path.join(folder, `${name}.yaml`), text);
        await thaw('run', `${name}.yaml`, '--out', name, '--fresh', '--overwrite');
      }
      return (JSON.parse(await readFile(report, 'utf8')) as { readonly weightsDigest: string }).weightsDigest;
    },
  };
}
