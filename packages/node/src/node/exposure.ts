import { type Access, isLoopback } from '../service/index.ts';
import { type SettingsOrigin, settingName } from '../settings/index.ts';

/** A client port: the flag that sets it, the value that was given, and the address that it is bound to. */
export interface ClientPort {
  readonly flag: string;
  readonly given: string;
  readonly boundTo: string;
}

/** Returns a warning, with advice, if other machines can use any of the ports without a password; otherwise null. */
export function exposureOf(
  ports: readonly ClientPort[],
  access: Access,
  origin: SettingsOrigin = {},
): string | null {
  if (access.needsPassword || access.protectedMode) return null;
  const open = ports
    .filter(({ boundTo }) => !isLoopback(boundTo))
    .map(({ flag, given }) => `${flag} ${given}`);
  if (open.length === 0) return null;
  return (
    `anyone who can reach ${open.join(' or ')} can read and change all data: set a password with ` +
    `${settingName(origin, 'passwordFile')}, or restrict the node to local clients with ` +
    `${settingName(origin, 'protectedMode')}`
  );
}
