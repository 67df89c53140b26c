'use client';
import type { ReactNode } from 'react';
import { createHooks } from 'smalti/react';
import type { library } from './library.ts';

export const { SmaltiProvider, useClient, useLive, useList } = createHooks<typeof library>();

async function fetchTicket(): Promise<string | null> {
  const response = await fetch('/api/ticket');
  if (response.status === 401) return null; // the user has signed out
  if (!response.ok) throw new Error(`the ticket route answered ${response.status}`);
  return response.text();
}

export function Providers({ user, children }: { user: string | null; children: ReactNode }) {
  return (
    <SmaltiProvider addresses="ws://127.0.0.1:8001" user={user} ticket={fetchTicket}>
      {children}
    </SmaltiProvider>
  );
}
