import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { V1PodTemplateSpec } from '@kubernetes/client-node';
import { besideWorkspace } from '@thaw/common/cluster/restricted-pod.ts';
import { aJob } from '../testing/some-facts.ts';
import { settingsOf } from './settings.ts';
import { workloadOf } from './workload.ts';

const settings = settingsOf({ image: 'thaw', trainerImage: 'thaw-trainer' }, 'thaw-system');
const { trainers } = aJob().spec;
const own = { 'kubernetes.io/arch': process.arch === 'arm64' ? 'arm64' : 'amd64' };

/** The templates of broker, coordinator and trainers. */
function templates(changes: Parameters<typeof aJob>[0]): readonly V1PodTemplateSpec[] {
  const { podSets } = workloadOf(aJob(changes), settings, null).spec;
  return podSets.map(({ template }) => template as unknown as V1PodTemplateSpec);
}

it("every pod keeps to nodes with the operator's processor, unless its user says otherwise", () => {
  const selectors = (changes: Parameters<typeof aJob>[0]) => templates(changes).map(({ spec }) => spec?.nodeSelector);
  assert.deepEqual(selectors({}), [own, own, own]);
  const other = { 'kubernetes.io/arch': 'riscv64' };
  assert.deepEqual(
    selectors({ coordinator: { nodeSelector: { pool: 'cpu' } }, trainers: { ...trainers, nodeSelector: other } }),
    [{ ...own, pool: 'cpu' }, { ...own, pool: 'cpu' }, other],
  );
});

it('the pods that mount a workspace have its label, and no others', () => {
  const claims = (changes: Parameters<typeof aJob>[0]) =>
    templates(changes).map(({ metadata }) => metadata?.labels?.['thaw.dev/workspace']);
  assert.deepEqual(claims({ workspace: { pvc: 'own' } }), [undefined, 'own', undefined]);
  assert.deepEqual(claims({ trainers: { ...trainers, cache: { shared: 'file:team' } } }), [undefined, 'thaw', 'thaw']);
  assert.deepEqual(templates({ workspace: { pvc: 'own' } })[1]?.spec?.affinity, besideWorkspace('own'));
});
