// Lends a command's samples in buckets as local files, with the scheduler, disk budget and retries of training. A
// borrower releases a file as soon as it is decoded, so a batch of long videos may be larger than the budget.

import { rmSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import path from 'node:path';
import { bytesOnDisk, downloadBudget } from '@thaw/common/data/download-budget.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import type { RemoteSample } from '@thaw/common/data/remote-files.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { copySample, pieceBytes } from '@thaw/datasets/remote/local-copy.ts';
import { faultCheckAmong, type IsObjectFault, isRefusal } from '@thaw/datasets/remote/object-faults.ts';
import { filesOf } from '@thaw/datasets/remote/remote-files.ts';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import { type DownloadedFile, DownloadScheduler, type FileLease } from '@thaw/training/data/download-scheduler.ts';
import { semaphore } from '@thaw/training/data/semaphore.ts';
import { bufferedBytesMax, requestsMax } from '@thaw/training/link/bucket-client.ts';
import type { SampleLocation } from '../process/messages.ts';
import type { InputBuckets, SampleObject } from './input-buckets.ts';
import type { SampleAccess } from './named-file.ts';

type WantedObject = SampleObject & { readonly key: string };

/** The samples that may be read ahead. Their downloads are repeated after a kill. */
const followingMax = 32;
/** How far a request may be ahead of the previous one, because several processes take turns. */
const skippedMax = 1024;
/** Fewer objects cannot show whether the whole bucket is denied, so each refusal is reported by itself. */
const witnessesMin = 12;

export class InputDownloads implements SampleAccess {
  /** Inspects a downloaded file before it is lent. */
  onDownloaded: (key: string, file: string) => Promise<void> = async () => undefined;
  readonly #buckets: InputBuckets;
  readonly #folder: string;
  readonly #withBuffer = semaphore(bufferedBytesMax);
  /** The errors by key. Read-ahead would otherwise request these objects again and again. */
  readonly #unavailable = new Map<string, ThawError>();
  #scheduler: DownloadScheduler<WantedObject> | undefined;
  #isObjectFault: IsObjectFault = async () => true;
  #order: readonly SampleLocation[] = [];
  #next = 0;
  /** The objects of the samples from `#next` on. */
  #following: (WantedObject | undefined)[] = [];
  #files = 0;

  constructor(buckets: InputBuckets, folder: string) {
    this.#buckets = buckets;
    this.#folder = folder;
  }

  /** Announces the order in which samples will be requested. The first call determines the budget. */
  expect(samples: readonly SampleLocation[]): void {
    const order = samples.filter(({ file }) => isMountedPath(file));
    [this.#order, this.#next, this.#following] = [order, 0, []];
    if (order.length > 0) this.#scheduler ??= this.#schedulerFor(order);
  }

  /** Requests a sample that has a mounted path. */
  readonly lend = (sample: SampleLocation): FileLease => {
    const wanted = this.#wanted(sample);
    this.#advanceTo(sample);
    if (!wanted) return { path: Promise.reject(new ThawError('SampleUnavailable', 'does not exist')), release() {} };
    this.#scheduler ??= this.#schedulerFor([sample]);
    return this.#scheduler.request(
      [wanted],
      this.#following.filter((one) => one !== undefined),
    )[0] as FileLease;
  };

  async withLocal<T>(sample: SampleLocation, work: (local: SampleLocation) => Promise<T>): Promise<T> {
    if (!isMountedPath(sample.file)) return work(sample);
    const lease = this.lend(sample);
    return lease.path.then((file) => work({ file })).finally(lease.release);
  }

  #wanted(sample: SampleLocation): WantedObject | undefined {
    const object = this.#buckets.objectOf(sample);
    return object && { ...object, key: downloadKey(sample) };
  }

  #advanceTo({ file, piece }: SampleLocation): void {
    const upcoming = this.#order.slice(this.#next, this.#next + skippedMax);
    const passed = 1 + upcoming.findIndex((one) => one.file === file && one.piece?.offset === piece?.offset);
    this.#next += passed;
    this.#following.splice(0, passed);
    for (const one of this.#order.slice(this.#next + this.#following.length, this.#next + followingMax))
      this.#following.push(this.#wanted(one));
  }

  #schedulerFor(samples: readonly SampleLocation[]): DownloadScheduler<WantedObject> {
    const distinct = [...new Map(samples.map((one) => [downloadKey(one), one])).values()];
    const listed = distinct.filter((one) => this.#buckets.objectOf(one));
    const objectAt = (index: number) => this.#buckets.objectOf(listed[index] as SampleLocation) as SampleObject;
    const read = (object: RemoteSample) => filesOf((object as SampleObject).root, true).read(object);
    if (listed.length >= witnessesMin) this.#isObjectFault = faultCheckAmong({ read }, listed.length, objectAt);
    const sizes = Float64Array.from(listed, (_, index) => bytesOnDisk(objectAt(index).bytes)).sort();
    return new DownloadScheduler<WantedObject>(
      { download: (object) => this.#download(object), remove: (file) => rmSync(file, { force: true }) },
      downloadBudget(sizes),
    );
  }

  async #download(object: WantedObject): Promise<DownloadedFile> {
    const { key, bytes, offset } = object;
    if (this.#unavailable.has(key)) throw this.#unavailable.get(key);
    const extension = offset === undefined && !isFrameFolder(object.path) ? path.extname(object.path) : '';
    const file = path.join(this.#folder, `download-${this.#files++}${extension}`);
    const bufferBytes = Math.max(bufferedBytesMax / requestsMax, Math.min(bytes, pieceBytes));
    try {
      await this.#withBuffer(bufferBytes, () => copyObject(object, file));
    } catch (thrown) {
      await rm(file, { force: true });
      if (!isRefusal(thrown) || !(concernsOneObject(thrown) || (await this.#isObjectFault(thrown)))) throw thrown;
      this.#unavailable.set(key, new ThawError('SampleUnavailable', `cannot be downloaded: ${thrown.message}`));
      throw this.#unavailable.get(key);
    }
    await this.onDownloaded(key, file);
    return { path: file, bytes };
  }
}

/** The same for all time ranges of a video. */
export function downloadKey({ file, piece }: SampleLocation): string {
  return piece ? `${file}\0${piece.offset}` : file;
}

/** Throws StorageFailed, or the errors of a bucket. */
export async function copyObject(object: SampleObject, file: string): Promise<void> {
  try {
    const handle = await open(file, 'w');
    await copySample(filesOf(object.root, true), object, handle).finally(() => handle.close());
  } catch (thrown) {
    throw storageFailed(thrown, path.dirname(file), `downloading ${object.root.fileAt(object.path).shown}`);
  }
}

/** Whether the object is replaced, deleted or archived. However many are, the others are still worth reading. */
function concernsOneObject({ code, data, message }: ThawError): boolean {
  return code === 'DataInvalid' || data.status === 404 || message.includes('InvalidObjectState');
}
