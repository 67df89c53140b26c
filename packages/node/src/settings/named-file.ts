// These functions read a small file that a user has named. They stop after the limit, because the size that
// the system reports is 0 for a pipe or a device, which may never end.
import { closeSync, createReadStream, openSync, readSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { explainDenial } from '@smalti/platform-node/internal';
import { UsageError } from './usage-error.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const DEFAULT_MAX_BYTES = MIB;

export const IS_DIRECTORY_TEXT =
  'it is a directory, which Docker creates if the source of a mounted file is missing';

/** A file is missing or not readable. */
export class UnreadableFile extends UsageError {}

/**
 * Reads the file that a flag names.
 * @throws UsageError if it has more than `maxBytes`, or UnreadableFile with `advice`.
 */
export function readNamedFile(
  flag: string,
  file: string,
  advice: string,
  maxBytes = DEFAULT_MAX_BYTES,
): Buffer {
  let content: Buffer;
  try {
    content = readStart(file, maxBytes + 1);
  } catch (error) {
    throw new UnreadableFile(flag, file, whyUnreadable(error, advice));
  }
  return checkSize(flag, file, content, maxBytes);
}

/** Reads a file as {@link readNamedFile} does, without blocking a running node. */
export async function readNamedFileAsync(flag: string, file: string, advice: string): Promise<Buffer> {
  // `end` is inclusive.
  const content = await buffer(createReadStream(file, { end: DEFAULT_MAX_BYTES })).catch((error: unknown) => {
    throw new UnreadableFile(flag, file, whyUnreadable(error, advice));
  });
  return checkSize(flag, file, content, DEFAULT_MAX_BYTES);
}

/**
 * Describes a failure to read a file.
 * @param advice applies unless the error has a more specific cause.
 */
export function whyUnreadable(error: unknown, advice: string): string {
  const { code, message } = error as NodeJS.ErrnoException;
  const causes: Readonly<Record<string, string>> = {
    EISDIR: IS_DIRECTORY_TEXT,
    EACCES: `user ${process.getuid?.() ?? 'of this process'} lacks the permission: check the owner and the mode of the file and of its directories`,
  };
  return `cannot be read (${code ?? message}); ${explainDenial(error) ?? causes[code ?? ''] ?? advice}`;
}

function readStart(file: string, maxBytes: number): Buffer {
  const descriptor = openSync(file, 'r');
  try {
    const bytes = Buffer.alloc(maxBytes);
    let [length, count] = [0, 0];
    do {
      count = readSync(descriptor, bytes, length, maxBytes - length, null);
      length += count;
    } while (count > 0 && length < maxBytes);
    return bytes.subarray(0, length);
  } finally {
    closeSync(descriptor);
  }
}

function checkSize(flag: string, file: string, content: Buffer, maxBytes: number): Buffer {
  if (content.length <= maxBytes) return content;
  const limit = maxBytes < MIB ? `${maxBytes / KIB} KiB` : `${maxBytes / MIB} MiB`;
  throw new UsageError(flag, file, `is larger than ${limit}: check that the path names the right file`);
}
