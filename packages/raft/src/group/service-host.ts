import { PluginMismatch } from '@smalti/core';
import { isMarkedAsService, type ServiceHost, serviceOf, type TaskHooks } from '@smalti/core-internal';
import { groupClosedError } from '../api/errors.ts';
import { Handle, type HandlePort } from '../calls/handle.ts';
import type { AnyCheckedMachine } from '../checked/checked-machine.ts';
import { prepareLimitMs } from '../engine/timing.ts';
import { memoryShortageAdvice } from '../members/crowding.ts';
import type { GroupComponents } from './components.ts';

/** @throws PluginMismatch if the machine is a service whose handlers the leader could not run. */
export function checkService({ inner }: AnyCheckedMachine, hasPreparer: boolean): void {
  const refuse = (text: string): never => {
    throw new PluginMismatch('PLUGIN_MISMATCH', `the state machine ${inner.signature} ${text}`);
  };
  if (serviceOf(inner) !== undefined) {
    if (hasPreparer) refuse('is a service, which prepares its own commands: remove the option preparer');
  } else if (isMarkedAsService(inner.descriptor) || isMarkedAsService(inner.commands)) {
    refuse('wraps a service, so no handler would run: pass the replica from defineService itself');
  }
}

/** Returns the ports and limits with which a service runs its handlers in this group. */
export function createServiceHost(group: GroupComponents): ServiceHost {
  const { clock, scheduler, random, logger, watchdog } = group.platform;
  const { machine, timing } = group.options;
  return {
    clock,
    scheduler,
    random,
    logger,
    watchdog,
    pagedReads: machine.views?.createPagedReads(clock) ?? null,
    maxMs: prepareLimitMs(timing),
    maxCommandBytes: group.limits.maxCommandBytes,
    version: () => group.replica?.applier.version.current ?? 1,
    applied: () => group.applied(),
    cluster: () => group.replica?.genesisEntry.genesis.cluster ?? null,
    // The calendar offset is unknown only while the state is unreadable, and `checkReads` then discards the
    // work.
    leadMs: () => group.replica?.ancestry.leadMs ?? 0,
    freeBytes() {
      const { full, tightest } = group.memory;
      return full.length > 0 ? 0 : Math.max(0, tightest?.bytes ?? Number.POSITIVE_INFINITY);
    },
    isPaced: () => group.replica?.checkpoints?.pager?.isPacing === true,
    memoryAdvice() {
      const { full, tightest } = group.memory;
      // If the full voters are known only through peers, the tightest voter is another one.
      if (tightest?.use === undefined || (full.length > 0 && !full.includes(tightest.voter))) return null;
      return `On ${tightest.voter}, ${memoryShortageAdvice(tightest.use, 'delete data')}`;
    },
    checkReads() {
      // A closing group releases its views some time before it closes the state machine.
      if (machine.views !== null && group.health.isClosed) throw groupClosedError('none');
      machine.checkReads();
    },
  };
}

type ServiceGroup = GroupComponents & HandlePort<unknown, unknown, unknown>;

/** Lets a service run its scheduled tasks while this node leads and is online. */
export class ServiceLeadership {
  readonly #group: ServiceGroup;
  readonly #service: TaskHooks;
  #current: { readonly term: number; readonly controller: AbortController } | null = null;

  constructor(group: ServiceGroup, service: TaskHooks) {
    this.#group = group;
    this.#service = service;
  }

  /**
   * Starts or ends the leadership. Called before a turn forwards its calls, after the turn, and when the
   * group ends.
   */
  update(): void {
    const { replica, health, nodeState } = this.#group;
    const driver = !health.isEnded && nodeState.online && replica?.driver.leads ? replica.driver : null;
    if (this.#current?.term === driver?.term) return;
    this.#current?.controller.abort();
    this.#current = null;
    if (driver === null) return;
    this.#current = { term: driver.term, controller: new AbortController() };
    const { signal } = this.#current.controller;
    const handles = new Map<number, Handle<unknown, unknown, unknown>>();
    // Attempts reuse handles, because a client session for each would evict the sessions of clients.
    const idleHandles: Handle<unknown, unknown, unknown>[] = [];
    signal.addEventListener('abort', () => {
      for (const handle of [...handles.values(), ...idleHandles]) void handle.close();
    });
    this.#service.lead({
      signal,
      time: () => driver.groupTime,
      isDraining: () => this.#group.actionDrain?.isDraining === true,
      openHandle: () => {
        const handle = idleHandles.pop() ?? new Handle(this.#group);
        return {
          execute: (command) => handle.execute(command, { signal }),
          query: (query) => handle.query(query, 'strong', { signal }),
          close: () => void (signal.aborted ? handle.close() : idleHandles.push(handle)),
        };
      },
      execute: (command, session) => {
        const handle = handles.get(session) ?? new Handle(this.#group);
        handles.set(session, handle);
        // Without the signal, a deposed leader would forward its claims to its successor.
        return handle.execute(command, { signal });
      },
    });
  }
}
