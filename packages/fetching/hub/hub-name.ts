// Parses Hugging Face Hub sources: `hf:OWNER/NAME`, optionally followed by `/FILE.onnx` and `@REVISION`.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';

export interface HubName {
  /** Name of the model on the hub, OWNER/NAME. */
  readonly repository: string;
  /** Name of a branch or a tag, or a commit. */
  readonly revision: string;
  /** Path of an ONNX file in the repository, if the source names one. */
  readonly file?: string;
}

const sourcePattern =
  /^hf:([\w][\w.-]{0,95}\/[\w][\w.-]{0,95})(?:\/(\w[\w./+-]{0,199}\.onnx))?(?:@([\w][\w./-]{0,199}))?$/;

export function isHubSource(source: string): boolean {
  return source.startsWith('hf:');
}

/** The browser URL of a model's page, its file tree or one of its files. */
const pageUrlPattern =
  /^https?:\/\/(?:www\.)?(?:huggingface\.co|hf\.co)\/([\w.-]+\/[\w.-]+)(?:\/(tree|blob|commit)\/([^/?#]+)([^?#]*))?\/?(?:[?#].*)?$/;
/** Hub pages whose URLs look like a model's. */
const nonModelPages = /^(datasets|spaces|docs|models|blog|papers|collections|organizations|api)\//;

/**
 * Converts a model page URL copied from a browser to a source: the model, or a Keras or ONNX file in it. Other sources
 * are returned unchanged.
 */
export function sourceOfPage(source: string): string {
  const [, repository = '', kind, revision = 'main', file = ''] = pageUrlPattern.exec(source) ?? [];
  if (repository === '' || nonModelPages.test(repository)) return source;
  if (kind === 'blob' && /\.(h5|hdf5|keras)$/i.test(file)) return source.replace('/blob/', '/resolve/');
  const onnx = kind === 'blob' && file.endsWith('.onnx') ? file : '';
  return `hf:${repository}${onnx}${revision === 'main' ? '' : `@${revision.replaceAll(/%2F/gi, '/')}`}`;
}

/** Parses hf:OWNER/NAME[/FILE.onnx][@REVISION]. Throws JobInvalid. */
export function parseHubName(source: string): HubName {
  const [, repository, file, revision = 'main'] = sourcePattern.exec(source) ?? [];
  if (repository !== undefined && !source.includes('..'))
    return { repository, revision, ...(file !== undefined && { file }) };
  throw new ThawError(
    'JobInvalid',
    `spec.model.source: found "${source}"; expected hf:OWNER/NAME or hf:OWNER/NAME@REVISION, such as hf:timm/resnet18.a1_in1k`,
  );
}

/** The folder of the named file with a slash before it; empty for the top folder. */
export function folderOf({ file = '' }: HubName): string {
  return `/${file}`.replace(/\/[^/]*$/, '');
}

/** Whether a revision is a full commit hash, and therefore immutable. */
export function isCommit(revision: string): boolean {
  return /^[0-9a-f]{40}$/.test(revision);
}
