/** Restores what was popped for a client that has disconnected. */
import type { KvCommand, KvPlainCommand, KvResult } from '@smalti/keyspace';
import type { ConnectionState } from '../context/connection-state.ts';

/** A command that adds items to one key. */
export type Refill = Extract<KvPlainCommand, { readonly op: 'push' | 'zadd' }>;

/** The result of a pop, and the expiry that each of its keys had. */
export interface PopResult {
  readonly result: KvResult;
  readonly expiries: ReadonlyMap<string, KvResult | undefined>;
}

/**
 * Makes a pop read the expiries of its keys first, because popping the last item deletes a key with its
 * expiry.
 */
export function withExpiries(command: KvCommand): KvCommand {
  if (command.op !== 'pop' && command.op !== 'zpop') return command;
  const { db = 0, keys } = command;
  const reads = keys.map((key) => ({ op: 'expiry', db, key }) as const);
  return { op: 'transaction', conditions: [], steps: [...reads, command] };
}

/** @param answer is the result of `withExpiries(command)`. */
export function toPopResult(command: KvCommand, answer: KvResult): PopResult {
  if (answer.kind !== 'results' || (command.op !== 'pop' && command.op !== 'zpop'))
    return { result: answer, expiries: new Map() };
  const { results } = answer;
  return {
    result: results.at(-1) ?? answer,
    expiries: new Map(command.keys.map((key, at) => [key, results[at]])),
  };
}

/**
 * Sends `refill`. If that creates the key again, the key also gets its expiry back. This function uses a
 * group handle of its own, because that of the connection is closed. It bypasses the memory check, because a
 * refusal would lose the items.
 */
export function putBack({ service }: ConnectionState, refill: Refill, { expiries }: PopResult): void {
  const handle = service.group?.handle();
  const { db = 0, key } = refill;
  const expiry = expiries.get(key);
  const at = expiry?.kind === 'expiry' ? expiry.at : null;
  const size = refill.op === 'push' ? refill.values.length : refill.items.length;
  const command: KvCommand =
    at === null
      ? refill
      : { op: 'transaction', conditions: [], steps: [refill, { op: 'expirenew', db, key, size, at }] };
  handle?.submit(command, () => void handle.close().catch(() => {}));
}
