import type { GroupStatus } from '@smalti/raft';
import type { AnyGroup } from '../machine/node-machine.ts';
import type { KvService } from '../service/node-service.ts';
import type { Recorder } from './recorder.ts';

/** The measurable parts of a node. Parts that the node lacks are null or absent. */
export interface MeasuredNode
  extends Partial<Pick<KvService, 'memory' | 'disk' | 'times' | 'traffic' | 'tls' | 'archive'>> {
  readonly online: boolean;
  readonly node: Pick<KvService['node'], 'id' | 'version'>;
  readonly group: Pick<AnyGroup, 'status' | 'traffic'> | null;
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
