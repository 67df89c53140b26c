import { type ClusterId, SmaltiError } from '@smalti/core';
import type { ArchiveClient } from '../archive/archive-client.ts';
import type { RestorableRange } from '../download/restore-points.ts';

export interface ForgetPlan {
  readonly keys: readonly string[];
  readonly bytes: number;
  readonly sharedBytes: number;
  readonly ranges: readonly RestorableRange[];
  run(signal: AbortSignal): Promise<void>;
}

export async function planForget(
  _client: ArchiveClient,
  _cluster: ClusterId,
  _target: { readonly history: string } | 'old-layout',
  _signal: AbortSignal,
): Promise<ForgetPlan> {
  throw new SmaltiError('BAD_OPTION', 'the archive has nothing to forget');
}
