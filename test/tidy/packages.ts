// Maps files to their packages: the libraries in `packages/`, the services, the CLI and the protocol.

const services = new Set(['coordinator', 'operator', 'trainer']);
const topLevel = new Set(['cli', 'proto']);

export const isProduct = (file: string): boolean => /^(cli|packages|proto|services)\//.test(file);

export const packageOf = (file: string): string => /^(?:(?:packages|services)\/)?([^/]+)/.exec(file)?.[1] ?? '';

export function folderOf(name: string): string {
  if (topLevel.has(name)) return name;
  return `${services.has(name) ? 'services' : 'packages'}/${name}`;
}
