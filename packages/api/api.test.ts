import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { shellPrograms } from '../setup/testing/shell-programs.ts';
import { withJobFile } from './job-file.ts';
import { load } from './model.ts';
import { plan } from './plan.ts';
import { type RunEvent, resume, run } from './run.ts';
import { ThawError } from './thaw-error.ts';

/** Options that run `program` instead of the CLI. It receives the arguments as `args`. */
async function insteadOfThaw(context: TestContext, program: string) {
  const cwd = await temporaryFolder(context);
  const file = path.join(cwd, 'instead.mjs');
  const isThaw = "process.argv[1]?.endsWith('start.mjs')";
  await writeFile(file, `if (${isThaw}) {\nconst args = process.argv.slice(2);\n${program}\n}\n`);
  return { cwd, env: { NODE_OPTIONS: `--import=${pathToFileURL(file)}` } };
}

const tellArguments = "console.log(JSON.stringify({ kind: 'x', args }));\nprocess.exit(0);";

async function eventsOf(events: AsyncIterable<RunEvent>): Promise<readonly (RunEvent & { args?: string[] })[]> {
  const all: RunEvent[] = [];
  for await (const event of events) all.push(event);
  return all;
}

test('API options map to CLI flags', async (context) => {
  const options = await insteadOfThaw(context, tellArguments);
  const all = { ...options, trainers: 2, out: 'o', overwrite: true, fresh: true, set: { 'train.seed': 2 } };
  const [[full], [plain], [resumed], planned] = await Promise.all([
    eventsOf(run('job.yaml', all)),
    eventsOf(run('job.yaml', options)),
    eventsOf(resume('out/a', { ...options, finish: true })),
    plan('job.yaml', { ...options, trainers: 3 }) as unknown as Promise<{ readonly args: readonly string[] }>,
  ]);
  const given = ['--trainers', '2', '--out', 'o', '--overwrite', '--fresh', '--set', 'train.seed=2'];
  assert.deepEqual(full?.args, ['run', 'job.yaml', '--json', ...given]);
  assert.deepEqual(plain?.args, ['run', 'job.yaml', '--json']);
  assert.deepEqual(resumed?.args, ['run', '--resume', 'out/a', '--finish', '--json']);
  assert.deepEqual(planned.args, ['plan', 'job.yaml', '--json', '--trainers', '3']);
});

test('a failed API call throws a ThawError with the error code and message that the CLI printed', async (context) => {
  const failed = { kind: 'runEnded', outcome: 'failed', code: 'DataInvalid', message: 'no samples' };
  const telling = await insteadOfThaw(
    context,
    `console.log(${JSON.stringify(JSON.stringify(failed))});\nprocess.exit(1);`,
  );
  await assert.rejects(eventsOf(run('a', telling)), { name: 'ThawError', code: 'DataInvalid', message: 'no samples' });
  const said = "console.error('a warning\\nerror [JobInvalid] found\\nnothing');\nprocess.exit(2);";
  const silent = await insteadOfThaw(context, said);
  await assert.rejects(plan('a', silent), { code: 'JobInvalid', message: 'found\nnothing' });
  await assert.rejects(load('a', silent), { code: 'JobInvalid' });
  const odd = await insteadOfThaw(context, "console.error('error [Unheard] x');\nprocess.exit(1);");
  await assert.rejects(plan('a', odd), { code: 'Internal', message: 'error [Unheard] x' });
});

test('aborting an API call throws Cancelled, with the abort reason as the cause', async (context) => {
  const options = await insteadOfThaw(
    context,
    "process.on('SIGINT', () => process.exit(130));\nawait new Promise((r) => setTimeout(r, 60000));",
  );
  const reason = new Error('enough');
  await assert.rejects(plan('a', { ...options, signal: AbortSignal.abort(reason) }), {
    code: 'Cancelled',
    cause: reason,
  });
});

test('a job object is passed to the CLI in a temporary file that is deleted once the CLI responds', async (context) => {
  const cwd = await temporaryFolder(context);
  const seen: unknown[] = [];
  const work = async function* (file: string) {
    seen.push(path.dirname(file), JSON.parse(await readFile(file, 'utf8')));
    yield 1;
    yield 2;
  };
  for await (const item of withJobFile({ spec: { a: 1 } }, cwd, work)) seen.push(item, (await readdir(cwd)).length);
  assert.deepEqual(seen, [cwd, { spec: { a: 1 }, metadata: { name: 'job' } }, 1, 0, 2, 0]);
  const named = withJobFile({ metadata: { name: 'own' } }, cwd, async function* (file) {
    yield (JSON.parse(await readFile(file, 'utf8')) as { readonly metadata: object }).metadata;
  });
  assert.deepEqual((await named.next()).value, { name: 'own' });
  const missing = withJobFile({}, path.join(cwd, 'none'), async function* () {});
  await assert.rejects(missing.next(), { code: 'SourceNotFound' });
});

