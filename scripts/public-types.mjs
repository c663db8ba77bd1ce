// Bundles the type declarations of the public API (packages/api and everything it refers to) into one file.

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { repositoryRoot } from '../packages/setup/locations.mjs';

const entry = 'packages/api/index.d.ts';
const packages = /^@thaw\/(proto)\/|^@thaw\/(\w+)\//;

/** Built-in types. Every capitalized identifier that no file declares must be one of them. */
const builtin = new Set(
  `AbortSignal Array ArrayBuffer AsyncGenerator AsyncIterable Error ErrorOptions Exclude Extract NonNullable Omit Partial Pick Promise
  Readonly ReadonlyMap Record Required Uint8Array Float32Array`.split(/\s+/),
);

/** @returns {string} */
export function publicTypes() {
  const folder = mkdtempSync(path.join(repositoryRoot, '.cache', 'types-'));
  try {
    const config = path.join(folder, 'tsconfig.json');
    const compilerOptions = { noEmit: false, declaration: true, emitDeclarationOnly: true, stripInternal: true };
    // If resolved through node_modules, these packages would count as external and get no declarations.
    const paths = {
      '@thaw/proto/*': [path.join(repositoryRoot, 'proto', '*')],
      '@thaw/*': [path.join(repositoryRoot, 'packages', '*')],
    };
    const where = { paths, rootDir: repositoryRoot, outDir: path.join(folder, 'out') };
    const files = [path.join(repositoryRoot, 'packages/api/index.ts')];
    const settings = { extends: '../../tsconfig.json', include: [], files };
    writeFileSync(config, JSON.stringify({ ...settings, compilerOptions: { ...compilerOptions, ...where } }));
    const tsc = path.join(repositoryRoot, 'node_modules', '.bin', 'tsc');
    execFileSync(tsc, ['-p', config], { cwd: repositoryRoot, stdio: ['ignore', 'inherit', 'inherit'] });
    return bundleDeclarations(where.outDir);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** @typedef {{ text: string, words: Set<string> }} Statement */
/** @typedef {{ statements: Map<string, Statement>, imports: Map<string, { file: string, name: string }> }} Declarations */

/** @param {string} root of the declarations */
function bundleDeclarations(root) {
  /** @type {Map<string, Declarations>} */
  const read = new Map();
  const open = (file) => {
    const known = read.get(file) ?? declarationsOf(root, file);
    read.set(file, known);
    return known;
  };
  /** @type {Map<string, { file: string, text: string }>} */
  const taken = new Map();
  const take = (file, name, as = name) => {
    const { statements, imports } = open(file);
    const from = imports.get(name);
    if (from) return take(from.file, from.name, as);
    const statement = statements.get(name);
    if (!statement || as !== name)
      throw new Error(`${file}: found no declaration of ${name}; expected one under that name`);
    const before = taken.get(name);
    if (before && before.file !== file) throw new Error(`${name} is declared in ${before.file} and ${file}`);
    if (before) return;
    taken.set(name, { file, text: statement.text });
    for (const word of statement.words) {
      if (imports.has(word) || statements.has(word)) take(file, word);
      else if (/^[A-Z]\w+$/.test(word) && !builtin.has(word)) throw new Error(`${file}: ${name} refers to ${word}`);
    }
  };
  const exported = [...open(entry).imports.keys()];
  for (const name of exported) take(entry, name);
  const texts = [...taken].map(([name, { text }]) => {
    const bare = text.replace(/^export (declare )?/m, '');
    const isType = /^(interface|type) /m.test(bare);
    const declared = isType ? bare : bare.replace(/^(const|function|class) /m, 'declare $1 ');
    return exported.includes(name) ? declared.replace(/^(interface|type|declare) /m, 'export $1 ') : declared;
  });
  return `${texts.join('\n')}\nexport {};\n`;
}

/** @returns {Declarations} */
function declarationsOf(root, file) {
  if (!existsSync(path.join(root, file))) throw new Error(`the public types refer to ${file}, which is not Thaw's`);
  const text = readFileSync(path.join(root, file), 'utf8');
  const imports = new Map();
  for (const [, names, specifier] of text.matchAll(/^(?:import|export) (?:type )?\{([^}]*)\} from '([^']+)';$/gm)) {
    for (const one of names.split(',').filter((name) => name.trim() !== '')) {
      const [name, as = name] = one
        .trim()
        .replace(/^type /, '')
        .split(' as ');
      imports.set(as, { file: resolved(file, specifier), name });
    }
  }
  return { imports, statements: statementsOf(text) };
}

function resolved(from, specifier) {
  const own = specifier.replace(packages, (_, proto, name) => (proto ? 'proto/' : `packages/${name}/`));
  const file = specifier.startsWith('.') ? path.posix.join(path.posix.dirname(from), specifier) : own;
  return file.replace(/\.ts$/, '.d.ts').replace(/\.mjs$/, '.d.mts');
}

const head = /^(?:export )?(?:declare )?(interface|type|const|function|class) (\w+)/m;

/** Declarations by name, each with its comment. The compiler writes them without indentation. */
function statementsOf(text) {
  const statements = new Map();
  let lines = [];
  for (const line of text.split('\n')) {
    if (lines.length === 0 && /^(import |export \{|export \* |\/\/)/.test(line)) continue;
    lines.push(line);
    const statement = lines.join('\n');
    const [, kind, name] = head.exec(statement) ?? [];
    // A union may continue after a line that closes a brace.
    const isEnd = kind === 'interface' || kind === 'class' ? /^\}|\{\s*\}$/.test(line) : /^\S.*;$/.test(line);
    if (!name || !isEnd) continue;
    const code = statement.replace(/\/\*[\s\S]*?\*\//g, '').replace(/'[^'\n]*'|"[^"\n]*"/g, '');
    statements.set(name, { text: statement, words: new Set(code.match(/\b[A-Za-z_]\w*\b(?!\??:)/g) ?? []) });
    lines = [];
  }
  return statements;
}
