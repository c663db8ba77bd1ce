// Builds and pushes container images with docker, podman or buildah, whichever works. Only this file knows their
// options.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { withTemporaryFolder } from '@thaw/common/system/write-file.ts';
import { run } from '../../packages/setup/run.mjs';

export const builderNames = ['docker', 'podman', 'buildah'] as const;
export type BuilderName = (typeof builderNames)[number];

export interface Builder {
  readonly name: BuilderName;
  /** Builds an image. `context` has a Containerfile with a build argument BASE. */
  build(context: string, names: { readonly base: string; readonly tag: string }): Promise<void>;
  /** Returns the id of a local image, or null if it is missing. */
  idOf(image: string): Promise<string | null>;
  /** Gives a local image a second name. */
  tag(image: string, alias: string): Promise<void>;
  /** Pulls an image and returns its id. Throws SourceNotFound. */
  pull(image: string): Promise<string>;
  /** Pushes an image to `target` (HOST/PATH/NAME:TAG) and returns its registry digest. Throws SourceNotFound. */
  push(image: string, target: string): Promise<string>;
}

/** Fixed timestamp for reproducible builds. */
const epoch = '0';

/** Commands that succeed if a builder works. Docker also needs a running daemon; the others do not. */
const probes: Readonly<Record<BuilderName, readonly string[]>> = {
  docker: ['version', '--format', '{{.Server.Version}}'],
  podman: ['version'],
  buildah: ['version'],
};

/** Returns the requested builder or the first that works. Throws SetupMissing. */
export async function findBuilder(wanted: BuilderName | undefined, env: NodeJS.ProcessEnv): Promise<Builder> {
  const reasons: string[] = [];
  for (const name of wanted ? [wanted] : builderNames) {
    try {
      await run(name, probes[name], { env, missing: `${name} is not on PATH` });
      return builder(name, env);
    } catch (thrown) {
      reasons.push(lastLine(thrown as Error));
    }
  }
  const remedy = 'expected docker with a running daemon, podman or buildah (Debian: apt-get install buildah)';
  throw new ThawError('SetupMissing', `found no container image builder: ${reasons.join('; ')}; ${remedy}`);
}

function builder(name: BuilderName, env: NodeJS.ProcessEnv): Builder {
  const isDocker = name === 'docker';
  const inspect =
    name === 'buildah'
      ? ['inspect', '--type', 'image', '--format', '{{.FromImageID}}']
      : ['image', 'inspect', '--format', '{{.Id}}'];
  const idOf = (image: string): Promise<string | null> =>
    run(name, [...inspect, image], { env }).then(
      (id) => id.trim(),
      () => null,
    );
  const forBuild = isDocker
    ? ['--build-arg', `SOURCE_DATE_EPOCH=${epoch}`]
    : // The one program that runs during the build only loads libraries.
      ['--layers', '--isolation', 'chroot', '--timestamp', epoch];
  return {
    name,
    idOf,
    async tag(image, alias) {
      await run(name, ['tag', image, alias], { env });
    },
    async pull(image) {
      await run(name, ['pull', image], { env }).catch((cause: Error) => {
        const found = `the base image ${image} is not available locally and could not be pulled: ${lastLine(cause)}`;
        throw new ThawError('SourceNotFound', `${found}; pass a local or pullable image with --base`, {
          cause,
        });
      });
      return (await idOf(image)) ?? image;
    },
    async build(context, { base, tag }) {
      const given = ['--file', `${context}/Containerfile`, '--build-arg', `BASE=${base}`, '--tag', tag];
      await run(name, ['build', ...forBuild, ...given, context], { env: { ...env, DOCKER_BUILDKIT: '1' } });
    },
    async push(image, target) {
      if ((await idOf(image)) === null) {
        throw new ThawError('SourceNotFound', `${name} has no image ${image}; build it first: thaw k8s images build`);
      }
      return isDocker ? pushByDocker(image, target, env) : pushWithoutDaemon(name, { image, target, env });
    },
  };
}

async function pushByDocker(image: string, target: string, env: NodeJS.ProcessEnv): Promise<string> {
  await run('docker', ['tag', image, target], { env });
  await run('docker', ['push', target], { env });
  const digests = await run('docker', ['image', 'inspect', '--format', '{{join .RepoDigests "\\n"}}', target], { env });
  const repository = target.slice(0, target.lastIndexOf(':'));
  const [digest] = digests.split('\n').flatMap((line) => (line.startsWith(`${repository}@`) ? line.split('@')[1] : []));
  invariant(digest !== undefined, `docker reports no digest for ${target}`);
  return digest;
}

interface Push {
  readonly image: string;
  readonly target: string;
  readonly env: NodeJS.ProcessEnv;
}

async function pushWithoutDaemon(name: BuilderName, { image, target, env }: Push): Promise<string> {
  return withTemporaryFolder('push', async (folder) => {
    const digestFile = path.join(folder, 'digest');
    // As with docker, a local registry may use plain HTTP.
    const isLocal = /^(localhost|127\.[\d.]+)[:/]/.test(target);
    const options = ['--digestfile', digestFile, ...(isLocal ? ['--tls-verify=false'] : [])];
    await run(name, ['push', ...options, image, `docker://${target}`], { env });
    return (await readFile(digestFile, 'utf8')).trim();
  });
}

/** The last line of a failed program's message. */
function lastLine({ message }: Error): string {
  return message.trim().split('\n').at(-1) ?? '';
}
