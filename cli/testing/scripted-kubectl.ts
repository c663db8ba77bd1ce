// A fake kubectl executable on PATH that returns scripted responses and records its calls, and hides the real kubectl.
// Each call starts Node, so use it only to test process handling: lookup on PATH, arguments without a shell, cleanup,
// and piping to `thaw workspace serve`. Other tests use fake-kubectl.ts or, for whole commands,
// cluster/testing/fake-cluster.ts.

import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { type CapturedWorld, capturedWorld } from './captured-world.ts';

export interface ScriptedResponse {
  readonly stdout?: string | object;
  /** If set, the call writes this to stderr and fails. */
  readonly complaint?: string;
  /** Whether the call keeps running after its response until it is killed. */
  readonly stays?: boolean;
  /** A program and its arguments to run, as `kubectl exec` would in a pod. */
  readonly runs?: readonly string[];
}

export interface ScriptedCall {
  readonly args: readonly string[];
  readonly input: string;
  readonly pid: number;
}

export interface ScriptedCluster {
  readonly folder: string;
  readonly world: CapturedWorld;
  calls(): Promise<ScriptedCall[]>;
}

/**
 * Responses by argument prefix, ignoring --namespace and --context. An array lists the responses to successive calls.
 */
export type Script = Readonly<Record<string, ScriptedResponse | readonly ScriptedResponse[]>>;

const program = `#!/usr/bin/env node
const { appendFileSync, readFileSync, existsSync } = require('node:fs');
const here = __dirname;
const args = process.argv.slice(2);
const input = args.includes('--filename=-') ? readFileSync(0, 'utf8') : '';
const log = here + '/calls.jsonl';
const before = existsSync(log) ? readFileSync(log, 'utf8').trim().split('\\n').map((line) => JSON.parse(line)) : [];
appendFileSync(log, JSON.stringify({ args, input, pid: process.pid }) + '\\n');
const bare = (all) => all.filter((one) => !/^--(namespace|context)=/.test(one)).join(' ');
const script = JSON.parse(readFileSync(here + '/script.json', 'utf8'));
const key = Object.keys(script).find((start) => bare(args).startsWith(start));
if (key === undefined) {
  process.stderr.write('error: the test has no answer for: ' + args.join(' ') + '\\n');
  process.exit(1);
}
const answers = [script[key]].flat();
const turn = before.filter((call) => bare(call.args).startsWith(key)).length;
const { stdout = '', complaint, stays = false, runs } = answers[Math.min(turn, answers.length - 1)];
process.stdout.write(typeof stdout === 'string' ? stdout : JSON.stringify(stdout) + '\\n');
if (complaint) {
  process.stderr.write(complaint + '\\n');
  process.exit(1);
}
if (stays) setInterval(() => undefined, 1000);
if (runs) {
  const child = require('node:child_process').spawn(runs[0], runs.slice(1), { stdio: 'inherit' });
  child.on('exit', (code) => process.exit(code ?? 1));
  process.on('SIGTERM', () => child.kill());
}
`;

export async function scriptedCluster(context: TestContext, script: Script): Promise<ScriptedCluster> {
  const folder = await temporaryFolder(context);
  const bin = path.join(folder, 'bin');
  await mkdir(bin);
  await writeFile(path.join(bin, 'kubectl'), program, { mode: 0o755 });
  await writeFile(path.join(bin, 'script.json'), JSON.stringify(script));
  await symlink(process.execPath, path.join(bin, 'node'));
  const world = { ...capturedWorld({ cwd: folder, cacheDirectory: path.join(folder, 'cache') }), env: { PATH: bin } };
  return {
    folder,
    world,
    async calls() {
      const text = await readFile(path.join(bin, 'calls.jsonl'), 'utf8').catch(() => '');
      return text
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line) as ScriptedCall);
    },
  };
}
