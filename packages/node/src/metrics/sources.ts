import type { GroupStatus } from '@smalti/raft';
import type { AnyGroup, NodeService } from '../service/index.ts';
import type { Recorder } from './recorder.ts';

/** The measurable parts of a node. Those that it lacks are null or absent. */
export interface MeasuredNode extends Pick<NodeService, 'online' | 'memory' | 'times' | 'traffic' | 'tls'> {
  readonly node: Pick<NodeService['node'], 'id' | 'version'>;
  readonly group: Pick<AnyGroup, 'status'> | null;
  /** `size` is reported as the number of keys, unless `signature` names a custom machine. */
  readonly machine?: { readonly size?: number; readonly signature?: string };
}

/** The sources of a node's metrics, read once per collection. */
export interface Sources {
  readonly service: MeasuredNode;
  /** Null while there is no group. */
  readonly status: GroupStatus | null;
  /** The measurements that the node's components have reported. */
  readonly told: Recorder;
  /** The time of the monotonic clock, in milliseconds. */
  readonly now: number;
}
