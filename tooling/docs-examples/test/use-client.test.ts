import { registerHooks } from 'node:module';
import { afterAll, expect, it, vi } from 'vitest';

const HOOK_URL = new URL('../src/service/use-client.ts', import.meta.url).href;
/** Replaces React and the client for the hook, whose effect then runs at once. */
const FAKE_MODULE = `
export const { connectService } = globalThis;
export const useState = () => [{}, globalThis.setState];
export const useEffect = (effect) => effect();`;

const [connectService, setState] = [vi.fn(), vi.fn()];
vi.stubGlobal('connectService', connectService).stubGlobal('setState', setState);
const hooks = registerHooks({
  resolve: (specifier, context, next) =>
    next(
      context.parentURL === HOOK_URL ? `data:text/javascript,${encodeURIComponent(FAKE_MODULE)}` : specifier,
      context,
    ),
});
const { useClient } = await import('../src/service/use-client.ts').finally(() => hooks.deregister());

afterAll(() => vi.unstubAllGlobals());

it('closes the client and shows the error when a renewal gets a 401, but not a 503', async () => {
  const client = { close: vi.fn() };
  connectService.mockResolvedValue(client);
  useClient();
  const renew = async (status: number): Promise<void> => {
    vi.stubGlobal('fetch', async () => new Response(null, { status }));
    await expect(connectService.mock.lastCall?.[1].ticket()).rejects.toThrow(`answered ${status}`);
  };

  await renew(503);
  expect(client.close).not.toHaveBeenCalled();
  expect(setState).toHaveBeenLastCalledWith({ client });

  await renew(401);
  expect(client.close).toHaveBeenCalledOnce();
  expect(setState).toHaveBeenLastCalledWith({ error: new Error('the ticket route answered 401') });
});
