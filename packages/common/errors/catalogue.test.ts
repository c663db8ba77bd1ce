import assert from 'node:assert/strict';
import { it } from 'node:test';
import { errorCatalogue, errorCodeOf } from './catalogue.ts';

for (const [text, code] of [
  ['BrokerLost', 'BrokerLost'],
  ['', 'Internal'],
  ['brokerlost', 'Internal'],
  ['toString', 'Internal'],
  ['__proto__', 'Internal'],
] as const) {
  it(`the error code string "${text}" is parsed as ${code}`, () => assert.equal(errorCodeOf(text), code));
}

it('only transient errors are retryable', () => {
  const worthIt = Object.entries(errorCatalogue).flatMap(([code, { retryable }]) => (retryable ? [code] : []));
  assert.deepEqual(worthIt.toSorted(), [
    ...['BlobCorrupt', 'BlobNotFound', 'BrokerLost', 'BucketUnavailable', 'ClusterFailed', 'CoordinatorLost'],
    ...['NotUploaded', 'OutOfMemory', 'StorageFailed', 'TrainerHung', 'TrainerLost'],
  ]);
});

it('the errors for an invalid setting and for a missing component each suggest their own fix', () => {
  assert.equal(errorCodeOf('SettingInvalid'), 'SettingInvalid');
  assert.match(errorCatalogue.SettingInvalid.remedy, /setting.*port/);
  assert.match(errorCatalogue.SetupMissing.remedy, /thaw doctor/);
});

it('the error for having no trained weights to export names the options that can cause it', () => {
  const { summary, remedy } = errorCatalogue.NothingLeft;
  for (const text of [summary, remedy]) assert.match(text, /retention\.maxDrop.*--finish/);
});
