import assert from 'node:assert/strict';
import { it } from 'node:test';
import { disconnectedCodes, errorCatalogue, errorCodeOf } from './catalogue.ts';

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
    ...['NotUploaded', 'OutOfMemory', 'StorageFailed', 'TrainerLost'],
  ]);
});

it('BlobNotFound, CoordinatorLost and TermSuperseded are the only error codes that mean a disconnect', () => {
  assert.deepEqual(disconnectedCodes.toSorted(), ['BlobNotFound', 'CoordinatorLost', 'TermSuperseded']);
});

it('the SettingInvalid and SetupMissing errors each suggest their own remedy', () => {
  assert.equal(errorCodeOf('SettingInvalid'), 'SettingInvalid');
  assert.match(errorCatalogue.SettingInvalid.remedy, /setting.*port/);
  assert.match(errorCatalogue.SetupMissing.remedy, /thaw doctor/);
});

it('the help text of the NothingLeft error mentions the retention.maxDrop and --finish options', () => {
  const { summary, remedy } = errorCatalogue.NothingLeft;
  for (const text of [summary, remedy]) assert.match(text, /retention\.maxDrop.*--finish/);
});
