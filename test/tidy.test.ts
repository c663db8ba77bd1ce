import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { numericsVersion } from '@thaw/job/settings-digests.ts';
import { protocolVersion } from '@thaw/proto/protocol-version.ts';
import { repositoryRoot } from '../packages/setup/locations.mjs';
import { brokenLinks, misnumbered, variablesInCode, variablesInDocs } from './tidy/documented.ts';
import { circularFolders, circularImports } from './tidy/import-cycles.ts';
import { isProduct, packageOf } from './tidy/packages.ts';
import { parseRepository, parseTexts, type Source } from './tidy/parse-sources.ts';
import { releaseNames } from './tidy/release-names.ts';
import { changesSinceRelease, lastRelease } from './tidy/release-rules.ts';
import {
  deadFiles,
  environmentReaders,
  impureCode,
  impureImports,
  labelComparisons,
  layers,
  rawOutput,
  upwardImports,
} from './tidy/seam-rules.ts';
import { pathsOfOneMachine, textFiles, unfinishedWork } from './tidy/text-files.ts';

const sources = parseRepository(repositoryRoot);
const files = await textFiles(repositoryRoot);
const read = (name: string): Promise<string> => readFile(path.join(repositoryRoot, name), 'utf8');

interface Rule {
  readonly name: string;
  readonly check: (sources: readonly Source[]) => readonly string[];
  /** Sources that violate the rule, and the expected findings. */
  readonly broken: Readonly<Record<string, string>>;
  readonly expected: RegExp;
}

const rules: readonly Rule[] = [
  {
    name: 'packages import only lower layers',
    check: upwardImports,
    broken: {
      'proto/a.ts': "import '@thaw/common/b.ts';",
      'packages/common/a.ts': "import type { A } from '@thaw/trainer/b.ts';",
      'packages/common/a.test.ts': "import '@thaw/trainer/b.ts';",
      'packages/inference/a.ts': "import '@thaw/coordinator/b.ts';",
      'cli/a.ts': "import '@thaw/trainer/b.ts';",
    },
    expected:
      /^packages\/common\/a\.ts:1: common imports trainer\npackages\/inference\/a\.ts:1: .*\nproto\/a\.ts:1: proto imports common$/,
  },
  {
    name: 'there are no import cycles',
    check: circularImports,
    broken: {
      'proto/a.ts': "import type { B } from './b.ts';",
      'proto/b.ts': "import './c.ts';\nimport './d.ts';",
      'proto/c.ts': "import './a.ts';",
      'proto/d.ts': 'x;',
    },
    expected: /^proto\/a\.ts → proto\/b\.ts → proto\/c\.ts → proto\/a\.ts$/,
  },
  {
    name: 'the folders of common form no cycle',
    check: circularFolders,
    broken: {
      'packages/common/a/one.ts': "import '../b/one.ts';",
      'packages/common/b/two.ts': "import type { A } from '../a/two.ts';",
    },
    expected: /^a → b → a$/,
  },
  {
    name: 'only the migration names earlier releases',
    check: releaseNames,
    broken: { 'cli/a.ts': "// Absent in 0.6.0.\n'0.0.0.0';", 'packages/results/migration/a.ts': '// 0.6.0' },
    expected: /^cli\/a\.ts:1: "0\.6\.0" belongs in packages\/results\/migration$/,
  },
  {
    name: 'only objectives compare label kinds',
    check: labelComparisons,
    broken: { 'cli/a.ts': "labels === 'tags';", 'packages/tasks/objectives/a.ts': "labels === 'tags';" },
    expected: /^cli\/a\.ts:1: use labelRules\(\)$/,
  },
  {
    name: 'core/ modules import only other core/ modules, the shared packages and types',
    check: impureImports,
    broken: {
      'services/x/core/a.ts':
        "import fs from 'node:fs';\nimport type { B } from '../b.ts';\nimport { c } from '../c.ts';",
      'services/x/core/d.ts': "import './a.ts';\nimport '@thaw/common/e.ts';",
    },
    expected:
      /^services\/x\/core\/a\.ts:1: a core imports node:fs\nservices\/x\/core\/a\.ts:3: a core imports \.\.\/c\.ts$/,
  },
  {
    name: 'core/ modules use no clock, randomness, await or I/O',
    check: impureCode,
    broken: {
      'services/x/core/a.ts':
        'Date.now();\nMath.random();\nsetTimeout(f);\nprocess.exit();\nconsole.log();\nnew Date();\nasync () => {};',
      'services/x/core/b.ts': 'const x: Date = y; z.Date; ({ process: 1 }); new Date(at);',
      'services/x/runtime/c.ts': 'Date.now();',
    },
    expected:
      /a\.ts:1: a core uses Date\n.*2: .*Math\.random\n.*3: .*setTimeout\n.*4: .*process\n.*5: .*console\n.*6: .*Date\n.*7: .*await$/,
  },
  {
    name: 'only main.ts reads the environment',
    check: environmentReaders,
    broken: {
      'services/x/a.ts': 'process.env.A;',
      'services/x/main.ts': 'process.env.A;',
      'services/x/a.test.ts': 'process.env;',
    },
    expected: /^services\/x\/a\.ts:1: reads process\.env; only main\.ts does$/,
  },
  {
    name: 'commands do not write directly to stdout or stderr',
    check: rawOutput,
    broken: {
      'cli/commands/a.ts': "world.stdout.write('');\nstderr.write('');\nfile.write('');",
      'cli/view/b.ts': "stdout.write('');",
    },
    expected: /^cli\/commands\/a\.ts:1: writes.*\ncli\/commands\/a\.ts:2: writes[^\n]*$/,
  },
  {
    name: 'every source file is reachable from an entry point',
    check: deadFiles,
    broken: {
      'services/x/main.ts': "import './a.ts'; start('./thread.ts');",
      'services/x/a.ts': "import '@thaw/common/b.ts';",
      'packages/common/b.ts': 'export {};',
      'services/x/thread.ts': 'export {};',
      'services/x/dead.ts': "import './deader.ts';",
      'services/x/deader.ts': "import './dead.ts';",
      'services/x/tested.test.ts': "import './tested.ts'; import './testing/builders.ts';",
      'services/x/tested.ts': 'export {};',
      'services/x/testing/builders.ts': 'export {};',
    },
    expected:
      /^services\/x\/dead\.ts: unreachable\nservices\/x\/deader\.ts: unreachable\nservices\/x\/tested\.ts: .*only from tests$/,
  },
];

