import { openSmalti, type Smalti } from 'smalti';
import type { EmbeddedOptions } from './embedded.ts';

/**
 * Opens one of three members.
 * @param place an `EmbeddedOptions` as JSON.
 */
export function openMember(place: string): Promise<Smalti> {
  const { index, ports, directory } = JSON.parse(place) as EmbeddedOptions;
  const [listen = '', ...peers] = [...ports.slice(index), ...ports.slice(0, index)].map(
    (port) => `127.0.0.1:${port}`,
  );
  return openSmalti({ data: directory, listen, peers, key: 'k'.repeat(64) });
}
