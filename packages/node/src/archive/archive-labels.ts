/*
 * These functions format a cluster's last backup, hosts and origin for messages, so that an operator can tell
 * the backups of production from those of a copy. Text from the archive is reduced to printable ASCII.
 */
import type { ArchivedCluster } from '@smalti/backup';
import type { ClusterOrigin } from '@smalti/core-internal';

/** Names a cluster with its last backup and, where the archive has them, its hosts and its origin. */
export function describeCluster({ cluster, time, hosts = [], origin }: ArchivedCluster): string {
  const facts = [`last backup ${new Date(time).toISOString()}`];
  if (hosts.length > 0) facts.push(`written by ${toAscii(hosts.join(' and '))}`);
  if (origin != null) facts.push(`restored from ${describeOrigin(origin)}`);
  return `cluster ${cluster} (${facts.join(', ')})`;
}

export function describeOrigin({ cluster, index, history }: ClusterOrigin): string {
  return toAscii(`${cluster} at index ${index}${history === null ? '' : ` of history ${history}`}`);
}

/** The labels come from the store, and their control characters must not reach a terminal. */
function toAscii(text: string): string {
  return text.replaceAll(/[^ -~]/g, '?');
}
