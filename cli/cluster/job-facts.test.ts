import assert from 'node:assert/strict';
import { test } from 'node:test';
import { terminalCondition } from '@thaw/cluster/fine-tune-job.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { suggestNames } from './cluster-job.ts';
import { trainerProblemText, waitingText } from './follow-on-cluster.ts';
import { jobFacts, outputLocation, pageOfJob, sweepFacts } from './job-facts.ts';

const condition = (type: string, status: string, reason: string, message = '') =>
  ({ type, status, reason, message }) as never;

test("the CLI reads a running job's state, trainer counts and progress from its Kubernetes resource", () => {
  const { progress, ...facts } = jobFacts(aFineTuneJob());
  assert.deepEqual(facts, {
    out: 'pvc/thaw/jobs/team/digits',
    running: true,
    name: 'digits',
    namespace: 'team',
    state: 'Training',
    trainersReady: 1,
    trainersWanted: 2,
  });
  assert.deepEqual([progress?.stageName, progress?.epochInStage, progress?.ratio], ['block5', 2, 0.41]);
  assert.deepEqual([progress?.remainingSeconds, progress?.metrics.validationAccuracy], [83, 0.85]);
  assert.equal(jobFacts(aFineTuneJob({ spec: { suspend: true } })).trainersWanted, 0);
  assert.equal(jobFacts(aFineTuneJob({ status: null })).state, 'Pending');
});

test('the status of a finished cluster job says whether it succeeded, failed or was cancelled', () => {
  const ended = (type: string, reason: string) => {
    const result = { weightsDigest: 'sha256:9', metrics: { testMacroF1: '0.5', testLoss: '1', validationLoss: '2' } };
    const conditions = [condition('Running', 'False', 'Ended'), condition(type, 'True', reason, 'why')];
    return jobFacts(aFineTuneJob({ conditions, status: { result } as never }));
  };
  const done = ended('Complete', 'Completed');
  assert.deepEqual([done.state, done.running, done.trainersWanted, done.progress], ['Succeeded', false, 0, undefined]);
  assert.deepEqual([done.test, done.weightsDigest, done.code], [{ macroF1: 0.5, loss: 1 }, 'sha256:9', undefined]);
  assert.deepEqual([ended('Failed', 'Cancelled').state, ended('Failed', 'NonFinite').state], ['Cancelled', 'Failed']);
  assert.equal(ended('Failed', 'NonFinite').code, 'NonFinite');
});

test("a sweep's status lists the trials without the operator's internal fields", () => {
  const { metadata, apiVersion } = aFineTuneJob();
  const trial = { number: 1, state: 'running', standings: [], settings: 'rate 0.1' };
  const conditions = [condition('Running', 'False', 'Unschedulable', 'no room')];
  const status = { conditions, state: 'Training', tried: '0/4', training: 1, trials: [{ ...trial, places: [0.5] }] };
  const facts = sweepFacts({ apiVersion, kind: 'FineTuneSweep', metadata, spec: {}, status } as never);
  assert.deepEqual([facts.tried, facts.training, facts.trials], ['0/4', 1, [trial]]);
  assert.deepEqual([facts.code, facts.message, facts.best], ['Unschedulable', 'no room', undefined]);
});

test("a cluster job's status includes its output path and a port-forward command for the live dashboard", () => {
  const job = aFineTuneJob({ spec: { workspace: { pvc: 'mine' } } as never });
  assert.equal(outputLocation(job), 'pvc/mine/jobs/team/digits');
  const { url, command } = pageOfJob({ flags: ' -n team' }, job);
  const [, port] = /:(\d+)\/$/.exec(url) ?? [];
  assert.match(command, new RegExp(`^kubectl -n team port-forward deploy/\\S+-coordinator ${port}$`));
});

test('job status uses the Kubernetes conditions to explain what a job is waiting for', () => {
  const wordsFor = (...conditions: readonly never[]) => waitingText(aFineTuneJob({ conditions }));
  assert.match(waitingText(aFineTuneJob({ status: null })), /^waiting .*operator/);
  assert.equal(wordsFor(condition('Running', 'True', 'Training')), 'connecting to the coordinator');
  assert.equal(wordsFor(condition('Running', 'False', 'Unschedulable', 'no room')), 'Unschedulable: no room');
  assert.equal(wordsFor(condition('Running', 'False', 'Preparing')), 'Preparing');
  assert.equal(wordsFor(), 'training');
  assert.equal(wordsFor(condition('Complete', 'True', 'Completed')), '');
  const suspended = [
    condition('Suspended', 'True', 'Suspended', 'by its user'),
    condition('Running', 'False', 'Ended'),
  ];
  assert.equal(waitingText(aFineTuneJob({ spec: { suspend: true }, conditions: suspended })), 'Suspended: by its user');
  assert.equal(waitingText(aFineTuneJob({ conditions: suspended })), 'Ended');
  assert.match(waitingText(aFineTuneJob(), true), /^stage "block5", epoch 3, 41\.0 %/);
});

