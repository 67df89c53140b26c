/** Changes are locked unless the tab has the admin token. It keeps the token until it is closed. */

const TOKEN_STORAGE_KEY = 'smalti-token';
const listeners: (() => void)[] = [];

export function knownToken(): string | null {
  return sessionStorage.getItem(TOKEN_STORAGE_KEY);
}

export function isLocked(): boolean {
  return knownToken() === null;
}

/** Unlocks changes with a token, or locks them with null. */
export function keepToken(token: string | null): void {
  if (token === knownToken()) return;
  if (token === null) sessionStorage.removeItem(TOKEN_STORAGE_KEY);
  else sessionStorage.setItem(TOKEN_STORAGE_KEY, token);
  for (const listener of listeners) listener();
}

export function onLockChange(listener: () => void): void {
  listeners.push(listener);
}
