// Writes a kustomize overlay and Helm values that point the operator and job pods at images in a registry. Images are
// pinned by digest, so a moved tag has no effect.

import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { defaultArchitecture, ownArchitecture } from '@thaw/cluster/restricted-pod.ts';
import type { ImageName } from './image-list.ts';

export interface PushedImage {
  /** The image's name in the registry, HOST/PATH/NAME, without a tag. */
  readonly repository: string;
  /** The image's digest in the registry, `sha256:…`. */
  readonly digest: string;
}

/**
 * Creates the folder, writes kustomization.yaml and helm-values.yaml, and returns the path of the former. `base` is the
 * kustomize base, and `architecture` is the images' CPU architecture.
 */
export async function writeOverlay(
  folder: string,
  base: string,
  images: Readonly<Record<ImageName, PushedImage>>,
  architecture = ownArchitecture,
): Promise<string> {
  const { kustomization: file, values } = overlayFiles(folder);
  await mkdir(folder, { recursive: true });
  const isDefault = architecture === defaultArchitecture;
  const selector = isDefault ? '' : `nodeSelector: {kubernetes.io/arch: ${architecture}}\n`;
  const patches = isDefault ? '' : architecturePatches(architecture);
  await writeFile(file, overlayText(path.relative(folder, base), images) + patches);
  await writeFile(values, valuesText(images) + selector);
  return file;
}

export function overlayFiles(folder: string) {
  return { kustomization: path.join(folder, 'kustomization.yaml'), values: path.join(folder, 'helm-values.yaml') };
}

/** Extra patches for a non-default CPU architecture. CLI commands read the architecture from the ConfigMap. */
function architecturePatches(architecture: string): string {
  return `  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: thaw-operator}
      data: {architecture: ${architecture}}
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: thaw-operator}
      spec: {template: {spec: {nodeSelector: {kubernetes.io/arch: ${architecture}}}}}
`;
}

function imageName({ repository, digest }: PushedImage): string {
  return `${repository}@${digest}`;
}

function valuesText(images: Readonly<Record<ImageName, PushedImage>>): string {
  const { thaw, 'thaw-trainer': trainer } = images;
  const head = '# Written by `thaw k8s images push`, for `helm install --values`.\n';
  return `${head}image: ${imageName(thaw)}\ntrainerImage: ${imageName(trainer)}\n`;
}

/**
 * The text of kustomization.yaml. In deploy/k8s/base the operator's image is called `thaw`, and the ConfigMap
 * `thaw-operator` names those of jobs.
 */
export function overlayText(base: string, images: Readonly<Record<ImageName, PushedImage>>): string {
  const { thaw, 'thaw-trainer': trainer } = images;
  return `# Written by \`thaw k8s images push\`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ${base}
images:
  - name: thaw
    newName: ${thaw.repository}
    digest: ${thaw.digest}
patches:
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata:
        name: thaw-operator
      data:
        image: ${imageName(thaw)}
        trainerImage: ${imageName(trainer)}
`;
}
