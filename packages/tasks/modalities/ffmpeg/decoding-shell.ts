// Runs ffmpeg on one or a few videos at a time under resource limits, so that no file can crash this process. Forking a
// trainer that holds gigabytes blocks it for tenths of a second while its page tables are copied. A long-lived helper
// shell starts ffmpeg in half a millisecond instead.

import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync, unlinkSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { BadSample, DecoderLimitExceeded } from '@thaw/common/errors/bad-sample.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Content } from '../modality.ts';
import { expandInput, firstErrorOf, firstVideoFd, type VideoInput } from './ffmpeg-cli.ts';
import { guardMemory } from './memory-guard.ts';

export interface DecodingLimits {
  /** CPU time limit per run. On a busy machine, wall-clock time does not reflect the cost of a file. */
  readonly cpuSeconds: number;
  /** Wall-clock limit per run, for a deadlocked decoder. */
  readonly seconds: number;
  readonly memoryBytes: number;
  /** Lowers the decoder's CPU priority, as for `nice`. */
  readonly niceness?: number;
}

export interface Decoded {
  /** ffmpeg's stdout; complete if the run succeeded. */
  readonly output: Buffer;
  readonly succeeded: boolean;
  /** The beginning of ffmpeg's stderr. */
  readonly stderr: string;
}

export interface RunLimits {
  /** Overrides the wall-clock limit. */
  readonly seconds?: number;
  /** Overrides the length of the captured stderr. */
  readonly stderrBytes?: number;
}

/**
 * Maximum length of the captured stderr. It is generous because file metadata, such as a title, precedes the errors.
 */
export const stderrLengthMax = 65_536;

/**
 * The shell script. For each input line it sources the file `run` and prints the exit status. ffmpeg receives the
 * videos as file descriptors and may open nothing else. ffmpeg passes every frame through a pipeline of threads; batch
 * scheduling (`chrt`) stops them from preempting each other, which saves 10% of CPU time. Outside a container, Linux
 * schedules sessions before processes, so the niceness is also set on the shell's autogroup.
 *
 * The parent process never writes to descriptor 3, which therefore ends only when that process does, even by SIGKILL.
 * A background job waits for that, deletes the folder and kills the process group. The loop cannot do so itself while
 * it waits for a blocked decoder.
 */
const program = `trap '' HUP
chrt -b -p 0 $$ >/dev/null 2>&1
[ "$5" = 0 ] || { renice -n "$5" -p $$; echo "$5" >/proc/$$/autogroup; } >/dev/null 2>&1
cd "$2" || exit 1
(read -r _ <&3; cd /; rm -rf "$2" || rm -rf "$2"; kill -s KILL 0) >/dev/null &
exec 3<&-
while read -r _; do
  (ulimit -S -t "$3"; ulimit -v "$4" 2>/dev/null; . ./run) >output 2>said </dev/null
  echo $?
done`;

/** The share of the memory limit that suffices for an ordinary video: 512 MiB by default, or forty 4K frames. */
const ordinaryMemoryShare = 1 / 6;

/** Exit statuses of ffmpeg, and those that the shell reports for a program killed by a signal. */
const statuses = { interrupted: 255, notRun: 126, notFound: 127, abort: 134, killed: 137, segmentation: 139 } as const;
/** Errors caused by the machine rather than the file: ffmpeg's message and the errno name. */
const systemErrors: readonly (readonly [pattern: RegExp, code: string])[] = [
  [/No space left on device/, 'ENOSPC'],
  [/Disk quota exceeded/, 'EDQUOT'],
  [/Read-only file system/, 'EROFS'],
  [/Too many open files/, 'EMFILE'],
];
const lacksThreads = /Resource temporarily unavailable|pthread_create/;
const lacksMemory = /Cannot allocate memory|[Oo]ut of memory|get_buffer\(\) failed/;
const isCrash = (status: number): boolean => status === statuses.segmentation || status === statuses.abort;

/** Where ffmpeg must write a run's output number `index`. run() returns the first one, and takeOutput() the others. */
export function outputTarget(index: number): string {
  return index === 0 ? 'pipe:1' : `output${index}`;
}

export class DecodingShell {
  readonly #folder: string;
  readonly #limits: DecodingLimits;
  readonly #shell: ChildProcess;
  readonly #pipes: readonly [requests: Socket, statuses: Socket, lifeline: Socket];
  /** Locations of the videos: temporary copies, or read-only files or byte ranges of files. */
  #videos: readonly VideoInput[] = [];
  #hasEnded = false;
  /** Receives the run's exit status, or null if the shell has exited. */
  #onExit: (status: number | null) => void = () => undefined;

