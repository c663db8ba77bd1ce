// The commands `thaw k8s images build` and `push`, which build container images from this installation and push them to
// a registry.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { version } from '@thaw/common/system/version.ts';
import { ensureComponents } from '@thaw/terminal/command/ensure-components.ts';
import { isForeignFile, requireWritableFile } from '@thaw/terminal/command/local-paths.ts';
import { typedPath } from '@thaw/terminal/command/paths.ts';
import { protectForeignFile, protectInputs } from '@thaw/terminal/command/protect-inputs.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command, InvalidArgumentError, Option } from 'commander';
import { engineUnavailableReason } from '../../../packages/setup/engine.mjs';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { buildImage } from '../../images/build-image.ts';
import { type Builder, type BuilderName, builderNames, findBuilder } from '../../images/builder.ts';
import { type ImageName, images } from '../../images/image-list.ts';
import { hasCuda } from '../../images/image-parts.ts';
import { overlayFiles, type PushedImage, writeOverlay } from '../../images/registry-overlay.ts';

/**
 * The default base image, with glibc and libstdc++. Node.js 22 gets security fixes until 2027-04-30. Version 24 rounds
 * powers differently, so stopped jobs with `layerDecay` could not resume on it.
 */
const baseDefault = 'node:22-bookworm-slim';
/** Names the latest build. overlays/dev refers to it. */
const tagDefault = 'dev';
/** The second tag of images with the default tag, which names one build. A tag cannot contain `+`. */
const versionTag = version.replace('+', '_');
const manifests = path.join(repositoryRoot, 'deploy', 'k8s');

interface ImageOptions {
  readonly tag: string;
  readonly with?: BuilderName;
  readonly json: boolean;
}

interface BuildOptions extends ImageOptions {
  readonly base: string;
  /** Undefined selects the TensorFlow build that this machine uses. */
  readonly gpu?: boolean;
}

export function imagesCommand(world: World): Command {
  const command = new Command('images').description("build and push Thaw's container images");
  const add = (name: string, description: string): Command => {
    const added = new Command(name)
      .description(description)
      .option('--tag <tag>', `tag of both images; "${tagDefault}" also adds the version as a tag`, tagOf, tagDefault)
      .addOption(
        new Option('--with <program>', 'container tool to use, instead of the first one found').choices(builderNames),
      )
      .option('--json', 'print JSON', false);
    command.addCommand(added);
    return added;
  };
  add('build', 'build localhost/thaw and localhost/thaw-trainer from this installation')
    .option(
      '--base <image>',
      'base image with Node.js 20.19 or newer, glibc, libstdc++ and, for GPUs, zlib',
      baseDefault,
    )
    .option('--gpu', 'include CUDA in the trainer image, for jobs with gpus: 1; this machine needs no GPU')
    .option('--no-gpu', 'leave CUDA out, even if it is installed here')
    .action((options: BuildOptions) => build(world, options));
  add('push', 'push both images and write a kustomize overlay that references them')
    .argument('<registry>', 'HOST[:PORT][/PATH] of a registry that the cluster can reach', registryOf)
    .option('--overlay <folder>', 'folder for kustomization.yaml (default: deploy/k8s/overlays/registry)')
    .action((registry: string, options: ImageOptions & { readonly overlay?: string }) =>
      push(world, registry, options),
    );
  return command;
}

async function build(world: World, options: BuildOptions): Promise<void> {
  const { stderr, stdout } = world;
  const env = buildEnvironment(world.env, options.gpu);
  const { base, tag, json } = options;
  const builder = await findBuilder(options.with, env);
  await ensureComponents(['tensorflow', 'natsServer', 'ffmpeg'], env);
  const built: string[] = [];
  for (const image of images) {
    const started = performance.now();
    const variant = hasCuda(image, env) ? ' (CUDA)' : ' (CPU only; --gpu adds CUDA)';
    writeText(stderr, `building ${image.name}${image.hasTensorflow ? variant : ''} with ${builder.name} …\n`);
    const name = await buildImage(image, builder, { base, tag, env });
    writeText(stderr, `built ${name} in ${((performance.now() - started) / 1000).toFixed(1)} s\n`);
    if (tag === tagDefault) {
      const alias = `localhost/${image.name}:${versionTag}`;
      await builder.tag(name, alias);
      writeText(stderr, `tagged it ${alias}\n`);
    }
    built.push(name);
  }
  writeText(stdout, json ? `${JSON.stringify({ images: built }, null, 2)}\n` : `${built.join('\n')}\n`);
}

