import type { GroupStatus } from '@smalti/raft';
import type { KvGroup, KvService } from '../service/node-service.ts';
import type { Recorder } from './recorder.ts';

/** The measurable parts of a node. Parts that the node lacks are null or absent. */
export interface MeasuredNode
  extends Pick<KvService, 'online' | 'memory' | 'disk' | 'times' | 'traffic' | 'tls' | 'archive'> {
  readonly node: Pick<KvService['node'], 'id' | 'version'>;
  readonly group: Pick<KvGroup, 'status' | 'log'> | null;
  readonly machine?: { readonly size: number; readonly signature?: string };
}

/** The sources of a node's metrics, read once each time that metrics are collected. */
export interface Sources {
  readonly service: MeasuredNode;
  /** Null while there is no group. */
  readonly status: GroupStatus | null;
  /** The measurements that the node's components have reported. */
  readonly told: Recorder;
  /** The time of the monotonic clock, in milliseconds. */
  readonly now: number;
}
