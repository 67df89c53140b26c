import type { StartSettings } from '@smalti/node/internal';
import type { Layout, NodeLayout } from '../local-cluster/layout.ts';

/**
 * Returns the command that runs one node of the layout. The first node bootstraps the group; its bootstrap
 * flag is ignored once the group exists.
 * @param program the command that started this program: the interpreter, its options and the script.
 */
export function nodeCommand(
  program: readonly string[],
  layout: Layout,
  place: NodeLayout,
  {
    logLevel,
    passwordFile,
    tls,
    config,
    machineName,
  }: Pick<StartSettings, 'logLevel' | 'passwordFile' | 'tls' | 'config'> & {
    readonly machineName?: string | undefined;
  },
  cluster: string | null,
): string[] {
  const peers = layout.nodes.map(({ id, listen }) => `${id}=${listen}`).join(',');
  const flags = {
    id: place.id,
    listen: place.listen,
    peers,
    ...(machineName === undefined ? { resp: place.resp } : {}),
    http: place.http,
    data: place.data,
    'key-file': layout.keyFile,
    'admin-token-file': layout.tokenFile,
    'log-level': logLevel,
    ...(config === undefined ? {} : { config }),
    // The nodes inherit a password that is set in the environment.
    ...(typeof passwordFile === 'string' ? { 'password-file': passwordFile } : {}),
    ...(tls ? { 'tls-cert-file': tls.certFile, 'tls-key-file': tls.keyFile } : {}),
  };
  const args = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
  if (tls?.optional) args.push('--tls-optional');
  // Once the cluster id is known, pin every node to that id, so that no node bootstraps another cluster.
  if (cluster !== null) return [...program, 'node', ...args, '--cluster', cluster];
  const bootstrap = place === layout.nodes[0] ? ['--bootstrap'] : [];
  return [...program, 'node', ...args, ...bootstrap];
}
