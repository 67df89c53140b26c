import {
  type AnyStateMachine,
  type Entry,
  EntryKind,
  PluginMismatch,
  payloadOf,
  SmaltiError,
} from '@smalti/core';
import { baseVersionOf, decodeMachineVersion, type KnownVersions, versionsOf } from '@smalti/core-internal';
import { tooOldError } from '../api/too-old.ts';
import type { AnyCheckedMachine } from '../checked/checked-machine.ts';
import { decodeGenesis } from '../formats/genesis.ts';

/** @throws PluginMismatch `PLUGIN_MISMATCH` if the state machine declares invalid versions. */
export function checkVersions(machine: AnyStateMachine): void {
  try {
    versionsOf(machine);
  } catch (error) {
    throw new PluginMismatch(
      'PLUGIN_MISMATCH',
      `${machine.descriptor.name}: ${(error as Error).message}: correct version and oldestVersion of the state machine`,
    );
  }
}

/**
 * The active state machine version at the applied index. It is replicated state, determined only by the
 * starting checkpoint and the applied entries.
 */
export class ActiveVersion {
  readonly supported: KnownVersions;
  /** The version that a member supports unless it reports another. It is 0 for most machines. */
  readonly base: number;
  current = 1;
  readonly #name: string;

  constructor(machine: AnyCheckedMachine) {
    this.#name = machine.inner.descriptor.name;
    this.supported = versionsOf(machine);
    const base = baseVersionOf(machine.inner);
    // An absent member may run an older program, which lacks even this program's oldest version.
    this.base = base > this.supported.oldest ? base : 0;
  }

  /**
   * Rejects a command or tick because the active version is older than every version that the state machine
   * supports.
   * @throws SmaltiError `MACHINE_FAILED`.
   */
  refuse(): never {
    throw new SmaltiError(
      'MACHINE_FAILED',
      `the group runs version ${this.current} of the state machine, but this node supports ${this.#describeSupportedRange()}: use a ` +
        `program that supports ${this.current}`,
    );
  }

  /**
   * Applies an entry that may raise the active version. No entry lowers it.
   *
   * @throws SmaltiError `MACHINE_FAILED` if the state machine does not support that version, because it would
   * apply later entries differently from other replicas.
   */
  applied(entry: Entry): void {
    const version = decodeVersion(entry);
    if (version <= this.current) return;
    if (version > this.supported.newest) {
      throw tooOldError(
        'MACHINE_FAILED',
        `entry ${entry.index} activates version ${version} of the state machine ${this.#name}, but this node supports ${this.#describeSupportedRange()}`,
      );
    }
    this.current = version;
  }

  /** Takes the active version from an installed checkpoint. */
  installed(version: number): void {
    this.current = version;
  }

  #describeSupportedRange(): string {
    const { oldest, newest } = this.supported;
    return oldest === newest ? `only ${newest}` : `${oldest} to ${newest}`;
  }
}

function decodeVersion(entry: Entry): number {
  try {
    const payload = payloadOf(entry);
    return entry.kind === EntryKind.genesis
      ? decodeGenesis(payload).machineVersion
      : decodeMachineVersion(payload);
  } catch (error) {
    const text = `entry ${entry.index} has an invalid state machine version: ${(error as Error).message}`;
    throw new SmaltiError('MACHINE_FAILED', text, { cause: error });
  }
}
