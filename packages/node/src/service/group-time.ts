import type { KvService } from './kv-service.ts';

/** The time by which keys expire, in milliseconds since 1970. This node's clock has to do while the group's is not known. */
export function timeOf({ group, machine }: Pick<KvService, 'group' | 'machine'>): number {
  return group?.time ?? Math.max(machine.time, Date.now());
}