test('a ThawError exposes its name, code, message and cause', () => {
  const error = new ThawError('DataInvalid', 'x', { cause: 1 });
  assert.deepEqual([error.name, error.code, error.message, error.cause], ['ThawError', 'DataInvalid', 'x', 1]);
});

/** Options with which a shell script runs in place of the command line. */
async function shellForThaw(context: TestContext, script: string) {
  const node = `[ "$1" != --version ] || { echo v20.19.0; exit; }\n${script}`;
  const { folder, PATH } = await shellPrograms(context, { node });
  return { cwd: folder, env: { PATH } };
}

test('breaking out of a loop over run events interrupts the run and waits for a clean shutdown', async (context) => {
  const options = await shellForThaw(context, `trap ': > stored; exit 130' INT\necho '{"kind":"x"}'\nread -r _`);
  for await (const _event of run('a', options)) break;
  assert.ok((await readdir(options.cwd)).includes('stored'));
});

test('a run stopped by an abort signal throws Cancelled, with the abort reason as its cause', async (context) => {
  const last = JSON.stringify({ kind: 'runEnded', outcome: 'cancelled' }).replaceAll('"', '\\"');
  const options = await shellForThaw(context, `trap 'echo "${last}"; exit 130' INT\necho '{"kind":"x"}'\nread -r _`);
  const stopping = new AbortController();
  const events = run('a', { ...options, signal: stopping.signal });
  await events.next();
  stopping.abort('enough');
  await assert.rejects(events.next(), { code: 'Cancelled', message: 'the run was stopped', cause: 'enough' });
});

test('a command that cannot be spawned throws a ThawError', async () => {
  await assert.rejects(plan('a', { cwd: '/nowhere' }), { name: 'ThawError', message: /^cannot start \S+thaw: / });
});

test("the API's run() yields every event of a successful run, and ends after the CLI process exits", async (context) => {
  const events = [{ kind: 'x' }, { kind: 'runEnded', outcome: 'succeeded' }];
  const said = events.map((event) => `echo '${JSON.stringify(event)}'`).join('\n');
  const options = await shellForThaw(context, `${said}\nexec >&-\n: > ended`);
  assert.deepEqual(await eventsOf(run('a', options)), events);
  assert.ok((await readdir(options.cwd)).includes('ended'));
});

test('the API passes no CLI flags for options that the caller omits', async (context) => {
  const options = await shellForThaw(context, `printf '{"said":"%s"}\\n' "$*"`);
  assert.match(JSON.stringify(await plan('a', options)), / plan a --json"/);
  assert.match(JSON.stringify(await eventsOf(resume('a', options))), / run --resume a --json"/);
});

test('an API error message keeps just the end of a very long stderr output', async (context) => {
  const options = await shellForThaw(context, "printf 'first%019996dlast' 0 >&2\nexit 1");
  await assert.rejects(plan('a', options), { code: 'Internal', message: `${'0'.repeat(19_996)}last` });
});

test('the API writes concurrent job objects to separate temporary files, and cleans up after an error', async (context) => {
  const cwd = await temporaryFolder(context);
  const outer = withJobFile({}, cwd, (first) =>
    withJobFile({}, cwd, (second) => {
      assert.notEqual(second, first);
      throw new ThawError('JobInvalid', 'no task');
    }),
  );
  await assert.rejects(outer.next(), { message: 'no task' });
  assert.deepEqual(await readdir(cwd), []);
});

test('a run whose process exits unexpectedly throws an error with the stderr text, if any', async (context) => {
  for (const [script, message] of [
    ["echo ' Killed ' >&2", 'Killed'],
    ['echo >&2', /without an error message$/],
  ]) {
    const options = await shellForThaw(context, `echo '{"kind":"x"}'\n${script}\nexit 1`);
    await assert.rejects(eventsOf(run('a', options)), { code: 'Internal', message });
  }
});

test('a spawned CLI process is configured to exit with its parent process', async (context) => {
  const options = await shellForThaw(context, `printf '{\\n"ends": "%s"\\n}\\n' "$THAW_ENDS_WITH_STDIN"`);
  const { signal } = new AbortController();
  assert.deepEqual(await plan('a', { ...options, signal }), { ends: '1' });
  assert.deepEqual(getEventListeners(signal, 'abort'), []);
});
