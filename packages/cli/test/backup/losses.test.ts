import { EntryKind, toIndex, toTerm } from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { sessionKeyOf, toClientSessionId } from '@smalti/core-internal';
import { OLD_CLUSTER } from '@smalti/fixtures/checkpoints';
import type { KvCommand } from '@smalti/keyspace';
import { kvCommands } from '@smalti/keyspace/internal';
import { nodeHasher } from '@smalti/platform-node';
import { type CommandEnvelope, encodeEnvelope } from '@smalti/raft/internal';
import { expect, it } from 'vitest';
import { findFlushes } from '../../src/backup/losses.ts';

const SESSION = {
  type: 'command',
  session: sessionKeyOf(toClientSessionId('ab'.repeat(16))),
  through: 0,
  opening: null,
} as const;

function plain(command: KvCommand | Uint8Array): CommandEnvelope {
  const bytes = command instanceof Uint8Array ? command : kvCommands.encode(command);
  return { type: 'plain', origin: 'a'.repeat(16), request: 1, part: 0, of: 1, command: bytes };
}

/** Returns the flushes in a log that begins at index 1, with a calendar time of 4,000. */
function flushesOf(...envelopes: CommandEnvelope[]) {
  const drafts = envelopes.map((each) => ({ kind: EntryKind.command, payload: encodeEnvelope(each) }));
  const entries = new Framer(OLD_CLUSTER, nodeHasher).seal(drafts, toIndex(1), toTerm(1), 5_000);
  return findFlushes(ReadableStream.from([{ entries, leadMs: 1_000 }]));
}

it('a flush is found alone and in a transaction, but not in a value or an invalid command', async () => {
  const steps = [{ op: 'flushall', db: 3 }] as const;
  expect(
    await flushesOf(
      plain({ op: 'set', key: 'flushall', value: '\x08', when: 'always', expiry: 'never', get: false }),
      plain({ op: 'flushdbs' }),
      plain(Uint8Array.of(255, 255, 255)),
      plain({ op: 'transaction', conditions: [{ key: 'k', held: null }], steps }),
    ),
  ).toEqual([
    { index: 2, time: 4_000, command: 'FLUSHALL', isConditional: false },
    { index: 4, time: 4_000, command: 'FLUSHDB 3', isConditional: true },
  ]);
});

it("a flush in a script's split effects is found at the last entry, and a retry is not", async () => {
  const steps = [{ op: 'flushdbs' }] as const;
  const rest = { index: 1, time: 1, grownBytes: 0, cache: null, aborted: false, reply: '+OK', messages: [] };
  const bytes = kvCommands.encode({ op: 'effects', steps, ...rest });
  const run = [bytes.subarray(0, 4), bytes.subarray(4)].map(
    (command, part): CommandEnvelope => ({ ...SESSION, sequence: 1, part, of: 2, isSplit: true, command }),
  );
  expect(await flushesOf(...run, ...run)).toMatchObject([{ index: 2, command: 'FLUSHALL' }]);
});
