import * as zlib from 'node:zlib';
import {
  type CompressionCodec,
  type Compressor,
  type CompressorCallback,
  declareBorrower,
  retainBuffer,
  type Scheduler,
} from '@smalti/core';
import { clearTimeout, queueMicrotask, setImmediate, setTimeout } from './real-timers.ts';
import { type CallArguments, callInPool } from './threads/system-calls.ts';
import { ThreadClaim } from './threads/thread-claim.ts';

/**
 * The maximum number of jobs in the thread pool. The pool has four threads by default, and the application
 * needs them too.
 */
const MAX_RUNNING_JOBS = 2;
/** A job is overdue after this time, plus the time that its input takes at the slowest expected rate. */
const MAX_POOL_WAIT_MS = 100;
const MIN_BYTES_PER_MS = 10_000;
/** The bounds of an output buffer. zlib returns to the main thread whenever one is full. */
const MIN_OUTPUT_BYTES = 1024;
const MAX_OUTPUT_BYTES = 2 * 1024 * 1024;
/** A zstd frame may ask for a window of at most 8 MiB, the size that RFC 8878 recommends to support. */
const MAX_WINDOW_LOG = 23;
const NO_BYTES = new Uint8Array(0);

type Callback = (error: Error | null | undefined, bytes?: Uint8Array) => void;

/** The methods may throw, and never call `done` synchronously. */
interface Format {
  compress(bytes: Uint8Array, done: Callback): void;
  decompress(bytes: Uint8Array, maxBytes: number, done: Callback): void;
}

type Formats = ReadonlyMap<CompressionCodec, Format>;

const chunkSizeFor = (bytes: number): number => Math.min(bytes + MIN_OUTPUT_BYTES, MAX_OUTPUT_BYTES);
/**
 * Most data shrinks to less than a third. A larger output buffer would cause needless garbage collections.
 */
const compressedSizeFor = ({ length }: Uint8Array): number => chunkSizeFor(Math.ceil(length / 3));
// zlib accepts no limit of 0.
const limitsFor = (maxBytes: number) => ({
  chunkSize: chunkSizeFor(maxBytes),
  maxOutputLength: Math.max(1, maxBytes),
});

let overdueJobCount = 0;
let threadClaim: ThreadClaim | undefined;

/**
 * Runs a job in the thread pool. If the application has filled the pool, a catch-up would advance by one
 * message for each wait, and time out. So an overdue job is repeated on a thread, and later jobs go there
 * until the pool has finished it.
 */
function runZlib(args: CallArguments<'zlib'>, done: Callback): void {
  let isDone = false;
  const finish: Callback = (error, bytes) => {
    if (isDone) return;
    isDone = true;
    done(error, bytes);
  };
  const runOnThread = (): void => {
    threadClaim ??= new ThreadClaim(null, true);
    threadClaim.call('zlib', args, retaining(args[1], finish));
  };
  if (overdueJobCount > 0) {
    runOnThread();
    return;
  }
  let isOverdue = false;
  const checkOverdue = (): void => {
    if (isDone) return;
    isOverdue = true;
    overdueJobCount += 1;
    runOnThread();
  };
  // After a long turn of the event loop, timers fire before a finished job is reported.
  const timer = setTimeout(
    () => setImmediate(checkOverdue),
    MAX_POOL_WAIT_MS + args[1].length / MIN_BYTES_PER_MS,
  );
  callInPool(
    'zlib',
    args,
    retaining<Callback>(args[1], (error, bytes) => {
      clearTimeout(timer);
      if (isOverdue) overdueJobCount -= 1;
      finish(error, bytes);
    }),
  );
}

/**
 * Retains a pooled input until the returned callback is called. Each run needs that, because the slower of
 * two runs outlasts their job.
 */
function retaining<Done extends (...args: never[]) => void>(
  input: Uint8Array,
  done: Done,
): (...args: Parameters<Done>) => void {
  const release = retainBuffer(input);
  return (...args) => {
    release?.();
    done(...args);
  };
}

// The gzip container has a CRC-32. The Adler-32 of zlib's own container misses some flipped bits in
// repetitive records.
const DEFLATE: Format = {
  compress: (bytes, done) =>
    runZlib(['gzip', bytes, { level: 1, chunkSize: compressedSizeFor(bytes) }], done),
  decompress: (bytes, maxBytes, done) => runZlib(['gunzip', bytes, limitsFor(maxBytes)], done),
};

const ZSTD: Format = {
  compress(bytes, done) {
    const { ZSTD_c_compressionLevel, ZSTD_c_checksumFlag } = zlib.constants;
    const params = { [ZSTD_c_compressionLevel]: 1, [ZSTD_c_checksumFlag]: 1 };
    runZlib(['zstdCompress', bytes, { params, chunkSize: compressedSizeFor(bytes) }], done);
  },
  decompress(bytes, maxBytes, done) {
    if (!isWholeZstdFrame(bytes)) throw new Error('it is not one whole frame with a checksum');
    const params = { [zlib.constants.ZSTD_d_windowLogMax]: MAX_WINDOW_LOG };
    runZlib(['zstdDecompress', bytes, { params, ...limitsFor(maxBytes) }], done);
  },
};

