import type { StartSettings } from '@smalti/node/internal';
import type { Layout, NodePlace } from './layout.ts';

/**
 * The program and the arguments that run one node of the layout. The first one founds the group; that is ignored
 * once the group is there.
 *
 * @param program how this very program was started: the interpreter, its options, the script.
 */
export function nodeCommand(
  program: readonly string[],
  layout: Layout,
  place: NodePlace,
  { logLevel, passwordFile, tls }: Pick<StartSettings, 'logLevel' | 'passwordFile' | 'tls'>,
  cluster: string | null,
): string[] {
  const peers = layout.nodes.map(({ id, listen }) => `${id}=${listen}`).join(',');
  const flags = {
    id: place.id,
    listen: place.listen,
    peers,
    resp: place.resp,
    http: place.http,
    data: place.data,
    'key-file': layout.keyFile,
    'admin-token-file': layout.tokenFile,
    'log-level': logLevel,
    // A password in the environment reaches the nodes by itself.
    ...(typeof passwordFile === 'string' ? { 'password-file': passwordFile } : {}),
    ...(tls ? { 'tls-cert-file': tls.certFile, 'tls-key-file': tls.keyFile } : {}),
  };
  const args = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, value]);
  if (tls?.optional) args.push('--tls-optional');
  // Once a cluster is known, every node is to belong to that one: nobody founds another.
  if (cluster !== null) return [...program, 'node', ...args, '--cluster', cluster];
  const founds = place === layout.nodes[0] ? ['--bootstrap'] : [];
  return [...program, 'node', ...args, ...founds];
}
