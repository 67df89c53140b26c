import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type AnyStateMachine, onAbort, SmaltiError } from '@smalti/core';
import { abortedError } from '@smalti/core-internal';
import { KvMachine } from '@smalti/keyspace';
import { type AnyCheckedMachine, CheckedMachine, type ClosePorts } from '@smalti/raft/internal';
import { makeDirectory } from '../data-directory/create.ts';
import type { RetryWhileFull } from '../data-directory/disk-full-retry.ts';
import { NODE_FOLDERS } from '../data-directory/layout.ts';
import type { MachineOpener } from '../machine/node-machine.ts';
import { createMachine, markUsed, openMachine } from '../settings/machine-setting.ts';
import type { AllSettings } from '../settings/settings.ts';

/** Creates or opens the one state machine of a node, and closes it if no group has taken it over. */
export class MachineHost {
  /**
   * The servers listen before an opener has run. Until then, this is a placeholder with the declared
   * signature.
   */
  machine: AnyCheckedMachine;
  /** Rejects if the start's signal aborts while `open` is pending. */
  readonly abandoned: Promise<never>;
  readonly #settings: AllSettings;
  readonly #ports: ClosePorts;
  #tempDirectory: string | null = null;
  #rejectOpening: (error: SmaltiError) => void = () => {};

  /** @throws SmaltiError `BAD_OPTION`, `PLUGIN_MISMATCH`, or what the `machine` function throws. */
  constructor(settings: AllSettings, ports: ClosePorts) {
    const { machine } = settings;
    if (settings.paging && machine === undefined) {
      const text =
        'the option paging needs a custom state machine, because the built-in keyspace stays in memory: remove the option';
      throw new SmaltiError('PLUGIN_MISMATCH', text, { details: { option: 'paging' } });
    }
    this.#settings = settings;
    this.#ports = ports;
    this.machine = CheckedMachine.of(
      typeof machine === 'object'
        ? placeholderFor(machine)
        : machine
          ? createMachine(machine)
          : new KvMachine(),
    );
    this.abandoned = new Promise((_, reject) => {
      this.#rejectOpening = reject;
    });
  }

  /**
   * Runs the opener, if there is one. The data directory must be locked.
   * @throws SmaltiError `MACHINE_FAILED`, `PLUGIN_MISMATCH`, `STORAGE_*`, `ABORTED`.
   */
  async open(withSpace: RetryWhileFull, signal: AbortSignal | undefined): Promise<void> {
    const { data, id, machine: opener } = this.#settings;
    if (typeof opener !== 'object') return;
    this.#tempDirectory = data === '' ? await mkdtemp(join(tmpdir(), 'smalti-machine-')) : null;
    const directory = this.#tempDirectory ?? join(data, NODE_FOLDERS.machineState);
    await withSpace(() => makeDirectory(directory, "the state machine's directory"));
    const aborted = () =>
      new SmaltiError('ABORTED', 'the start was aborted while the state machine was being opened');
    if (signal?.aborted) throw abortedError();
    const unlisten = onAbort([signal], () => this.#rejectOpening(aborted()));
    this.machine = CheckedMachine.of(
      markUsed(await openMachine(opener, { id, directory }, this.#ports).finally(unlisten)),
    );
    if (signal?.aborted) throw aborted();
  }

  /** Closes the state machine unless its group has, and removes a temporary directory. Idempotent. */
  async close(): Promise<void> {
    try {
      await this.machine.close(this.#ports);
    } finally {
      if (this.#tempDirectory !== null) await rm(this.#tempDirectory, { recursive: true, force: true });
    }
  }
}

function placeholderFor({ signature }: MachineOpener): AnyStateMachine {
  const refuse = (): never => {
    throw new SmaltiError('OFFLINE', `the state machine ${signature} is not open yet`, { retryable: true });
  };
  const codec = { encode: refuse, decode: refuse };
  return {
    descriptor: { name: signature, version: '', contract: 'state-machine', contractVersion: 1 },
    signature,
    commands: codec,
    queries: codec,
    results: codec,
    apply: refuse,
    query: refuse,
  };
}