/**
 * Follows the block headers of a frame (RFC 8878, 3.1.1), because Deno returns the start of a truncated
 * frame without an error.
 */
function isWholeZstdFrame(bytes: Uint8Array): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (bytes.length < 5 || view.getUint32(0, true) !== 0xfd2fb528) return false;
  const descriptor = view.getUint8(4);
  const hasChecksum = (descriptor & 0b100) !== 0;
  const windowBytes = descriptor & 0b10_0000 ? 0 : 1;
  const dictionaryBytes = (1 << (descriptor & 0b11)) >> 1;
  const sizeBytes = descriptor >> 6 === 0 ? 1 - windowBytes : 1 << (descriptor >> 6);
  // The checksum of four bytes follows the last block.
  for (let at = 5 + windowBytes + dictionaryBytes + sizeBytes; at + 4 <= bytes.length;) {
    const header = view.getUint32(at, true) & 0xff_ffff;
    const repeatsOneByte = (header & 0b110) === 0b010;
    at += 3 + (repeatsOneByte ? 1 : header >> 3);
    if (header & 1) return hasChecksum && at + 4 === bytes.length;
  }
  return false;
}

/** Builds a compressor. `schedule` starts each job later, and the job calls `finished` when it has ended. */
function createCompressor(
  formats: Formats,
  schedule: (job: (finished: () => void) => void) => void,
): Compressor {
  const codecs = Object.freeze([...formats.keys()]);
  const run = (
    verb: keyof Format,
    codec: CompressionCodec,
    work: (format: Format, done: Callback) => void,
    maxBytes: number,
    done: CompressorCallback,
  ): void =>
    schedule((finished) => {
      const end: Callback = (cause, bytes = NO_BYTES) => {
        finished();
        const tooLong =
          bytes.length > maxBytes || (cause as { code?: string })?.code === 'ERR_BUFFER_TOO_LARGE';
        const reason = tooLong ? `the result exceeds ${maxBytes} bytes` : cause?.message;
        // The result is no `Buffer`, whose `slice` would not copy.
        if (reason === undefined) done(null, new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
        else done(new Error(`cannot ${verb} ${codec} data: ${reason}`, { cause }), NO_BYTES);
      };
      try {
        const format = formats.get(codec);
        if (format === undefined) throw new Error(`this compressor has only ${codecs.join(' and ')}`);
        work(format, end);
      } catch (error) {
        end(error as Error);
      }
    });
  return Object.freeze<Compressor>({
    codecs,
    compress: declareBorrower<Compressor['compress']>((codec, bytes, done) => {
      const finish = retaining(bytes, done);
      run('compress', codec, (format, end) => format.compress(bytes, end), Number.POSITIVE_INFINITY, finish);
    }),
    decompress: (codec, bytes, maxBytes, done) =>
      run('decompress', codec, (format, end) => format.decompress(bytes, maxBytes, end), maxBytes, done),
  });
}

const waitingJobs: ((finished: () => void) => void)[] = [];
let runningJobCount = 0;

function startJobs(): void {
  while (runningJobCount < MAX_RUNNING_JOBS && waitingJobs.length > 0) {
    runningJobCount += 1;
    waitingJobs.shift()?.(() => {
      runningJobCount -= 1;
      queueMicrotask(startJobs);
    });
  }
}

/**
 * The Node.js compressor, which works in the thread pool, or on a thread of its own while the pool is full.
 * It has `zstd` and `deflate`.
 */
export const nodeCompressor: Compressor = createCompressor(
  new Map([
    ['zstd', ZSTD],
    ['deflate', DEFLATE],
  ]),
  (job) => {
    waitingJobs.push(job);
    queueMicrotask(startJobs);
  },
);

/**
 * Creates a deterministic compressor for tests on virtual time. It has only `deflate`, and works on the main
 * thread in a later turn of the scheduler. It does not search for repeated byte sequences, because zlib finds
 * different ones on different processors.
 */
export function inlineCompressor(scheduler: Pick<Scheduler, 'nextTurn'>): Compressor {
  const finish = (result: Uint8Array, done: Callback): void => scheduler.nextTurn(() => done(null, result));
  const format: Format = {
    compress: (bytes, done) => finish(zlib.gzipSync(bytes, { strategy: zlib.constants.Z_RLE }), done),
    decompress: (bytes, maxBytes, done) => finish(zlib.gunzipSync(bytes, limitsFor(maxBytes)), done),
  };
  return createCompressor(new Map([['deflate', format]]), (job) => scheduler.nextTurn(() => job(() => {})));
}
