/*
 * The entry point `@smalti/machine/internal/offline` lets the command line read and build the state of a
 * defined machine without its definition. It may change in any release.
 */
import { type AnyStateMachine, RejectCommand, type StateMachine, withoutCopies } from '@smalti/core';
import { ENCODING_ID, HIDDEN_PREFIX, MEMBER_NAME_PATTERN } from './declaration/handler-table.ts';
import { Form } from './formats/raw-call.ts';
import { decodeCommand, encodeCommand, type ServiceCommand } from './formats/service-codecs.ts';
import { NOT_RUN } from './service/command-runner.ts';
import { SWITCH_KEY } from './service/service-machine.ts';
import type { Writes } from './store/writes.ts';
import { DUE_MAP } from './tasks/tasks.ts';
import { decodeText, encodeText } from './values/binary-string.ts';
import { fromTagged, toTagged } from './values/json.ts';
import { decodeStored, encodeStored, orderedValueCodec, valueCodec } from './values/value-codec.ts';

export { STAMP_KEY } from './formats/index-stamp.ts';
export { CATALOG_KEY } from './indexes/catalog.ts';
export { checkSecretRow, SECRET_KEY } from './indexes/cursor-secret.ts';
export { checkCatalogRow, ENTRY_KEY_RANGE, isRebuiltKey, stampCommand } from './indexes/stored-indexes.ts';
export { IndexTrust } from './legacy/trust.ts';
export { checkHiddenRow, holdCommand, summarizeTasks, type TaskSummary } from './tasks/stored-tasks.ts';
export { HIDDEN_PREFIX, SWITCH_KEY };

/** A store holds a row as two binary strings. */
export type StoredRow = [key: string, value: string];

/** The value of this row is tagged JSON. */
export interface JsonRow {
  readonly map: string;
  readonly key: string;
  readonly value: unknown;
}

export function signatureOf(name: string): string {
  return `${name}/${ENCODING_ID}`;
}

/** Returns null unless the signature comes from `defineService` or `defineMachine`. */
export function definedNameOf(signature: string): string | null {
  const suffix = signatureOf('');
  return signature.endsWith(suffix) ? signature.slice(0, -suffix.length) : null;
}

export function toJsonRow([key, value]: StoredRow): JsonRow {
  const text = decodeText(key);
  const end = text.indexOf('\0');
  return { map: text.slice(0, end), key: text.slice(end + 1), value: toTagged(decodeStored(value)) };
}

/**
 * @param isActivated false for a dump of format 1, whose state has only sorted keys.
 * @throws TypeError if the map's name or the value is invalid.
 */
export function toStoredRow({ map, key, value }: JsonRow, isActivated: boolean): StoredRow {
  if (!MEMBER_NAME_PATTERN.test(map.startsWith(HIDDEN_PREFIX) ? map.slice(1) : map))
    throw new TypeError(
      `the map name ${JSON.stringify(map)} is invalid: use the name that state declares, without spaces or combining accents`,
    );
  return [encodeText(`${map}\0${key}`), encodeStored(fromTagged(value), isActivated)];
}

/**
 * Returns true for a key in the index of tasks, which {@link checkHiddenRow} derives from the tasks
 * themselves.
 */
export function isDerivedKey(key: string): boolean {
  return key.startsWith(`${DUE_MAP}\0`);
}

/**
 * Only a given index row has the count of a task's open claims. That row is kept if it still has the task's
 * id and attempts.
 */
export function reconcileDerived(derived: string, given: string): string {
  const [ours, theirs] = [decodeStored(derived), decodeStored(given)];
  const matches = Array.isArray(ours) && Array.isArray(theirs) && ours.every((each, i) => each === theirs[i]);
  return matches ? given : derived;
}

/**
 * Returns a machine of any version that reports logged writes instead of storing them. Its results equal
 * those of a replica, because client sessions store them.
 * @param onWrites also receives the term of their entry.
 * @param onCall receives each command in the form of `defineMachine`, whose writes only its handler knows.
 */
export function recordingMachine(
  signature: string,
  onWrites: (writes: Writes, term: number) => void,
  onCall: (name: string) => void,
): AnyStateMachine {
  let hasSwitched = false;
  const machine: StateMachine<ServiceCommand, unknown, unknown> = {
    descriptor: { name: 'recorder', version: '1', contract: 'state-machine', contractVersion: 1 },
    signature,
    version: Number.MAX_SAFE_INTEGER,
    commands: withoutCopies({ encode: encodeCommand, decode: decodeCommand }),
    queries: valueCodec,
    results: orderedValueCodec,
    query: () => undefined,
    apply(command, { at: { term } }) {
      if (command.form === undefined) return void onCall(command.name);
      if (command.form !== Form.writes) {
        const { reason, message } = command.form === Form.rejection ? command : NOT_RUN;
        throw new RejectCommand(reason, message);
      }
      if (!hasSwitched) onWrites({ ranges: [], keys: [[SWITCH_KEY, encodeStored(true)]] }, term);
      hasSwitched = true;
      onWrites(command, term);
      return command.result;
    },
  };
  return machine;
}
