import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import type { ServedPacks } from '@thaw/common/wire/client/feature-client.ts';
import type { BucketClient, Locate } from '@thaw/training/link/bucket-client.ts';
import { featureBucket } from './feature-bucket.ts';

test("a level's packs stay readable for 20 minutes after the coordinator is lost, however long it has run", async (context) => {
  const level = { key: 'level', name: 'copies', rowBytes: 1 };
  let minute = 0;
  context.mock.method(performance, 'now', () => 60_000 * minute);
  for (const lostAt of [1, 24, 49, 130]) {
    const coordinator = {
      list: async () => ['first', 'second'],
      locate: async () => (minute < lostAt ? String(minute) : assert.fail('the coordinator is down')),
    } as unknown as ServedPacks;
    const bucket = { read: async (locate: Locate) => Uint8Array.of(minute - Number(await locate(false))) };
    const store = featureBucket(coordinator, bucket as unknown as BucketClient);
    await store.list(level);
    for (minute = 0; minute < lostAt + 20; minute++) {
      const [age] = await store.read(level, [{ name: minute < lostAt ? 'first' : 'second', offset: 1, bytes: 1 }]);
      assert.ok(Number(age?.[0]) < 60);
      await turn();
    }
  }
});
