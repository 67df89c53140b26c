import { useSyncExternalStore } from 'react';
import type { LiveStore } from 'smalti/client';

export function useLive<Result>(store: LiveStore<Result>) {
  return useSyncExternalStore(store.subscribe, store.getSnapshot, store.getSnapshot);
}