test('job status reports unschedulable trainers as a problem', () => {
  const troubleOf = (status: string, reason: string) =>
    trainerProblemText(aFineTuneJob({ conditions: [condition('Resizing', status, reason, 'x')] }));
  assert.equal(troubleOf('True', 'Unschedulable'), 'Unschedulable: x');
  assert.deepEqual([troubleOf('True', 'TrainersStarting'), troubleOf('False', 'Unschedulable')], ['', '']);
});

test('the CLI warns of preprocessing pods that do not work, and of trainers that would be rejected', () => {
  const troubleOf = (type: string, status: string, reason: string) =>
    trainerProblemText(aFineTuneJob({ conditions: [condition(type, status, reason, 'x')] }));
  assert.equal(troubleOf('Preprocessing', 'True', 'Unschedulable'), 'Unschedulable: x');
  assert.equal(troubleOf('Preprocessing', 'False', 'LeftToTrainers'), 'LeftToTrainers: x');
  assert.equal(troubleOf('TrainersBlocked', 'True', 'QuotaExceeded'), 'QuotaExceeded: x');
  assert.equal(troubleOf('TrainersBlocked', 'False', 'Accepted'), '');
  assert.equal(
    troubleOf('Preprocessing', 'True', 'MakingCopies') + troubleOf('Preprocessing', 'False', 'CopiesDone'),
    '',
  );
});

test('a job counts as failed if its Kubernetes condition is Failed=True, but not if it is Failed=False', () => {
  const end = (status: string) =>
    terminalCondition(aFineTuneJob({ conditions: [condition('Failed', status, 'NonFinite')] }));
  assert.deepEqual([end('True')?.reason, end('False')], ['NonFinite', null]);
  assert.match(suggestNames('digit', ['digits', 'films']), / digits\?$/);
  assert.match(suggestNames('digits', []), /none .*-n/);
  const names = (count: number) => Array.from({ length: count }, (_, i) => `${i}${i}${i}${i}`);
  assert.match(suggestNames('abcdefgh', names(10)), /: 0000, .*, 9999$/);
  assert.match(suggestNames('abcdefgh', names(12)), /9999, and 2 more$/);
});

test("a recurring job's desired trainer count is zero between runs", () => {
  const wanted = (isUnderWay: boolean) => jobFacts(aFineTuneJob({ status: { repeat: { isUnderWay } } })).trainersWanted;
  assert.deepEqual([wanted(true), wanted(false)], [2, 0]);
});

test("the CLI reads a cluster job's progress with or without the optional progress fields", () => {
  const progressOf = (more: object) => {
    const progress = { stage: 'head', epoch: 2, step: 7, percent: 50, ...more };
    return jobFacts(aFineTuneJob({ status: { progress } as never })).progress;
  };
  const least = { stageName: 'head', epochInStage: 1, step: 7, ratio: 0.5, metrics: {} };
  assert.deepEqual(progressOf({}), least);
  const more = { now: 'validating', advice: 'more trainers' };
  assert.deepEqual(progressOf(more), { ...least, ...more });
});

test('a sweep that has no status yet is reported as Pending with no trials', () => {
  const sweep = { ...aFineTuneJob({ status: null }), kind: 'FineTuneSweep' };
  const pending = { running: true, name: 'digits', namespace: 'team', state: 'Pending', trials: [] };
  assert.deepEqual(sweepFacts(sweep as never), pending);
  const best = { job: 'digits-2' };
  assert.deepEqual(sweepFacts({ ...sweep, status: { conditions: [], best } } as never), { ...pending, best });
});

test('job status does not treat suspension or normal trainer startup and shutdown as a problem', () => {
  assert.equal(waitingText(aFineTuneJob({ spec: { suspend: true } })), 'connecting to the coordinator');
  for (const reason of ['TrainersLeaving', 'Starting', 'Preparing', 'Gathering', 'Suspended']) {
    assert.equal(trainerProblemText(aFineTuneJob({ conditions: [condition('Resizing', 'True', reason)] })), '', reason);
  }
});

test('job status shows the SlowExchange condition (slow gradient exchange) as a warning', () => {
  const conditions = [condition('SlowExchange', 'True', 'ExchangeDominates', 'the remedy')];
  assert.equal(jobFacts(aFineTuneJob({ conditions })).warning, 'the remedy');
});
