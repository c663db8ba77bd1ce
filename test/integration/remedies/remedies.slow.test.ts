// Follows every remedy of the error catalog word for word. A remedy that only repairs the environment must leave a run
// that resumes.

import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it, type TestContext } from 'node:test';
import { fakeTrials } from '@thaw/cli/sweep/testing/fake-trials.ts';
import { aSweepFile } from '@thaw/cli/sweep/testing/stored-sweep.ts';
import { type ErrorCode, errorCatalogue, errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { temporaryFolder, writeFiles } from '../../support/fixtures/temporary-folder.ts';
import { writeImages } from '../../support/fixtures/tiny-images.ts';
import { writeTinyJob } from '../../support/fixtures/tiny-job.ts';
import { natsServerFile, startNatsServer } from '../../support/nats-server.ts';
import { checkpointSteps, Project } from './project.ts';
import { type Way, ways } from './remedy-table.ts';

let nats: Awaited<ReturnType<typeof startNatsServer>>;
after(() => nats.stop());
const folder = await temporaryFolder({ after });
const template = path.join(folder, 'project');

before(async () => {
  const train = { microBatch: 3, optimizer: undefined, schedule: { stages: undefined, preset: 'lp-ft', epochs: 2 } };
  const images = { classes: ['circle', 'square'], perClass: 10, size: 8 };
  await writeTinyJob(template, { images, changes: { spec: { data: { shards: 2 }, train } } });
  await writeImages(path.join(template, 'old'), { ...images, classes: ['0'], seed: 99 });
  nats = await startNatsServer(natsServerFile() as string, ['-js', '-sd', path.join(folder, 'broker')]);
});

async function aProject(context: TestContext): Promise<Project> {
  const cwd = await temporaryFolder(context);
  await cp(template, cwd, { recursive: true });
  return new Project(cwd);
}

/** Brings the error about, and returns its message. */
async function provoke(project: Project, code: ErrorCode, way: Way): Promise<string> {
  const { given, isRefused, fault = { kind: 'broken', code, message: 'it failed' } } = way;
  if (given) await project.edit(given);
  const failure = isRefused ? null : await project.stop(fault);
  await way.damage?.(project);
  const failing = isRefused ? way.command : way.failing;
  const said = failing ? (await project.run(failing)).said : `[${failure?.code}] ${failure?.message}`;
  assert.ok(said.includes(`[${code}]`), said);
  return said;
}

/** Returns everything that the user has typed. */
async function follow(project: Project, way: Way, message: string): Promise<string[]> {
  const { parsed = [], check, command, from, survives = [] } = way;
  const edit = typeof way.edit === 'function' ? way.edit(message) : way.edit;
  await way.repair?.(project);
  if (edit) await project.edit(edit);
  for (const line of parsed) await project.parse(line);
  if (check) assert.equal((await project.run(check)).status, 0);
  const isResumed = from !== 'scratch';
  if (isResumed) assert.ok(await project.isContinuedOnCluster());

  const { job, said } = await project.run(command);
  assert.ok(job, said);
  const { resumed, cursor, plan } = job.state;
  const step = { ...checkpointSteps, rewound: 0, scratch: 0 }[from];
  assert.deepEqual([resumed.times > 0, cursor.step], [isResumed, step]);
  assert.equal(plan.corrections !== undefined, isResumed && edit !== undefined);
  if (survives[0]?.kind !== 'hello') job.join(1);
  for (const event of survives) job.dispatch(event);
  assert.equal(job.runToEnd().state.phase, 'Exporting', job.state.reason);
  return [edit?.replace('=', ': ') ?? '', ...parsed, check ?? '', command];
}

/** The quoted words that are neither Thaw's commands nor fields of a job. */
const otherWords = ['Xid', 'dmesg', 'kubectl', 'OUT/logs/nats-server.log', 'thaw.dev/allow-engine-change'];

function requireFollowed(code: ErrorCode, typed: readonly string[]): void {
  for (const [, quoted = ''] of errorCatalogue[code].remedy.matchAll(/`([^`]+)`/g))
    assert.ok(otherWords.includes(quoted) || typed.some((line) => line.includes(quoted)), `${quoted} was not followed`);
  // The same command refuses a folder that has an unfinished run.
  assert.doesNotMatch(errorCatalogue[code].remedy, /run again/i);
}

for (const [name, ofCode] of Object.entries(ways)) {
  it(`the remedy of ${name} works`, { timeout: 120_000 }, async (context) => {
    const [code, typed] = [errorCodeOf(name), [] as string[]];
    for (const way of ofCode) {
      const project = await aProject(context);
      await project.host(context, nats.url);
      typed.push(...(await follow(project, way, await provoke(project, code, way))));
    }
    requireFollowed(code, typed);
  });
}

it('the remedy of SweepFailed works', async (context) => {
  const start = 'thaw run sweep.yaml --out OUT';
  const [resume, restart] = ['thaw run --resume OUT', `${start} --overwrite`];
  for (const command of [resume, restart]) {
    const project = await aProject(context);
    const writeSweep = (...values: number[]) =>
      writeFiles(project.cwd, { 'sweep.yaml': aSweepFile({ failuresMax: 0, parameters: { 'train.l2': { values } } }) });
    let isRepaired = false;
    project.env = (await fakeTrials(context, ({ number }) => (number === 3 && !isRepaired ? 'fails' : 5))).env;
    await writeSweep(0.1, 0.2, 0.3);
    assert.match((await project.run(start)).said, /SweepFailed/);
    if (command === resume) isRepaired = true;
    else await writeSweep(0.1, 0.2);
    const { status, said } = await project.run(command);
    assert.equal(status, 0, said);
  }
  requireFollowed('SweepFailed', [resume, restart]);
});
