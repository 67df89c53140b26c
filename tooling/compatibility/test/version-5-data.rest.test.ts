import { join } from 'node:path';
import { EntryKind, payloadOf, readFrames, toPeerId } from '@smalti/core';
import { isQueryOpcode, kvCommands, operations } from '@smalti/keyspace/internal';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { decodeEnvelope } from '@smalti/raft/internal';
import { openWal } from '@smalti/storage-wal';
import { expect, it } from 'vitest';
import { awaitCallback, readLogs } from '../src/log-content.ts';
import { fromHex } from '../src/record-messages.ts';
import { readFacts } from '../src/recorded-group.ts';
import { hasVersion5, RELEASES, recordedFile, scratchFolder, unpack } from '../src/released.ts';

/**
 * The payload of a tick has a jump, and then the new and the previous calendar offset if it changes calendar
 * time.
 */
const TICK_WITH_OFFSET_BYTES = 24;

// The tests that open this data prove nothing about a format that the recording has missed.
it.each(RELEASES.filter(hasVersion5))(
  'the log after the checkpoint of $version has a split command, a calendar offset, and every command of machine version 5',
  async (release) => {
    using scratch = scratchFolder();
    unpack(recordedFile(release, 'data.tar.gz'), scratch.path);
    const disk = await openDisk(join(scratch.path, 'n1'));
    const store = await openWal({ ...nodePlatform(), disk, node: toPeerId('n1') });
    const logs = await readLogs(store);
    for (const [log] of logs) await awaitCallback<void>((done) => log.close(done));
    await awaitCallback<void>((done) => store.close(done));
    const checkpoint = JSON.parse(readFacts(release).summary).index;
    const entries = logs
      .flatMap(([, content]) => content.entries.flatMap((frame) => readFrames(fromHex(frame))))
      .filter(({ index }) => index > checkpoint);
    const payloadsOf = (kind: EntryKind) => entries.filter((entry) => entry.kind === kind).map(payloadOf);

    const envelopes = payloadsOf(EntryKind.command)
      .map((payload) => decodeEnvelope(payload))
      .filter((envelope) => 'command' in envelope);
    const parts = envelopes.filter((envelope) => 'isSplit' in envelope);
    expect(parts).toHaveLength(16);
    const commands = [
      Buffer.concat(parts.map(({ command }) => command)),
      ...envelopes.flatMap((envelope) => ('isSplit' in envelope ? [] : [envelope.command])),
    ].map((bytes) => kvCommands.decode(bytes));
    const logged = commands.flatMap((command) => [command, ...('steps' in command ? command.steps : [])]);
    const added = operations.filter(({ since, number }) => since === 5 && !isQueryOpcode(number));
    expect(logged.map(({ op }) => op)).toEqual(expect.arrayContaining(added.map(({ op }) => op)));
    expect(payloadsOf(EntryKind.tick).map(({ length }) => length)).toContain(TICK_WITH_OFFSET_BYTES);
  },
);
