import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tarEntry, tarFile } from '../../../../test/support/fixtures/tar-file.ts';
import { tarMembers } from './tar-members.ts';

/** The members of these entries as `name content`, and how many bytes were read each time. */
async function membersOf(entries: readonly Buffer[], steps = { long: 4096, short: 512 }) {
  const bytes = Buffer.concat(entries);
  const [members, reads]: [string[], number[]] = [[], []];
  const read = async (position: number, length: number): Promise<Buffer> => {
    reads.push(length);
    return bytes.subarray(position, position + length);
  };
  for await (const member of tarMembers({ shown: 'a.tar', bytes: bytes.length, steps, read })) {
    const content = bytes.toString('utf8', member.offset, member.offset + member.bytes);
    members.push(`${member.name} ${member.isLink ? 'is a link' : content}`);
  }
  return { members, reads };
}

/** An entry with other bytes at an offset of its header, and a corrected checksum. */
function changed(entry: Buffer, at: number, bytes: string): Buffer {
  entry.write(bytes, at, 'latin1');
  const sum = entry
    .fill(' ', 148, 156)
    .subarray(0, 512)
    .reduce((all, byte) => all + byte, 0);
  entry.write(`${sum.toString(8).padStart(6, '0')}\0`, 148);
  return entry;
}

const long = `${'folder/'.repeat(20)}a.jpg`;
const [first, second] = [() => tarEntry('a', 'one'), tarEntry('b', 'two')];

const tars: readonly (readonly [what: string, entries: readonly Buffer[], members: readonly string[]])[] = [
  ['a GNU long name', [tarEntry('././@LongLink', `${long}\0`, 'L'), first()], [`${long} one`]],
  ['a name in pax records', [tarEntry('pax', '11 mtime=1\n16 path=é=.jpg\n', 'x'), first()], ['é=.jpg one']],
  ['a size in pax records', [tarEntry('pax', '9 size=3\n', 'x'), changed(first(), 124, '00000000000')], ['a one']],
  [
    'a base-256 size',
    [changed(tarEntry('a', 'x'.repeat(258)), 124, `\x80${'\0'.repeat(9)}\x01\x02`)],
    [`a ${'x'.repeat(258)}`],
  ],
  ['a space-padded size', [changed(first(), 124, '         3  ')], ['a one']],
  ['a blank size field for an empty file', [changed(tarEntry('a', ''), 124, '\0'.repeat(12))], ['a ']],
  [
    'the alternative type flags for regular files',
    [tarEntry('c', 'old', '\0'), tarEntry('d', 'whole', '7')],
    ['c old', 'd whole'],
  ],
  ['a POSIX name prefix', [changed(first(), 345, 'pets/cat')], ['pets/cat/a one']],
  ['GNU timestamps in the prefix field', [changed(changed(first(), 257, 'ustar  \0'), 345, '14712')], ['a one']],
  ['a name that fills its field', [tarEntry('n'.repeat(100), 'one')], [`${'n'.repeat(100)} one`]],
  [
    'folders and links',
    [tarEntry('d/', '', '5'), tarEntry('./h', '', '1'), tarEntry('/s', '', '2')],
    ['h is a link', 's is a link'],
  ],
  ['another tar concatenated before it', [tarFile({ a: 'one' })], ['a one']],
  ['a first member name that starts with the Parquet magic bytes', [tarEntry('PAR1_a.png', 'one')], ['PAR1_a.png one']],
];

for (const [what, entries, members] of tars) {
  test(`a tar may have ${what}`, async () => {
    assert.deepEqual((await membersOf([...entries, second])).members, [...members, 'b two']);
  });
}

test('the tar reader treats one megabyte of consecutive zero bytes as the end of the archive', async () => {
  const zeros = Buffer.alloc(2 ** 20);
  assert.deepEqual((await membersOf([first(), zeros, second])).members, ['a one']);
  assert.deepEqual((await membersOf([zeros.subarray(0, 1024), first(), zeros.subarray(512), second])).members, [
    'a one',
    'b two',
  ]);
});

test('a tar with a sparse file or a truncated header is rejected', async () => {
  for (const [entries, message] of [
    [[tarEntry('a', '', 'S')], /^a\.tar: a is a sparse .*--sparse$/],
    [[tarEntry('pax', '24 GNU.sparse.name=real\n', 'x'), first()], /^a\.tar: real is a sparse/],
    [[tarEntry('pax', '11 mtime=1\n22 GNU.sparse.major=1\n', 'x'), first()], /^a\.tar: a is a sparse/],
    [[first(), second.subarray(0, 511)], /^a\.tar is truncated: .*1535 bytes.*header, at byte 1024;/],
  ] as const)
    await assert.rejects(membersOf(entries), { code: 'DataInvalid', message });
});

test('a corrupt tar header is rejected with its offset', async () => {
  for (const corrupt of [first().fill('b', 0, 1), changed(first(), 124, '\x81')])
    await assert.rejects(membersOf([second, corrupt]), { code: 'DataInvalid', message: /^a\.tar: .* at byte 1024;/ });
});

test('listing a tar skips over the contents of large files', async () => {
  const entries = (bytes: number) => ['a', 'b', 'c', 'd', 'e'].map((name) => tarEntry(name, 'x'.repeat(bytes)));
  assert.deepEqual((await membersOf(entries(512))).reads, [4096, 4096]);
  assert.deepEqual((await membersOf([...entries(512), ...entries(512), ...entries(512)])).reads, Array(4).fill(4096));
  assert.deepEqual((await membersOf(entries(5000))).reads, [4096, 512, 512, 512, 512]);
});
