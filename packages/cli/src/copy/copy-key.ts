import { READERS, type ReadFieldTtls, type SourceKey, type Words } from './key-commands.ts';
import { hasFieldTtls, isHyperLogLog } from './lost-features.ts';
import { isRefusal, type RedisConnection, type Reply, ReplyError } from './redis-connection.ts';

/** The key to copy. Both connections have already selected the key's database. */
export interface KeyCopy extends SourceKey {
  readonly target: Pick<RedisConnection, 'call'>;
  readonly signal: AbortSignal;
  readonly isFromSmalti: boolean;
  readonly isToSmalti: boolean;
  /**
   * True if `INFO` reports hash fields with a TTL in the source's database. Not every server that has such
   * fields reports them.
   */
  readonly reportsFieldTtls: boolean;
  /**
   * The keys of a database share this object, so that a source without `HPTTL` is not asked again for each
   * hash.
   */
  readonly learned: { lacksHpttl: boolean };
}

/** The result for one key. `problem` describes what is missing or unusable in the target. */
export interface KeyOutcome {
  readonly copied: boolean;
  readonly problem: string | null;
}

/**
 * While a key is being copied, the sender waits for the target's replies after this many commands or bytes.
 */
const MAX_UNANSWERED_COMMANDS = 256;
const MAX_UNANSWERED_BYTES = 1024 * 1024;
/**
 * While a key with a TTL is being copied, the target key gets the source's TTL plus this grace period, so
 * that an interrupted copy does not leave the key without a TTL.
 */
const PARTIAL_KEY_GRACE_MS = 60_000;
const MAX_ATTEMPTS = 5;
/**
 * The errors caused by a failover, or by a key that was replaced while it was read. Copying the key again is
 * always safe.
 */
const TRANSIENT_ERRORS = /^(?:TRYAGAIN|UNKNOWN|LOADING|WRONGTYPE|NOGROUP|ERR no such key)/;

/** The problem of a hash whose source reports the TTLs of fields only for a whole database. */
export const UNKNOWN_FIELD_TTLS_TEXT =
  'the database has TTLs of hash fields, which are not copied: the source refuses HPTTL';
const LOST_FIELD_TTLS_TEXT = 'copied, except for the TTLs of hash fields';

/**
 * Replaces a key in the target with the source's version. If the target refuses part of the value, the key is
 * deleted from the target.
 * @throws Error if the copy as a whole cannot go on, as when a connection is lost or the target is out of
 * memory.
 */
export async function copyKey(copy: KeyCopy): Promise<KeyOutcome> {
  let isTouched = false;
  const write = (words: Words): Promise<Reply> => {
    isTouched = true;
    return copy.target.call(...words);
  };
  for (let attempt = 1; ; attempt++) {
    try {
      const outcome = await attemptCopy(copy, write);
      // The key has disappeared from the source since an earlier attempt.
      if (!outcome.copied && isTouched) await write(['DEL', copy.key]);
      return outcome;
    } catch (error) {
      const reply = error instanceof ReplyError ? error.message : '';
      if (TRANSIENT_ERRORS.test(reply) && attempt < MAX_ATTEMPTS) continue;
      const deleted = isTouched ? write(['DEL', copy.key]) : Promise.resolve();
      if (!reply.startsWith('ERR')) {
        await deleted.catch(() => {});
        throw error;
      }
      await deleted;
      return { copied: false, problem: reply.slice('ERR '.length) };
    }
  }
}

async function attemptCopy(copy: KeyCopy, write: (words: Words) => Promise<Reply>): Promise<KeyOutcome> {
  const { source, key, signal } = copy;
  const [type, ttlMs] = await Promise.all([
    source.call<string>('TYPE', key),
    source.call<number>('PTTL', key),
  ]);
  // A TTL is copied as a duration, so the clocks of the servers need not agree.
  const expiresAt = performance.now() + ttlMs;
  if (type === 'none') return { copied: false, problem: null };
  const read = READERS.get(type);
  if (read === undefined) return { copied: false, problem: `the type ${type} is not supported` };
  let problem: string | null = null;
  let [unanswered, bytes]: [Promise<void>[], number] = [[], 0];
  const send = (words: Words): void => {
    const answered = write(words).then(
      (reply) => {
        if (words[0] === 'XCLAIM' && String(reply) === '')
          problem = 'copied, except for pending entries that refer to deleted stream entries';
      },
      (error: unknown) => {
        if (words[0] !== 'HPEXPIRE' || !isRefusal(error)) throw error;
        problem = `${LOST_FIELD_TTLS_TEXT}: the target refuses HPEXPIRE (${error.message.replace(/, with args.*/, '')})`;
      },
    );
    // Prevent an unhandled rejection. The command's failure is reported when the batch is awaited.
    answered.catch(() => {});
    unanswered.push(answered);
    for (const word of words) bytes += word.length;
  };
  let hasUnreadTtls = false;
  const readFieldTtls: ReadFieldTtls = async (fields) => {
    const ttls = await fetchFieldTtls(copy, fields);
    hasUnreadTtls ||= ttls === null;
    return ttls ?? [];
  };
  if (type !== 'string') send(['DEL', key]);
  let needsTtl = ttlMs >= 0;
  for await (const words of read(copy, readFieldTtls)) {
    if (copy.isToSmalti && !copy.isFromSmalti && words[0] === 'SET' && isHyperLogLog(words[2] ?? ''))
      problem = 'a HyperLogLog was copied as a string; Smalti has no commands for it';
    send(words);
    if (needsTtl) send(['PEXPIRE', key, String(ttlMs + PARTIAL_KEY_GRACE_MS)]);
    needsTtl = false;
    if (unanswered.length < MAX_UNANSWERED_COMMANDS && bytes < MAX_UNANSWERED_BYTES) continue;
    await Promise.all(unanswered);
    [unanswered, bytes] = [[], 0];
    signal.throwIfAborted();
  }
  if (ttlMs >= 0) send(['PEXPIRE', key, String(Math.ceil(expiresAt - performance.now()))]);
  await Promise.all(unanswered);
  if (hasUnreadTtls && copy.reportsFieldTtls) {
    const hasTtls = copy.isFromSmalti ? await hasFieldTtls(copy) : null;
    if (hasTtls !== false)
      problem = hasTtls ? `${LOST_FIELD_TTLS_TEXT}: the source refuses HPTTL` : UNKNOWN_FIELD_TTLS_TEXT;
  }
  return { copied: true, problem };
}

/** Returns the reply of `HPTTL`, or null if the source refuses that command. */
async function fetchFieldTtls({ source, key, learned }: KeyCopy, fields: Words): Promise<number[] | null> {
  if (learned.lacksHpttl) return null;
  try {
    return await source.call<number[]>('HPTTL', key, 'FIELDS', String(fields.length), ...fields);
  } catch (error) {
    if (!isRefusal(error)) throw error;
    learned.lacksHpttl ||= /unknown command|needs version|^NOPERM/.test(error.message);
    return null;
  }
}
