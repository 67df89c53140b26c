import { RejectCommand, type SmaltiError } from '@smalti/core';
import { growthOf, type KvCommand, needsVersion } from '@smalti/keyspace';
import { GroupError } from '@smalti/raft';
import { type KvService, MEMORY_ADVICE, memoryTrouble } from '../service/index.ts';

/** A write may exceed the free memory by this much. Small writes then fill a voter completely, so its status reports that it is full. */
const MAX_OVERSHOOT_BYTES = 1024 * 1024;

/** The parts of a node that the gateway reads. */
export type GatewayDeps = Pick<KvService, 'group' | 'machine' | 'memory' | 'metrics'>;

/** A command that may be sent. Its sender must pass this to {@link Gateway.release} when the command has settled. */
export interface Admitted {
  readonly refused: null;
  /** The command to send. */
  readonly command: KvCommand;
  /** The memory that is reserved for the command. */
  readonly bytes: number;
}

/** The reason why a command must not be sent. */
export type Refusal =
  | { readonly refused: 'version'; readonly op: string; readonly version: number }
  | { readonly refused: 'memory'; readonly bytes: number };

/** Checks the machine version and the memory budget for every command, whether it comes from the typed API, RESP or HTTP. */
export class Gateway {
  readonly #deps: GatewayDeps;
  #version = 1;
  #reservedBytes = 0;

  constructor(deps: GatewayDeps) {
    this.#deps = deps;
  }

  /** The machine version in force on this node. It never falls, so the group is not asked again once it is the newest. */
  get version(): number {
    const { group, machine } = this.#deps;
    if (this.#version < machine.version) this.#version = group?.status().machineVersion.inForce ?? 1;
    return this.#version;
  }

  /** Decides whether a command may be sent now, and reserves the memory that it may need. */
  admit(command: KvCommand): Admitted | Refusal {
    let version: number;
    let bytes: number;
    try {
      version = needsVersion(command);
      bytes = growthOf(command);
    } catch {
      // The codec cannot encode this command either, so the group rejects it with `ENCODING`.
      return { refused: null, command, bytes: 0 };
    }
    if (version > this.#version && version > this.version)
      return { refused: 'version', op: command.op, version };
    if (bytes > 0) {
      const free = this.#freeBytes() - this.#reservedBytes;
      if (free <= 0 || bytes > free + MAX_OVERSHOOT_BYTES) return { refused: 'memory', bytes };
      this.#reservedBytes += bytes;
    }
    return { refused: null, command, bytes };
  }

  /** Ends the reservation of a command that has settled, or that was not sent after all. */
  release({ bytes }: Admitted): void {
    this.#reservedBytes -= bytes;
  }

  /** Records in the metrics that a caller received this refusal. */
  count({ refused }: Refusal): void {
    const code = refused === 'memory' ? 'OUT_OF_MEMORY' : 'REJECTED';
    this.#deps.metrics?.meter.count('group.errors', 1, { code });
  }

  /** Counts a refusal, and returns the error for its caller. */
  errorOf(refusal: Refusal): SmaltiError {
    this.count(refusal);
    if (refusal.refused === 'memory') {
      return new GroupError('OUT_OF_MEMORY', this.#shortage(refusal.bytes), { outcome: 'not-applied' });
    }
    const message = `${refusal.op} needs version ${refusal.version} of the state machine`;
    return new GroupError(
      'REJECTED',
      `${message}: upgrade all members first; see machineVersion in the status`,
      {
        outcome: 'not-applied',
        cause: new RejectCommand('version', message),
        details: { refused: [0], of: 1 },
      },
    );
  }

  /** A program that joined a group by itself has no `memory`, but its group still receives the reports of other voters. */
  get #memory(): Pick<NonNullable<KvService['memory']>, 'full' | 'tightest'> | undefined {
    return this.#deps.memory ?? this.#deps.group?.memory;
  }

  #freeBytes(): number {
    const memory = this.#memory;
    if (memory === undefined) return Number.POSITIVE_INFINITY;
    return memory.full.length > 0 ? 0 : (memory.tightest?.bytes ?? Number.POSITIVE_INFINITY);
  }

  #shortage(bytes: number): string {
    const memory = this.#memory;
    const free = Math.max(0, this.#freeBytes() - this.#reservedBytes);
    return (
      memoryTrouble(memory) ??
      `${memory?.tightest?.voter} has no memory left for this write, which may need ${bytes} bytes while ${free} are free: ${MEMORY_ADVICE}`
    );
  }
}

const gateways = new WeakMap<GatewayDeps, Gateway>();

/** Returns the one gateway of a node, which all its entry points share. */
export function gatewayOf(service: GatewayDeps): Gateway {
  const gateway = gateways.get(service) ?? new Gateway(service);
  gateways.set(service, gateway);
  return gateway;
}