test('the repository checks scan more than 100 source files, so they cannot pass vacuously', () => {
  assert.ok(sources.length > 100 && files.length > sources.length, `${sources.length} sources, ${files.length} files`);
});

for (const { name, check, broken, expected } of rules) {
  test(name, () => {
    assert.match([...check(parseTexts(broken))].sort().join('\n'), expected, 'the rule detects the violations');
    assert.deepEqual(check(sources), []);
  });
}

test('the repository contains no unfinished-work comments or machine-specific paths', () => {
  const text = [`// ${'TO'}DO: later`, `cd ${'/wo'}rk/main`, `see ${'sha'}red/notes`, 'a workroot/'].join('\n');
  const broken = [{ name: 'a.ts', text }];
  assert.equal(unfinishedWork(broken).length, 1);
  assert.equal(pathsOfOneMachine(broken).length, 2);
  assert.deepEqual(unfinishedWork(files), []);
  assert.deepEqual(pathsOfOneMachine(files), []);
});

test('docs/environment.md lists only environment variables that the code uses', async () => {
  const inCode = variablesInCode(files);
  assert.ok(inCode.includes('THAW_CACHE'));
  const named = variablesInDocs(await read('docs/environment.md'));
  assert.ok(named.length > 5);
  assert.deepEqual(
    named.filter((name) => !inCode.includes(name)),
    [],
  );
});

test('links between documentation pages point to existing files and headings', () => {
  const text = '[a](b.md) [b](#two-words) [c](#three) [d](https://example.com/x)\n\n## Two words\n';
  assert.deepEqual(brokenLinks([{ name: 'docs/a.md', text }]), [
    'docs/a.md: b.md is a broken link',
    'docs/a.md: #three is a broken link',
  ]);
  assert.deepEqual(brokenLinks(files), []);
});

test('the architecture overview shows every package in its layer', async () => {
  const [, diagram = ''] = /## Packages\s+```\n([^`]+)\n```/.exec(await read('docs/ARCHITECTURE.md')) ?? [];
  assert.deepEqual(
    diagram.split('\n').map((line) => line.trim().split(/\s+/)),
    layers.toReversed(),
  );
  const packages = new Set(files.flatMap(({ name }) => (isProduct(name) ? packageOf(name) : [])));
  assert.deepEqual(layers.flat().sort(), [...packages].sort());
});

test('ADR numbers are unique', () => {
  const broken = [
    { name: 'docs/adr/0001-a.md', text: '# 1. A' },
    { name: 'docs/adr/0001-b.md', text: '# 1. B' },
    { name: 'docs/adr/0002-c.md', text: '# C' },
  ];
  assert.match(misnumbered(broken).join('\n'), /^\S+b\.md: \S+a\.md has the same number\n\S+c\.md: its title/);
  const records = files.filter(({ name }) => name.startsWith('docs/adr/'));
  assert.ok(records.length > 10, `${records.length} records`);
  assert.deepEqual(misnumbered(records), []);
});

test('a change to the protocol or numerics version requires a new package version', async () => {
  const released = { version: '1.9.0', protocolVersion: 5, numericsVersion: 1 };
  const found = (change: object): string => changesSinceRelease({ ...released, ...change }, released).join('\n');
  assert.equal(found({}), '');
  for (const name of ['protocolVersion', 'numericsVersion']) {
    assert.match(found({ [name]: 7 }), new RegExp(`^${name} is 7, .*npm version 1\\.10\\.0-dev `));
    assert.equal(found({ [name]: 7, version: '1.10.0-dev' }), '');
  }
  for (const version of ['1.10.0', '1.9.0-dev', '1.8.0-dev']) assert.match(found({ version }), /^package\.json has/);
  const { version } = JSON.parse(await read('package.json'));
  assert.deepEqual(changesSinceRelease({ version, protocolVersion, numericsVersion }, lastRelease), []);
});

test('package-lock.json contains no registry URLs', async () => {
  const lock = await read('package-lock.json');
  assert.match(lock, /"lockfileVersion": 3/);
  assert.deepEqual(
    lock.split('\n').filter((line) => /"resolved": "\w+:/.test(line)),
    [],
    'npm writes none with omit-lockfile-registry-resolved=true in .npmrc',
  );
  assert.match(await read('.npmrc'), /^omit-lockfile-registry-resolved=true$/m);
});
