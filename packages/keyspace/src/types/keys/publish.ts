import { contentAt, type Database } from '../../operation/database.ts';
import { oneOf, text } from '../../operation/fields.ts';
import { defineCommand } from '../../operation/operation.ts';
import { OK } from '../../operation/result.ts';
import { SINCE } from '../../operation/versions.ts';
import { textOf } from '../../storage/values/item.ts';

/** The hash in the system database that holds the index of the last entry with a message. */
const MESSAGES_KEY = '#messages';
const INDEX_FIELD = 'last';

/**
 * Publishes a message in log order: each node delivers it to its own subscribers when it applies the entry.
 * The state keeps only the entry's index, from which a node that installs a checkpoint learns whether it has
 * skipped a message.
 */
const publish = defineCommand({
  op: 'publish',
  number: 239,
  since: SINCE.loggedMessages,
  touches: () => 'all',
  batches: false,
  fields: { kind: oneOf(['channel', 'shard']), channel: text, payload: text },
  events: null,
  run(database) {
    if (lastMessageIndex(database) === database.index) return OK;
    return database.system.change(MESSAGES_KEY, 'hash', (messages) => {
      messages.set(INDEX_FIELD, String(database.index));
      return OK;
    });
  },
});

/** Returns the index of the last entry that has published a message, or 0. */
export function lastMessageIndex({ system }: Database): number {
  const item = contentAt(system, MESSAGES_KEY, 'hash')?.get(INDEX_FIELD);
  return item === undefined ? 0 : Number(textOf(item));
}

export const publishCommands = [publish] as const;
