import type { GroupStatus } from '@smalti/raft';
import type { KvGroup, KvService } from '../service/index.ts';
import type { Recorder } from './recorder.ts';

/** A node, as far as it can be measured: what it lacks is null or absent. */
export interface MeasuredNode extends Pick<KvService, 'online' | 'memory' | 'times' | 'traffic' | 'tls'> {
  readonly node: Pick<KvService['node'], 'id' | 'version'>;
  readonly group: Pick<KvGroup, 'status'> | null;
  readonly machine?: { readonly size: number };
}

/** Where the metrics of a node come from, looked at once for all of them. */
export interface Sources {
  readonly service: MeasuredNode;
  /** Null while there is no group. */
  readonly status: GroupStatus | null;
  /** What parts of the node have told their meter. */
  readonly told: Recorder;
  /** By the monotonic clock, in milliseconds. */
  readonly now: number;
}
