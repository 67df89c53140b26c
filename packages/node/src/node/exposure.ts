import { type Access, isLoopback } from '../service/index.ts';
import { type SettingsOrigin, settingName } from '../settings/index.ts';

/** A port that clients use: the flag that names it, what was given, and the address that it is bound to. */
export interface ClientPort {
  readonly flag: string;
  readonly given: string;
  readonly boundTo: string;
}

/** Which ports serve whoever can reach them, be it from other machines, and what to do; null if none does. */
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
    `whoever can reach ${open.join(' or ')} can read and change all data: give the node a password with ${settingName(origin, 'passwordFile')}, or ` +
    `let it serve its own machine alone with ${settingName(origin, 'protectedMode')}`
  );
}
