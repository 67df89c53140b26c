/*
 * The program of a disk thread, and the memory that it shares with its owner.
 *
 * The thread has no event loop: it sleeps on a counter, and takes calls from its port. One synced write at a
 * time can bypass the port through a slot in the shared memory. That write overtakes the queued calls, and
 * saves a serialization and an allocation.
 */

/** The indexes of {@link SharedMemory.signals}. */
export const CALL_COUNT = 0;
export const IS_SLOT_FILLED = 1;
const SLOT_BYTES = 1024 * 1024;

export interface SharedMemory {
  readonly signals: Int32Array;
  /** The call's id, the descriptor, the length and the offset of the write in the slot. */
  readonly slotHeader: Float64Array;
  readonly slotBytes: Uint8Array;
}

/** The fields of a system error. A structured clone of the error itself would lose all but the message. */
export interface Failure {
  readonly message: string;
  readonly code?: string;
  readonly errno?: number;
  readonly syscall?: string;
}

/** A call that succeeds without a value is answered with its id alone. */
export type Reply = number | readonly [id: number, failure: Failure | null, value?: unknown];

export function createSharedMemory(): SharedMemory {
  return {
    signals: new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT)),
    slotHeader: new Float64Array(new SharedArrayBuffer(4 * Float64Array.BYTES_PER_ELEMENT)),
    slotBytes: new Uint8Array(new SharedArrayBuffer(SLOT_BYTES)),
  };
}

/**
 * The program is a string, because a bundler would not find a second file, and might add its own helpers to a
 * function.
 */
export const THREAD_PROGRAM: string = `
const fs = process.getBuiltinModule('node:fs');
const { parentPort, receiveMessageOnPort, workerData } = process.getBuiltinModule('node:worker_threads');
const { signals, slotHeader, slotBytes, replies } = workerData;

// This thread rarely collects garbage, so it frees its buffers itself.
const free = (bytes) => bytes.buffer.transfer?.(0);
const toFacts = (stats) => ({ ino: stats.ino, size: stats.size, isDirectory: stats.isDirectory() });

// Any other call is the synchronous function of node:fs with that name.
const calls = {
  probe(path) {
    const descriptor = fs.openSync(path, 'r');
    const { dev, ino } = fs.fstatSync(descriptor);
    return { descriptor, dev, ino };
  },
  read(descriptor, length, offset, ranges) {
    const bytes = new Uint8Array(length);
    const count = fs.readSync(descriptor, bytes, 0, length, offset);
    const hashes = [];
    for (const [from, to] of ranges) {
      if (to > count) break;
      hashes.push(process.getBuiltinModule('node:crypto').hash('sha256', bytes.subarray(from, to), 'hex'));
    }
    return { bytes: bytes.subarray(0, count), hashes };
  },
  write: (descriptor, bytes, offset) => fs.writeSync(descriptor, bytes, 0, bytes.length, offset),
  writeZeros(descriptor, length, offset) {
    const zeros = new Uint8Array(length);
    try {
      return calls.write(descriptor, zeros, offset);
    } finally {
      free(zeros);
    }
  },
  writeAndSync(descriptor, bytes, offset, length = bytes.length) {
    for (let at = 0; at < length; ) {
      const count = fs.writeSync(descriptor, bytes, at, length - at, offset + at);
      if (count === 0) throw new Error('no bytes could be written');
      at += count;
    }
    try {
      fs.fdatasyncSync(descriptor);
    } catch ({ message, code, errno }) {
      throw { message, code, errno, syscall: 'fdatasync' };
    }
  },
  // The result is copied, because it may be part of a buffer that cannot be transferred.
  zlib: (name, bytes, options) => new Uint8Array(process.getBuiltinModule('node:zlib')[name + 'Sync'](bytes, options)),
  size: (descriptor) => fs.fstatSync(descriptor).size,
  stat: (path) => toFacts(fs.statSync(path, { bigint: true })),
  lstat: (path) => toFacts(fs.lstatSync(path, { bigint: true })),
};

function answer(id, name, args) {
  let value;
  try {
    value = (calls[name] ?? fs[name + 'Sync'])(...args);
  } catch ({ message, code, errno, syscall }) {
    replies.postMessage([id, { message, code, errno, syscall }]);
    return false;
  }
  if (value === undefined) replies.postMessage(id);
  else {
    const bytes = name === 'read' ? value.bytes : value;
    replies.postMessage([id, null, value], ArrayBuffer.isView(bytes) ? [bytes.buffer] : []);
  }
  return true;
}

function serve() {
  for (;;) {
    const callCount = Atomics.load(signals, ${CALL_COUNT});
    if (Atomics.exchange(signals, ${IS_SLOT_FILLED}, 0) === 1)
      answer(slotHeader[0], 'writeAndSync', [slotHeader[1], slotBytes, slotHeader[3], slotHeader[2]]);
    const received = receiveMessageOnPort(parentPort);
    if (received === undefined) Atomics.wait(signals, ${CALL_COUNT}, callCount);
    else {
      const [id, name, args] = received.message;
      const hasSucceeded = answer(id, name, args);
      args.filter(ArrayBuffer.isView).forEach(free);
      // A failed zlib stream keeps its buffer until the next tick.
      if (name === 'zlib' && !hasSucceeded) return process.nextTick(serve);
    }
  }
}
serve();
`;