/** Selects the TensorFlow build. Throws EngineUnavailable if this platform has no CUDA build. */
function buildEnvironment(env: NodeJS.ProcessEnv, gpu: boolean | undefined): NodeJS.ProcessEnv {
  if (gpu === undefined) return env;
  const selected = { ...env, THAW_TENSORFLOW_GPU: gpu ? '1' : '0' };
  const reason = gpu ? engineUnavailableReason(selected) : null;
  if (reason !== null) throw new ThawError('EngineUnavailable', `--gpu needs TensorFlow with CUDA, but ${reason}`);
  return selected;
}

async function push(
  world: World,
  registry: string,
  options: ImageOptions & { readonly overlay?: string },
): Promise<void> {
  const { tag, json, overlay } = options;
  const base = path.join(manifests, 'base');
  const folder =
    overlay === undefined ? path.join(manifests, 'overlays', 'registry') : path.resolve(world.cwd, overlay);
  const writes = Object.values(overlayFiles(folder));
  for (const file of writes) await requireWritableFile(file, 'writing --overlay');
  await protectInputs(world, { option: '--overlay', writes }, [overlayFiles(base).kustomization]);
  for (const file of writes) {
    const isForeign = await isForeignFile(file, /^# Written by `thaw k8s images push`/);
    protectForeignFile({ option: '--overlay', writes: [file], isForeign });
  }
  const builder = await findBuilder(options.with, world.env);
  const pushed: [ImageName, PushedImage][] = [];
  for (const { name } of images) {
    const repository = `${registry}/${name}`;
    const pushTag = (one: string): Promise<string> => {
      writeText(world.stderr, `pushing ${repository}:${one} with ${builder.name} …\n`);
      return builder.push(`localhost/${name}:${one}`, `${repository}:${one}`);
    };
    pushed.push([name, { repository, digest: await pushTag(tag) }]);
    if (tag === tagDefault && (await isOfThisBuild(builder, name))) await pushTag(versionTag);
  }
  const named = Object.fromEntries(pushed) as Record<ImageName, PushedImage>;
  const file = await writeOverlay(folder, base, named);
  const names = pushed.map(([, { repository, digest }]) => `${repository}@${digest}`);
  const chosen = overlay === undefined ? '' : ` --overlay ${typedPath(world, folder)}`;
  const text = `${[...names, '', `next: ${world.command} k8s install${chosen}`].join('\n')}\n`;
  writeText(world.stdout, json ? `${JSON.stringify({ images: names, overlay: file }, null, 2)}\n` : text);
}

/** Whether the image with the default tag was built by this build of Thaw, rather than before an update. */
async function isOfThisBuild(builder: Builder, name: ImageName): Promise<boolean> {
  const idOf = (tag: string): Promise<string | null> => builder.idOf(`localhost/${name}:${tag}`);
  return (await idOf(versionTag)) === (await idOf(tagDefault));
}

function tagOf(text: string): string {
  if (/^\w[\w.-]{0,127}$/.test(text)) return text;
  throw new InvalidArgumentError(`found "${text}"; expected at most 128 characters: letters, digits, _, . and -`);
}

const registryForm = /^[a-z0-9.-]+(:\d{1,5})?(\/[a-z0-9]+([._-]+[a-z0-9]+)*)*$/i;

function registryOf(text: string): string {
  if (registryForm.test(text)) return text;
  throw new InvalidArgumentError(
    `found "${text}"; expected HOST, HOST:PORT or HOST/PATH, as in registry.example.com/team`,
  );
}
