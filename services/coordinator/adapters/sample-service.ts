// Serves samples over gRPC to trainers without a copy of the dataset. Only samples in the manifest are served, by split
// and row. Small files are batched and large files are chunked, so a call holds only a few messages in memory.

import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { columnsOf, type DataManifest, type SetName, setNames } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { readSampleFile, readSamplePieces, type SampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { reasonOf } from '@thaw/common/network/fetch-failure.ts';
import { isPermanent } from '@thaw/common/network/request-retries.ts';
import { errorStatus } from '@thaw/common/wire/server/error-status.ts';
import { drained } from '@thaw/common/wire/server/send-chunks.ts';
import { type IsObjectFault, objectFaultCheck } from '@thaw/datasets/remote/object-faults.ts';
import type { SamplePart } from '@thaw/proto/gen/thaw/v1/SamplePart.ts';
import type { SamplesHandlers } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import type { SamplesRequest__Output } from '@thaw/proto/gen/thaw/v1/SamplesRequest.ts';
import { pMapIterable } from 'p-map';

export interface ServedData {
  readonly manifest: DataManifest;
  /** Folder that the manifest's relative paths start from. */
  readonly dataRoot: string;
  /** Access to samples in a bucket or on a web server. */
  readonly remote?: RemoteFiles;
}

export interface SampleTraffic {
  /** Records traffic. `samples` counts the samples that were sent completely. */
  samplesServed(samples: number, bytes: number): void;
}

/** Maximum sample bytes per message. A larger sample spans several messages. */
const messageBytes = 512 * 1024;
const messageSamplesMax = 256;
const requestRowsMax = 4096;
const concurrentFolders = 4;

export function createSampleService(data: ServedData, traffic: SampleTraffic): SamplesHandlers {
  const remote = data.remote && { ...data.remote, isObjectFault: objectFaultCheck(data.remote, data.manifest) };
  return {
    async Fetch(call) {
      try {
        for await (const { parts, samples } of messagesOf(data, remote, call.request)) {
          if (call.cancelled) return;
          const more = call.write({ parts });
          traffic.samplesServed(
            samples,
            parts.reduce((bytes, part) => bytes + part.data.length, 0),
          );
          if (!more) await drained(call);
        }
        call.end();
      } catch (thrown) {
        call.emit('error', errorStatus(thrown));
      }
    },
  };
}

type Part = SamplePart & { readonly data: Buffer };

interface Remote extends RemoteFiles {
  readonly isObjectFault: IsObjectFault;
}

interface Message {
  readonly parts: Part[];
  /** Number of samples whose last byte is in the message. */
  readonly samples: number;
}

interface RequestedFile extends SampleFile {
  readonly row: number;
  /** The sample's path in the manifest. */
  readonly path: string;
  /** The file stamp in the manifest, from size and modification time or from the ETag. */
  readonly stamp: string | undefined;
}

async function* messagesOf(
  data: ServedData,
  remote: Remote | undefined,
  request: SamplesRequest__Output,
): AsyncGenerator<Message> {
  const files = filesOf(data, request);
  let { offset } = request;
  // Samples of the previous task are always on this machine.
  if (remote && request.set !== 'retention') {
    // A folder of frames has no URL, so this process assembles its video.
    if (files.some(({ path }) => isFrameFolder(path))) yield* assembledParts(files, remote, offset);
    else if (!request.wantsBytes)
      yield { parts: await Promise.all(files.map((file) => addressPart(file, remote))), samples: 0 };
    else for (const file of files) yield* remoteParts(upTo(file, request.end), remote, file === files[0] ? offset : 0);
    return;
  }
  for (let at = 0; at < files.length; offset = 0) {
    const together = offset > 0 ? [] : nextSmallFiles(files, at);
    if (together.length > 0) {
      const parts = await Promise.all(together.map(wholePart));
      yield { parts, samples: parts.filter(({ unreadable }) => !unreadable).length };
    } else yield* largeParts(files[at] as RequestedFile, offset);
    at += Math.max(1, together.length);
  }
}

/** Resolves the requested files. Throws BlobNotFound for samples that are not in the manifest. */
function filesOf(
  { manifest, dataRoot }: ServedData,
  { dataDigest, set, rows }: SamplesRequest__Output,
): readonly RequestedFile[] {
  const notFound = (found: string, expected: string): ThawError =>
    new ThawError('BlobNotFound', `found ${found}; expected ${expected}`);
  if (dataDigest !== manifest.digest)
    throw notFound(`a request for dataset ${dataDigest}`, `dataset ${manifest.digest}`);
  if (rows.length > requestRowsMax) throw notFound(`${rows.length} samples in a call`, `at most ${requestRowsMax}`);
  const name = setNames.find((known): known is SetName => known === set && manifest.sets[known] !== undefined);
  if (!name) throw notFound(`a request for the split "${set}"`, "one of the job's splits");
  const count = manifest.sets[name]?.ids.length ?? 0;
  return rows.map((row) => {
    if (row >= count) throw notFound(`row ${row} of the ${set} split`, `a row below ${count}`);
    const { paths, stamps } = columnsOf(manifest, name);
    const listed = { row, path: paths.at(row) as string, stamp: stamps?.at(row) };
    return { ...sampleFile(manifest, dataRoot, { set: name, index: row }), ...listed };
  });
}

async function addressPart(file: RequestedFile, remote: RemoteFiles): Promise<Part> {
  const { row, path, stamp = '', offset, bytes = 0 } = file;
  const piece = offset !== undefined && { offset, bytes };
  try {
    const address = { url: await remote.addressOf(path), stamp: remote.hasEtags ? stamp : '', ...piece };
    return { row, totalBytes: 0, data: Buffer.alloc(0), address };
  } catch (thrown) {
    return unreadablePart(file, thrown);
  }
}

async function* assembledParts(
  files: readonly RequestedFile[],
  remote: Remote,
  offset: number,
): AsyncGenerator<Message> {
  const read = async (file: RequestedFile) => ({
    file,
    video: await remote.read(file).catch((thrown: unknown) => refusedPart(file, remote, thrown)),
  });
  for await (const { file, video } of pMapIterable(files, read, { concurrency: concurrentFolders })) {
    if (!Buffer.isBuffer(video)) {
      yield { parts: [video], samples: 0 };
      continue;
    }
    for (let at = file === files[0] ? offset : 0; at < video.length; at += messageBytes) {
      const part = { row: file.row, totalBytes: video.length, data: video.subarray(at, at + messageBytes) };
      yield { parts: [part], samples: Number(at + messageBytes >= video.length) };
    }
  }
}

function upTo(file: RequestedFile, end: number): RequestedFile {
  return end > 0 ? { ...file, offset: file.offset ?? 0, bytes: Math.min(end, file.bytes ?? end) } : file;
}

/** Relays a sample as it arrives. The last part is never empty, so a broken call never resumes at the file's end. */
async function* remoteParts(file: RequestedFile, remote: Remote, offset: number): AsyncGenerator<Message> {
  const { row } = file;
  let totalBytes = offset;
  let data: Buffer = Buffer.alloc(0);
  try {
    for await (const chunk of remote.stream(file, offset)) {
      for (let at = 0; at < chunk.length; at += messageBytes) {
        if (data.length > 0) yield { parts: [{ row, isOpenEnded: true, data }], samples: 0 };
        data = Buffer.from(chunk.subarray(at, at + messageBytes));
      }
      totalBytes += chunk.length;
    }
    yield { parts: [{ row, totalBytes, data }], samples: 1 };
  } catch (thrown) {
    const transient = { row, data: Buffer.alloc(0), unreadable: { message: reasonOf(thrown), isTransient: true } };
    yield { parts: [isPermanent(thrown) ? await refusedPart(file, remote, thrown) : transient], samples: 0 };
  }
}

/** Only this process can tell that an object is at fault, and not the trainer's node or the whole bucket. */
async function refusedPart(file: RequestedFile, { isObjectFault }: Remote, thrown: unknown): Promise<Part> {
  // The list of bad samples names the file already.
  const reason = toThawError(thrown).message.replace(/^.*? cannot be read: /, '');
  return isObjectFault(thrown).then(
    (isFault) => unreadablePart(file, isFault ? new ThawError('SampleUnavailable', reason) : thrown),
    (outage: unknown) => unreadablePart(file, outage),
  );
}

/** Small files from `at` on that fit into one message; none if the first one is large. */
function nextSmallFiles(files: readonly RequestedFile[], at: number): readonly RequestedFile[] {
  let bytes = 0;
  let end = at;
  while (end < files.length && end - at < messageSamplesMax) {
    bytes += files[end]?.bytes ?? messageBytes;
    if (bytes > messageBytes) break;
    end += 1;
  }
  return files.slice(at, end);
}

async function wholePart(file: RequestedFile): Promise<Part> {
  try {
    const data = await readSampleFile(file);
    return { row: file.row, totalBytes: data.length, data };
  } catch (thrown) {
    return unreadablePart(file, thrown);
  }
}

async function* largeParts(file: RequestedFile, offset: number): AsyncGenerator<Message> {
  const { row, bytes: totalBytes = 0 } = file;
  let at = offset;
  try {
    for await (const data of readSamplePieces(file, { offset, pieceBytes: messageBytes })) {
      at += data.length;
      yield { parts: [{ row, totalBytes, data }], samples: at === totalBytes ? 1 : 0 };
    }
  } catch (thrown) {
    yield { parts: [unreadablePart(file, thrown)], samples: 0 };
  }
}

/** Reports an unreadable sample with the error that a trainer would get for a local file. */
function unreadablePart({ row }: RequestedFile, thrown: unknown): Part {
  const { code, message } = toThawError(thrown);
  return { row, totalBytes: 0, data: Buffer.alloc(0), unreadable: { code, message } };
}
