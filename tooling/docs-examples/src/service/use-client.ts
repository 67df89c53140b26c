import { useEffect, useState } from 'react';
import { connectService } from 'smalti/client';
import type { library } from './library.ts';

export type Client = Awaited<ReturnType<typeof connectService<typeof library>>>;

async function ticket(): Promise<string> {
  const response = await fetch('/api/ticket');
  if (!response.ok) throw new Error(`the ticket route answered ${response.status}`);
  return response.text();
}

export function useClient() {
  const [state, setState] = useState<{ client?: Client; error?: Error }>({});
  useEffect(() => {
    const unmount = new AbortController();
    const { signal } = unmount;
    const connecting = connectService<typeof library>('ws://127.0.0.1:8001', { ticket, signal });
    connecting.then(
      (client) => signal.aborted || setState({ client }),
      (error) => signal.aborted || setState({ error }),
    );
    return () => {
      unmount.abort();
      connecting.then((client) => client.close()).catch(() => {});
      setState({});
    };
  }, []);
  return state;
}
