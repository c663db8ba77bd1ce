import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import type { LivePage } from './live-page.ts';
import { createWatchers, type Watcher } from './watchers.ts';

class Reader implements Watcher {
  readonly got: Uint8Array[] = [];
  writableLength = 0;
  isDestroyed = false;
  write(bytes: Uint8Array): void {
    this.got.push(bytes);
  }
  end(): void {}
  destroy(): void {
    this.isDestroyed = true;
  }
  get updates(): LivePage[] {
    const texts = this.got.map((bytes) => Buffer.from(bytes).toString()).filter((text) => text.startsWith('data: '));
    return texts.map((text) => JSON.parse(text.slice('data: '.length)) as LivePage);
  }
  /** Sections of each update. */
  get sections(): string[][] {
    return this.updates.map(({ sections }) => [...sections]);
  }
}

const page = (...sections: string[]): LivePage => ({
  name: 'digits',
  title: 'digits',
  sections,
  lost: '',
  isOver: false,
});

it('live page clients receive the whole page first, and then only changed sections', () => {
  const watchers = createWatchers();
  const [one, other] = [new Reader(), new Reader()];
  watchers.add(one);
  watchers.add(other);
  watchers.show(page('a', 'b'), 0);
  watchers.show(page('a', 'b'), 1000);
  watchers.show(page('a', 'c'), 2000);
  assert.deepEqual(one.sections, [['a', 'b'], ['c']]);
  assert.ok(one.got.every((bytes, i) => bytes === other.got[i]));
});

it('a slow client skips page updates, and a stalled client is disconnected', () => {
  const watchers = createWatchers();
  const [slow, gone] = [new Reader(), new Reader()];
  for (const reader of [slow, gone]) {
    watchers.add(reader);
    watchers.show(page('a', 'b'), 0);
    reader.writableLength = 1;
  }
  for (const [i, text] of ['c', 'd', 'e'].entries()) watchers.show(page('a', text), 1000 * i);
  assert.deepEqual(slow.sections, [['a', 'b']]);
  slow.writableLength = 0;
  watchers.show(page('a', 'e'), 4000);
  assert.deepEqual(slow.sections, [
    ['a', 'b'],
    ['a', 'e'],
  ]);
  watchers.show(page('a', 'e'), 30_000);
  assert.deepEqual([slow.isDestroyed, gone.isDestroyed], [false, true]);
});

it('a slow client that skipped updates receives the current page once it catches up', () => {
  const second = fc.record({
    texts: fc.tuple(fc.nat(2), fc.nat(2)),
    title: fc.constantFrom('digits', 'digits failed'),
    isOver: fc.boolean(),
    isReading: fc.boolean(),
  });
  fc.assert(
    fc.property(fc.array(second, { maxLength: 20 }), (seconds) => {
      const watchers = createWatchers();
      const reader = new Reader();
      watchers.add(reader);
      for (const [i, { texts, isReading, ...rest }] of seconds.entries()) {
        const sections = texts.map((text, section) => `${section}: ${text}`);
        reader.writableLength = isReading ? 0 : 1;
        watchers.show({ ...page(...sections), ...rest }, 1000 * i);
        if (!isReading) continue;
        const seen = new Map(reader.sections.flat().map((text) => [text[0], text]));
        const { title, isOver } = reader.updates.at(-1) as LivePage;
        assert.deepEqual({ sections: [...seen.values()], title, isOver }, { sections, ...rest });
      }
    }),
  );
});

it('live page clients receive a keep-alive at least every five seconds', () => {
  const watchers = createWatchers();
  const reader = new Reader();
  watchers.add(reader);
  const sentAt: number[] = [];
  for (let second = 0; second <= 12; second++) {
    const before = reader.got.length;
    watchers.show(page('a'), 1000 * second);
    if (reader.got.length > before) sentAt.push(second);
  }
  assert.deepEqual([sentAt, reader.sections], [[0, 5, 10], [['a']]]);
});

it('a client that stops reading page updates is disconnected after thirty seconds', () => {
  const watchers = createWatchers();
  const reader = new Reader();
  watchers.show(page('a', 'b'), 100_000);
  watchers.add(reader);
  watchers.show(page('a', 'b'), 101_000);
  watchers.show(page('a', 'c'), 120_000);
  assert.deepEqual(reader.sections, [['a', 'b'], ['c']]);
  reader.writableLength = 1;
  const isGoneAt = (now: number): boolean => {
    watchers.show(page('a', 'c'), now);
    return reader.isDestroyed;
  };
  assert.deepEqual([149_999, 150_000].map(isGoneAt), [false, true]);
});
