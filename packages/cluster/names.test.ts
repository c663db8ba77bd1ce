import assert from 'node:assert/strict';
import { test } from 'node:test';
import { baseName, resultFolder, roleName, trainerSelector } from './names.ts';

const job = { name: 'flowers', uid: '1a2-b3c4d-5e6f' };

test("Kubernetes object names consist of the job name, five characters of the job's UID and the role", () => {
  assert.equal(baseName(job), 'flowers-1a2b3');
  assert.equal(roleName(job, 'broker'), 'flowers-1a2b3-broker');
});

test("a cluster job's output folder is jobs/NAMESPACE/NAME", () => {
  assert.equal(resultFolder('team', 'flowers'), 'jobs/team/flowers');
});

test("the trainer label selector matches the job's UID and the trainer role", () => {
  assert.equal(trainerSelector('u1'), 'thaw.dev/job-uid=u1,thaw.dev/role=trainer');
});
