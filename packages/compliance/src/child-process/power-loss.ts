/*
 * This file simulates a power loss for the tests of a store. It reads the store's system calls from the
 * output of strace, and computes the files that remain if the changes that were not synced are lost.
 */
import { dirname, resolve } from 'node:path';

/** The system calls that `afterPowerLoss` reads, as a pattern for strace. */
export const TRACED_CALLS =
  '/^(open(at2?)?|p?write(64|v2?)?|rename(at2?)?|(f|fdata|m)?sync|syncfs|io_uring_setup)$';

/** A system call that has returned. */
export interface SystemCall {
  readonly name: string;
  readonly args: string;
  /** The path of the descriptor in the first argument, or an empty string. */
  readonly path: string;
  readonly result: string;
}

/** Parses the output of `strace -f -y -xx`, and returns the calls in the order in which they returned. */
export function parseTrace(trace: string): SystemCall[] {
  const unfinished = new Map<string, string>();
  return trace.split('\n').flatMap((line) => {
    const [, thread = '', text = ''] = /^(\d+) +(.*)$/.exec(line) ?? [];
    const start = /^(.*) <unfinished \.\.\.>$/.exec(text)?.[1];
    if (start !== undefined) unfinished.set(thread, start);
    const whole = text.replace(/^<\.\.\. \w+ resumed>/, () => unfinished.get(thread) ?? '');
    const [, name, args = '', result = ''] = /^(\w+)\((.*)\) += (-?\d.*)$/.exec(whole) ?? [];
    return name === undefined
      ? []
      : [{ name, args, result, path: decode(/^\d+<(.*?)>/.exec(args)?.[1] ?? '') }];
  });
}

/** File contents by absolute path. */
type Files = ReadonlyMap<string, Uint8Array>;

/**
 * A write to a file. `offset` is null if the call used the file position, which is taken to be the end of the
 * file.
 */
interface Write {
  readonly offset: number | null;
  readonly length: number;
  isSynced: boolean;
}

/** The calls that have changed one file during an operation. */
interface FileHistory {
  readonly writes: Write[];
  wasSynced: boolean;
  /** The file's former name, until the directory is synced. */
  renamedFrom: string | null;
}

/**
 * Returns the files as a power loss may leave them. A change is undone only if the trace shows that it was
 * not synced, so a correct store never loses data here.
 *
 * @param calls all calls of the process. The operation began after the first `start` of them, when the files
 * were as in `before`.
 */
export function afterPowerLoss(
  before: Files,
  after: Files,
  calls: readonly SystemCall[],
  start: number,
): Files {
  const histories = replay(calls, start, [...after.keys()]);
  const files = new Map<string, Uint8Array>();
  for (const [path, bytes] of after) {
    const { writes = [], wasSynced = false, renamedFrom = null } = histories.get(path) ?? {};
    const old = before.get(path);
    // Without any sync, the changes that were made through a memory map are lost too.
    // A new file that is empty has no contents to lose.
    const unsynced = old ?? (bytes.length === 0 ? bytes : undefined);
    const kept = wasSynced ? undoUnsynced(old ?? new Uint8Array(0), bytes, writes) : unsynced;
    if (kept !== undefined) files.set(renamedFrom ?? path, kept);
    if (renamedFrom !== null && old !== undefined) files.set(path, old);
  }
  return files;
}

function replay(
  calls: readonly SystemCall[],
  start: number,
  paths: readonly string[],
): Map<string, FileHistory> {
  const histories = new Map<string, FileHistory>();
  const isSynchronous = new Map<number, boolean>();
  const historyOf = (path: string): FileHistory => {
    const history = histories.get(path) ?? { writes: [], wasSynced: false, renamedFrom: null };
    histories.set(path, history);
    return history;
  };
  const sync = (path: string): void => {
    historyOf(path).wasSynced = true;
    for (const write of historyOf(path).writes) write.isSynced = true;
    for (const [file, history] of histories) if (dirname(file) === path) history.renamedFrom = null;
  };
  const write = ({ name, args, path, result }: SystemCall): void => {
    const isSynced = isSynchronous.get(Number.parseInt(args, 10)) === true || /RWF_D?SYNC/.test(args);
    const position = Number(args.split(', ').at(name === 'pwritev2' ? -2 : -1));
    const offset = name.startsWith('p') && position >= 0 ? position : null;
    historyOf(path).writes.push({ offset, length: Number.parseInt(result, 10), isSynced });
    historyOf(path).wasSynced ||= isSynced;
  };
  const rename = ({ args }: SystemCall): void => {
    const [from = '', to = ''] = [...args.matchAll(/(?:<([^>]*)>, )?"([^"]*)"/g)].map(
      ([, directory = '', name = '']) => resolve(decode(directory), decode(name)),
    );
    const { writes, wasSynced } = historyOf(from);
    histories.set(to, { writes, wasSynced: wasSynced || writes.length === 0, renamedFrom: from });
    histories.delete(from);
  };
  const apply = (call: SystemCall): void => {
    if (call.name.includes('write')) write(call);
    else if (call.name.startsWith('rename')) rename(call);
    else if (call.name.startsWith('f')) sync(call.path);
    // The trace does not show which file a memory map belongs to, so `msync` counts for all files.
    else if (call.name.startsWith('sync') || call.args.includes('MS_SYNC'))
      for (const path of [...paths, ...paths.map(dirname)]) sync(path);
  };
  for (const [position, call] of calls.entries()) {
    const result = Number.parseInt(call.result, 10);
    if (call.name.startsWith('open')) isSynchronous.set(result, /O_D?SYNC/.test(call.args));
    else if (position >= start && result >= 0) apply(call);
  }
  return histories;
}

function undoUnsynced(old: Uint8Array, current: Uint8Array, writes: readonly Write[]): Uint8Array {
  const bytes = new Uint8Array(current);
  let end = bytes.length;
  for (const { offset, length } of writes.filter(({ isSynced }) => !isSynced)) {
    if (offset === null) end = Math.max(end - length, Math.min(end, old.length));
    else {
      const range = bytes.subarray(offset, offset + length).fill(0);
      range.set(old.subarray(offset, offset + range.length));
    }
  }
  // The contents between a synced write and an unsynced one are unknown, so the newer contents stay.
  for (const { offset, length, isSynced } of writes) {
    if (isSynced && offset !== null) bytes.subarray(offset).set(current.subarray(offset, offset + length));
  }
  return bytes.subarray(0, end);
}

function decode(text: string): string {
  return text.replace(/(\\x\w\w)+/g, (hex) => Buffer.from(hex.replaceAll('\\x', ''), 'hex').toString());
}