  private constructor(ffmpeg: string, folder: string, limits: DecodingLimits) {
    this.#folder = folder;
    this.#limits = limits;
    const { cpuSeconds, memoryBytes, niceness = 0 } = limits;
    const scriptArguments = [ffmpeg, folder, ...[cpuSeconds, Math.floor(memoryBytes / 1024), niceness].map(String)];
    // The shell leads its own process group, so its children are killed with it and Ctrl-C reaches only the command.
    this.#shell = spawn('/bin/sh', ['-c', program, 'thaw-decoding', ...scriptArguments], {
      stdio: ['pipe', 'pipe', 'ignore', 'pipe'],
      detached: true,
      // Each thread's malloc arena would reserve 64 MiB of the limited address space, depending on the threads' timing.
      env: { PATH: '/usr/bin:/bin', MALLOC_ARENA_MAX: '1' },
    });
    const ended = (): void => {
      this.end();
      this.#onExit(null);
    };
    const [requests, statusLines, , lifeline] = this.#shell.stdio as unknown as [Socket, Socket, null, Socket];
    this.#pipes = [requests, statusLines, lifeline];
    this.#shell.on('error', ended).on('exit', ended);
    for (const pipe of this.#pipes) pipe.on('error', ended);
    statusLines.on('data', (status: Buffer) => this.#onExit(Number(status.toString())));
    this.#hold(false);
  }

  static async start(ffmpeg: string, limits: DecodingLimits): Promise<DecodingShell> {
    const folder = await mkdtemp(path.join(tmpdir(), 'thaw-video-')).catch((thrown: unknown) => {
      throw toThawError(thrown);
    });
    return new DecodingShell(ffmpeg, folder, limits);
  }

  /** Whether the shell can run commands; false once it has exited or been killed. */
  get isUsable(): boolean {
    return !this.#hasEnded;
  }

  /** Sets the input videos for subsequent runs, as bytes or absolute paths. A video may occur several times. */
  async setInputs(...videos: readonly Content[]): Promise<void> {
    this.#requireUsable();
    this.#videos = await Promise.all(
      videos.map(async (video, i) => {
        if (!(video instanceof Uint8Array)) return video;
        const copy = path.join(this.#folder, `video${videos.indexOf(video)}`);
        if (videos.indexOf(video) === i) await writeFile(copy, video);
        return copy;
      }),
    );
  }

  /** Like setInputs(), for any number of MP4 files that are not empty. A run fails on any other format. */
  async packInputs(videos: readonly Uint8Array[]): Promise<void> {
    this.#requireUsable();
    await writeFile(path.join(this.#folder, 'videos'), Buffer.concat(videos));
    let end = 0;
    this.#videos = videos.map(({ length: bytes }) => {
      end += bytes;
      return { file: 'videos', offset: end - bytes, bytes, isPacked: true };
    });
  }

  /**
   * Stores inputs that Thaw has made itself, each from its parts, and returns the options for each. Their number is not
   * limited by the descriptors. The run must name their format, so that ffmpeg does not probe them for a playlist.
   */
  async setOwnInputs(contents: readonly (readonly Uint8Array[])[]): Promise<string[][]> {
    await this.setInputs();
    const written = contents.map((parts, i) => writeFile(path.join(this.#folder, `video${i}`), Buffer.concat(parts)));
    await Promise.all(written);
    return contents.map((_, i) => ['-protocol_whitelist', 'file', '-i', `video${i}`]);
  }

  /** Runs ffmpeg. Throws BadSample if the decoder crashes or exceeds a limit. */
  async run(options: readonly string[], limits: RunLimits = {}): Promise<Decoded> {
    const { seconds = this.#limits.seconds, stderrBytes = stderrLengthMax } = limits;
    this.#requireUsable();
    const files = this.#videos.flatMap((video) =>
      typeof video === 'string' ? video : video.isPacked ? [] : video.file,
    );
    const redirections = files.map((file, i) => `${firstVideoFd + i}<${quoted(file)}`);
    const words = options.flatMap((option) => expandInput(option, this.#videos));
    const script = `exec ${redirections.join(' ')}\nexec "$1" ${words.map(quoted).join(' ')}`;
    let status = await this.#execute(script, seconds);
    if (status === statuses.killed) {
      await this.#requireFreeMemory();
      status = await this.#execute(script, seconds);
    }
    const stderr = (await this.#read('said')).toString('utf8', 0, stderrBytes);
    if (status !== 0) this.#requireStorage(status, stderr);
    const output = await this.#read('output');
    if (lacksMemory.test(stderr) || isCrash(status)) await this.#requireMemory();
    this.#requireDecoder(status, stderr);
    return { output, succeeded: status === 0, stderr };
  }

  /**
   * Reads and deletes a further output of the latest run, which must have succeeded. A run has many small ones, for
   * which the thread pool would cost more than the reads, and ext4 writes a file to the disk if it is overwritten.
   */
  takeOutput(index: number): Buffer {
    const file = path.join(this.#folder, outputTarget(index));
    const output = readFileSync(file);
    unlinkSync(file);
    return output;
  }

  /** Returns the script's exit status. */
  async #execute(script: string, seconds: number): Promise<number> {
    // Pass the command in a file, because shells read a pipe one character at a time.
    await writeFile(path.join(this.#folder, 'run'), `${script}\n`).catch((thrown: unknown) => {
      throw this.#hasEnded ? shellExited() : storageFailed(thrown, this.#folder, 'decoding a video');
    });
    this.#hold(true);
    let hasTimedOut = false;
    const timer = setTimeout(() => {
      hasTimedOut = true;
      this.end();
    }, seconds * 1000);
    const endGuard = guardMemory(this.#shell.pid, this.#limits.memoryBytes * ordinaryMemoryShare);
    try {
      const status = await new Promise<number | null>((resolve) => {
        this.#onExit = resolve;
        if (this.#hasEnded) resolve(null);
        else this.#pipes[0].write('\n');
      });
      if (status !== null) return status;
      throw hasTimedOut ? new DecoderLimitExceeded(`the decoder timed out after ${seconds} s`) : shellExited();
    } finally {
      clearTimeout(timer);
      endGuard();
      this.#hold(false);
    }
  }

  /**
   * A failed allocation is the video's fault only if this machine would have granted the memory. dd allocates its block
   * without using it.
   */
  async #requireMemory(): Promise<void> {
    const bytes = Math.floor(this.#limits.memoryBytes / 2);
    if ((await this.#execute(`exec dd if=/dev/null bs=${bytes} count=1`, this.#limits.seconds)) !== 1) return;
    const found = `ffmpeg ran out of memory, and this machine cannot allocate ${Math.round(bytes / 2 ** 20)} MiB for it`;
    throw new ThawError('OutOfMemory', `${found}; check ulimit -v and vm.overcommit_memory`);
  }

  /**
   * guardMemory() or the kernel kills a decoder if memory runs out. That is the video's fault only if it recurs although an ordinary decoder
   * would fit: blaming the machine for one huge video would remove every trainer that takes it over.
   */
  async #requireFreeMemory(): Promise<void> {
    const bytes = Math.floor(this.#limits.memoryBytes * ordinaryMemoryShare);
    if ((await this.#execute(`exec dd if=/dev/zero of=/dev/null bs=${bytes} count=1`, this.#limits.seconds)) === 0)
      return;
    throw new ThawError('OutOfMemory', 'ffmpeg was killed by SIGKILL, most likely because it ran out of memory');
  }

  /** Kills the shell and its children, and deletes its folder in the background. */
  end(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    try {
      if (this.#shell.pid !== undefined) process.kill(-this.#shell.pid, 'SIGKILL');
    } catch (thrown) {
      if ((thrown as NodeJS.ErrnoException).code !== 'ESRCH') throw thrown;
    }
    // A killed child can still complete the creation of a file, which makes the first attempt fail with ENOTEMPTY. A
    // temporary folder that cannot be deleted must not crash the trainer.
    rm(this.#folder, { recursive: true, force: true, maxRetries: 3 }).catch(() => undefined);
  }

  /** Prevents writes to a folder that is being deleted. */
  #requireUsable(): void {
    if (this.#hasEnded) throw shellExited();
  }

  /**
   * ffmpeg exits with the low byte of the error code, which for an exceeded quota equals the status of a crash. On a full
   * disk, stderr cannot be written either.
   */
  #requireStorage(status: number, stderr: string): void {
    const [, errorCode = stderr === '' && status !== statuses.killed ? 'ENOSPC' : null] =
      systemErrors.find(([words]) => words.test(stderr)) ?? [];
    if (errorCode !== null) throw storageFailed({ code: errorCode }, this.#folder, 'decoding a video');
  }

  /**
   * Throws BadSample if ffmpeg crashed or exceeded its CPU time, or another error if the machine was at fault. Ordinary
   * decoding errors are left to the caller.
   */
  #requireDecoder(status: number, stderr: string): void {
    if (status === 0) return;
    if (status === statuses.killed) {
      throw new DecoderLimitExceeded(
        'the decoder was killed twice, most likely because the video needs too much memory',
      );
    }
    // Once a video's frames have used up the memory limit, ffmpeg cannot start threads either.
    const isMachineBusy = lacksThreads.test(stderr) && !/get_buffer\(\) failed|no frame!/.test(stderr);
    if (status === statuses.notFound || status === statuses.notRun || isMachineBusy) {
      throw new Error(`ffmpeg exited with status ${status}: ${firstErrorOf(stderr) || stderr.trim()}`);
    }
    if (status === statuses.interrupted) {
      throw new DecoderLimitExceeded(`decoding takes more than ${this.#limits.cpuSeconds} s of CPU time`);
    }
    if (isCrash(status)) throw new BadSample('the decoder crashed');
  }

  #read(name: string): Promise<Buffer> {
    return readFile(path.join(this.#folder, name));
  }

  /** Keeps the event loop alive only while the shell is running a command. */
  #hold(isWorking: boolean): void {
    for (const one of [this.#shell, ...this.#pipes]) {
      if (isWorking) one.ref();
      else one.unref();
    }
  }
}

function shellExited(): Error {
  return new Error('the shell that starts ffmpeg has exited');
}

/** Quotes an argument for the shell. */
function quoted(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}
