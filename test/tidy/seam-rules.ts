// Architecture rules: purity of cores, package layering, environment access and unreachable files.

import { labelKindNames } from '@thaw/common/labels/label-kinds.ts';
import {
  isIdentifier,
  isNewExpression,
  isPropertyAccessExpression,
  type Node,
  SyntaxKind,
} from 'typescript/unstable/ast';
import { importsOf, referencedFiles, resolved } from './imports.ts';
import { isProduct, packageOf } from './packages.ts';
import { lineOfNode, type Source, visit } from './parse-sources.ts';

const isCore = ({ name }: Source): boolean => isProduct(name) && name.includes('/core/') && !isTest(name);
const isTest = (name: string): boolean => name.endsWith('.test.ts');

const sharedPackage = /^packages\/(common|schedule|graph|tasks|job|results|sweep|cluster)\//;

/** A core imports cores, the shared packages, and types of anything. */
export function impureImports(sources: readonly Source[]): string[] {
  return sources.filter(isCore).flatMap((source) =>
    importsOf(source).flatMap(({ specifier, node, isType }) => {
      const file = resolved(source.name, specifier) ?? specifier;
      const isShared = sharedPackage.test(file) && !file.startsWith('packages/common/wire/');
      const isPure = isType || file.includes('/core/') || isShared || pureFrames.has(file);
      return isPure ? [] : [`${lineOfNode(source, node)}: a core imports ${specifier}`];
    }),
  );
}

/** Pure byte layouts and wire types, which cores use to express their messages. */
const pureFrames = new Set([
  'packages/common/wire/frames/frame.ts',
  'packages/common/wire/frames/announcement.ts',
  'packages/common/wire/frames/nack.ts',
  'proto/protocol-version.ts',
  'packages/common/wire/source-state.ts',
]);

const outside = new Set(['Date', 'process', 'console', 'performance', 'setTimeout', 'setInterval', 'setImmediate']);
const outsideToo = new Set(['queueMicrotask', 'fetch', 'structuredClone', 'Atomics']);

/** The packages from bottom to top. Each may import the layers below it. Tests and their helpers may import anything. */
export const layers: readonly (readonly string[])[] = [
  ['proto', 'setup'],
  ['common'],
  ['schedule'],
  ['graph'],
  ['tasks'],
  ['job'],
  ['results'],
  ['sweep', 'terminal'],
  ['cluster'],
  ['fetching', 'pages', 'engine'],
  ['models', 'datasets', 'training'],
  ['plan'],
  ['inference', 'api'],
  ['coordinator', 'trainer', 'operator'],
  ['cli'],
];

/** The only packages that may import these, so that the coordinator never loads an engine. */
const importers: Readonly<Record<string, readonly string[]>> = {
  engine: ['training', 'trainer', 'inference', 'cli'],
  training: ['trainer', 'inference', 'cli'],
  terminal: ['inference', 'cli'],
};

const layerOf = (name: string): number => layers.findIndex((layer) => layer.includes(name));

/** Enforces the layering, which prevents cycles between packages. */
export function upwardImports(sources: readonly Source[]): string[] {
  return sources.flatMap((source) => {
    const from = packageOf(source.name);
    if (layerOf(from) < 0 || isTest(source.name) || source.name.includes('/testing/')) return [];
    return importsOf(source).flatMap(({ specifier, node }) => {
      const to = packageOf(resolved(source.name, specifier) ?? from);
      if (to === from || to === 'package.json' || to === 'node_modules') return [];
      const isBelow = layerOf(to) >= 0 && layerOf(to) < layerOf(from);
      return isBelow && importers[to]?.includes(from) !== false
        ? []
        : [`${lineOfNode(source, node)}: ${from} imports ${to}`];
    });
  });
}

/** Cores use no clock, randomness, I/O or waiting. */
export function impureCode(sources: readonly Source[]): string[] {
  return sources.filter(isCore).flatMap((source) => {
    const problems: string[] = [];
    visit(source.tree, (node, parent) => {
      const what = impure(node, parent);
      if (what) problems.push(`${lineOfNode(source, node)}: a core uses ${what}`);
    });
    return problems;
  });
}

function impure(node: Node, parent: Node): string | null {
  if (node.kind === SyntaxKind.AwaitExpression || node.kind === SyntaxKind.AsyncKeyword) return 'await';
  if (isPropertyAccessExpression(node) && isIdentifier(node.expression)) {
    if (node.expression.text === 'Math' && node.name.text === 'random') return 'Math.random';
  }
  if (!isIdentifier(node) || !(outside.has(node.text) || outsideToo.has(node.text))) return null;
  const isUsed =
    ('expression' in parent && parent.expression === node) ||
    ('arguments' in parent && Array.isArray(parent.arguments) && parent.arguments.includes(node));
  return isUsed && !printsInstant(parent) ? node.text : null;
}

