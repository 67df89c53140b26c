import { useEffect, useState } from 'react';
import { connectService } from 'smalti/client';
import type { library } from './library.ts';

export type Client = Awaited<ReturnType<typeof connectService<typeof library>>>;

export function useClient() {
  const [state, setState] = useState<{ client?: Client; error?: Error }>({});
  useEffect(() => {
    const closing = new AbortController();
    const { signal } = closing;
    function close(error?: Error) {
      closing.abort();
      connecting.then((client) => client.close()).catch(() => {});
      setState(error ? { error } : {});
    }
    async function ticket() {
      const response = await fetch('/api/ticket');
      if (response.ok) return response.text();
      const error = new Error(`the ticket route answered ${response.status}`);
      if (response.status === 401 && !signal.aborted) close(error);
      throw error;
    }
    const connecting = connectService<typeof library>('ws://127.0.0.1:8001', { ticket, signal });
    connecting.then(
      (client) => signal.aborted || setState({ client }),
      (error) => signal.aborted || setState({ error }),
    );
    return () => close();
  }, []);
  return state;
}