/** `new Date(at)` reads no clock. */
function printsInstant(node: Node): boolean {
  return isNewExpression(node) && node.arguments !== undefined && node.arguments.length > 0;
}

const mayUseEnvironment = new Set([
  // Sets variables that the library reads when it loads.
  'packages/engine/tensorflow/load-tensorflow.ts',
  // Locates the files that setup installed.
  'packages/common/environment/tensorflow-library.ts',
  'packages/common/environment/ffmpeg-program.ts',
  // Tests shorten a limit in every process of a job.
  'packages/common/data/size-factor.ts',
  'packages/common/failures/time-limits.ts',
  // Passes the calling program's environment to the command.
  'packages/api/command.ts',
]);

export function environmentReaders(sources: readonly Source[]): string[] {
  const bound = sources.filter(({ name }) => isProduct(name) && !/\/testing\/|\/main\.ts$/.test(name));
  return bound
    .filter(({ name }) => !isTest(name) && !mayUseEnvironment.has(name))
    .flatMap((source) => {
      const problems: string[] = [];
      visit(source.tree, (node) => {
        if (!isPropertyAccessExpression(node) || !isIdentifier(node.expression)) return;
        if (node.expression.text !== 'process' || node.name.text !== 'env') return;
        problems.push(`${lineOfNode(source, node)}: reads process.env; only main.ts does`);
      });
      return problems;
    });
}

/** User-supplied file and class names must be sanitized before they reach a terminal, which write-text.ts does. */
export function rawOutput(sources: readonly Source[]): string[] {
  const bound = sources.filter(
    ({ name }) => /^(cli|packages\/(inference|terminal\/command))\//.test(name) && !name.startsWith('cli/view/'),
  );
  return bound
    .filter(({ name }) => !isTest(name))
    .flatMap((source) => {
      const problems: string[] = [];
      visit(source.tree, (node) => {
        if (!isPropertyAccessExpression(node) || node.name.text !== 'write') return;
        if (!/\bstd(out|err)$/.test(node.expression.getText(source.tree))) return;
        problems.push(`${lineOfNode(source, node)}: writes to the terminal; writeText and writeLines do`);
      });
      return problems;
    });
}

/** The entry points of npm scripts, launchers and users. */
const program =
  /^((cli|services\/[^/]+)\/main|packages\/api\/index|test\/(sim|gpu|e2e\/chaos|support\/job-host)\/main|test\/releases\/record|test\/.+\.(parity|cluster|gpu|check)|test\/cluster\/scenarios\/[^/]+|bench\/main|scripts\/[^/]+)\.ts$/;

/** Returns unreachable files, and production code that only tests reach. */
export function deadFiles(sources: readonly Source[]): string[] {
  const names = sources.map(({ name }) => name);
  const running = reached(
    sources,
    names.filter((name) => program.test(name) && !isTest(name)),
  );
  const all = reached(
    sources,
    names.filter((name) => program.test(name) || isTest(name)),
  );
  const mustRun = (name: string): boolean => isProduct(name) && !name.includes('/testing/');
  return names.flatMap((name) => {
    if (!all.has(name)) return [`${name}: unreachable`];
    return mustRun(name) && !isTest(name) && !running.has(name) ? [`${name}: reachable only from tests`] : [];
  });
}

function reached(sources: readonly Source[], from: readonly string[]): Set<string> {
  const byName = new Map(sources.map((source) => [source.name, source]));
  const waiting = [...from];
  const found = new Set<string>();
  for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
    const source = byName.get(name);
    if (!source || found.has(name)) continue;
    found.add(name);
    waiting.push(...referencedFiles(source));
  }
  return found;
}

/** Only objectives compare label kinds. Other code reads label-kinds.ts, or has a table or switch over all kinds. */
export function labelComparisons(sources: readonly Source[]): string[] {
  const comparison = new RegExp(
    `labels( \\?\\? '\\w+'\\))? [!=]== '(${labelKindNames.join('|')})'|\\.includes\\(([\\w.()]+\\.)?labels\\)`,
  );
  return sources.flatMap(({ name, text }) => {
    if (!isProduct(name) || isTest(name) || name.includes('/objectives/')) return [];
    return text.split('\n').flatMap((line, i) => (comparison.test(line) ? [`${name}:${i + 1}: use labelRules()`] : []));
  });
}
