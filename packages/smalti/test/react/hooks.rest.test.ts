// @vitest-environment jsdom
import { SmaltiError, silentLogger, type TicketValidator } from '@smalti/core';
import React, { createElement, type ReactNode, StrictMode, useState } from 'react';
import { createRoot, hydrateRoot, type Root } from 'react-dom/client';
import { renderToString } from 'react-dom/server';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ListPage } from '../../src/client.ts';
import { createHooksWith } from '../../src/react/hooks.ts';
import type { AnyClient, Connect } from '../../src/react/user-session.ts';
import { testCluster } from '../../src/testing.ts';
import { notes } from './notes.ts';

type Types = NonNullable<typeof notes.types>;
interface PageProps {
  readonly user?: string | null;
  readonly address?: string;
  readonly folder?: string;
  readonly initialData?: ListPage<string>;
}

/** React 18.0 has this function under another name. */
const act: typeof React.act = React.act ?? Reflect.get(React, 'unstable_act');
/** The tests need no types of the DOM but these. */
const { document } = globalThis as unknown as {
  document: { createElement(tag: string): Element & { innerHTML: string; textContent: string } };
};

const TICKET_LIFE_MS = 60_000;
const ADAS_PAGE = { rows: ['ada on the server'], next: 'a cursor' };

/** A ticket is its subject and its expiry. */
const ticketValidator: TicketValidator = {
  descriptor: { name: 'names', version: '1', contract: 'ticket-validator', contractVersion: 1 },
  async validate(text) {
    const [subject = '', expiresAt] = text.split(':');
    return { subject, expiresAt: Number(expiresAt), grants: { command: ['add'], query: ['page', 'count'] } };
  },
};

/** Starts a cluster in which Ada has five notes and Bob has one, and returns a page in strict mode. */
async function createPage() {
  const cluster = await testCluster({
    nodes: 1,
    machine: notes,
    logger: silentLogger,
    plugins: { ticketValidator },
  });
  const add = (text: string, folder = 'inbox') =>
    cluster.node('n1').commands.add({ text, folder }, { caller: JSON.stringify(['', text.slice(0, 3)]) });
  for (const text of ['ada1', 'ada2', 'ada3', 'ada4', 'ada5', 'bob1']) await add(text);
  await add('ada-old', 'archive');

  /** `subject` stands for the login cookie, which the ticket route reads. */
  const login = { subject: 'ada' as string | null, isDown: false };
  const clients: AnyClient[] = [];
  const connections = { isHeld: false, failure: null as SmaltiError | null };
  const attempts: (() => Promise<void>)[] = [];
  const connect = vi.fn<Connect>((_, { ticket, signal }) => {
    const { promise, resolve, reject } = Promise.withResolvers<AnyClient>();
    attempts.push(async () => {
      if (signal?.aborted) reject(new SmaltiError('ABORTED', 'aborted'));
      else if (connections.failure !== null) reject(connections.failure);
      else resolve(clients[clients.push(await cluster.connect({ ticket: ticket ?? '' })) - 1] as AnyClient);
    });
    return promise;
  });
  const hooks = createHooksWith<Types['commands'], Types['queries']>(connect);

  /** Every text that the list has rendered, without repetitions. */
  const views: string[] = [];
  /** The text of each render in which the list was not loading more rows. */
  const restingViews: string[] = [];
  const last = {} as {
    list: ReturnType<typeof hooks.useList<'page'>>;
    state: ReturnType<typeof hooks.useClient>;
  };
  function Notes({ folder = 'inbox', initialData }: PageProps): ReactNode {
    last.state = hooks.useClient();
    last.list = hooks.useList('page', { folder }, { initialData });
    const { data, error } = last.list;
    const view = data?.rows.join() ?? String(error?.details?.reason ?? error?.code ?? 'loading');
    if (view !== views.at(-1)) views.push(view);
    if (!data?.isLoadingMore) restingViews.push(view);
    return view;
  }
  function inProvider(children: ReactNode, user: string | null = 'ada', address = 'n1'): ReactNode {
    // The array and the function are new at each render.
    const addresses = [address];
    function ticket(): string | null {
      if (login.isDown) throw new Error('503');
      return login.subject && `${login.subject}:${cluster.now + TICKET_LIFE_MS}`;
    }
    const provider = createElement(hooks.SmaltiProvider, { addresses, user, ticket }, children);
    return createElement(StrictMode, null, provider);
  }
  const page = (props: PageProps = {}) => inProvider(createElement(Notes, props), props.user, props.address);

  const container = document.createElement('main');
  let root: Root | undefined;
  /** Lets the connections and the cluster proceed, with a render after each step. */
  async function settle(ms = 100): Promise<void> {
    await act(async () => {
      if (!connections.isHeld) for (const attempt of attempts.splice(0)) await attempt();
    });
    for (const step of [ms, 100]) await act(() => cluster.advance(step));
  }
  async function render(element: ReactNode): Promise<void> {
    root ??= createRoot(container);
    await act(async () => root?.render(element));
    await settle();
  }
  async function hydrate(element: ReactNode): Promise<void> {
    await act(async () => {
      root = hydrateRoot(container, element, { onRecoverableError: console.error });
    });
  }

  vi.stubGlobal('IS_REACT_ACT_ENVIRONMENT', true);
  const logError = vi.spyOn(console, 'error');
  onTestFinished(async () => {
    await act(async () => root?.unmount());
    await cluster.close();
    const { calls } = logError.mock;
    logError.mockRestore();
    vi.unstubAllGlobals();
    expect(calls).toEqual([]);
  });
  const states = () => clients.map((client) => client.connection.state);
  return {
    ...{ cluster, add, login, connect, connections, states, hooks },
    ...{ views, restingViews, last, container, page, inProvider, render, hydrate, settle },
  };
}

describe('the provider', () => {
  it('keeps one client through strict mode and new props, and closes it when it unmounts', async () => {
    const { page, render, connect, states, views, last } = await createPage();
    await render(page());
    connect.mockClear();
    await render(page());
    expect(connect).not.toHaveBeenCalled();
    expect([states(), views, last.state.isConnected]).toEqual([
      ['connected'],
      ['loading', 'ada1,ada2'],
      true,
    ]);
    await render(null);
    expect(states()).toEqual(['closed']);
  });

  it('refuses a user that is the same for all users, and takes any id', () => {
    const { SmaltiProvider } = createHooksWith(vi.fn());
    const show = (user: unknown) => () =>
      renderToString(
        createElement(SmaltiProvider, { addresses: 'n1', user: user as string, ticket: () => null }, 'page'),
      );
    for (const user of [{ id: 'ada' }, ['ada'], () => 'ada', true, Number.NaN, String({})])
      expect(show(user)).toThrow('pass the id of the user');
    for (const user of ['ada', '', 7, 7n, false, null, undefined]) expect(show(user)()).toContain('page');
  });

  it('connects only for a user, and closes at sign-out', async () => {
    const { page, render, connect, states, views, last } = await createPage();
    await render(page({ user: null }));
    expect(connect).not.toHaveBeenCalled();
    await render(page());
    await render(page({ user: null }));
    expect(views).toEqual(['signed-out', 'loading', 'ada1,ada2', 'signed-out']);
    expect([states(), last.state.client]).toEqual([['closed'], undefined]);
  });

  it('closes when the ticket function returns null, but not when it throws', async () => {
    const { page, render, settle, login, states, views } = await createPage();
    await render(page());
    login.isDown = true;
    await settle(2 * TICKET_LIFE_MS);
    login.isDown = false;
    await settle(TICKET_LIFE_MS / 2);
    expect([states(), views.slice(1)]).toEqual([['connected'], ['ada1,ada2', 'OFFLINE', 'ada1,ada2']]);
    login.subject = null;
    await settle(TICKET_LIFE_MS);
    expect([states(), views.at(-1)]).toEqual([['closed'], 'signed-out']);
  });

  it('tries again while the nodes are unreachable, but not after a refusal', async () => {
    const { page, render, settle, connections, login, views } = await createPage();
    connections.failure = new SmaltiError('OFFLINE', 'timed out');
    await render(page());
    connections.failure = null;
    await settle();
    expect(views).toEqual(['loading', 'OFFLINE', 'loading', 'ada1,ada2']);

    connections.failure = new SmaltiError('DENIED', 'refused');
    login.subject = 'bob';
    await render(page({ user: 'bob' }));
    connections.failure = null;
    await settle();
    expect(views.at(-1)).toBe('DENIED');
  });

  it('reports an outage, and keeps the rows', async () => {
    const { cluster, page, render, settle, views, last } = await createPage();
    await render(page());
    cluster.crash('n1');
    await settle(10_000);
    expect([last.state.isConnected, views]).toEqual([false, ['loading', 'ada1,ada2']]);
  });

  it('is named in the error of a hook outside it', async () => {
    const { hooks } = await createPage();
    expect(() => renderToString(createElement(() => hooks.useLive('size').data))).toThrow('SmaltiProvider');
  });
});

describe("a user's rows", () => {
  it.each([
    ['at once', []],
    ['after a sign-out', [null]],
    ['in a new provider', [undefined]],
  ])('never show when the next user signs in %s, nor does the initial data', async (_, between) => {
    const { page, render, login, views, states } = await createPage();
    await render(page({ initialData: ADAS_PAGE }));
    for (const user of between) await render(user === null ? page({ user, initialData: ADAS_PAGE }) : null);
    login.subject = 'bob';
    views.length = 0;
    await render(page({ user: 'bob', initialData: ADAS_PAGE }));
    expect(views).toEqual(['loading', 'bob1']);
    expect(states()).toEqual(['closed', 'connected']);
  });

  it("do not stay in a component's own state", async () => {
    const { inProvider, render, container } = await createPage();
    const Draft = ({ text }: { text: string }) => useState(text)[0];
    await render(inProvider(createElement(Draft, { text: 'of Ada' })));
    await render(inProvider(createElement(Draft, { text: 'of Bob' }), 'bob'));
    expect(container.textContent).toBe('of Bob');
  });

  it('go when another tab has signed in as another user, and the page never acts as that user', async () => {
    const { page, render, settle, login, views, states } = await createPage();
    await render(page({ initialData: ADAS_PAGE }));
    login.subject = 'bob';
    await settle(2 * TICKET_LIFE_MS);
    expect([views.slice(2), states()]).toEqual([['subject-changed'], ['closed']]);
    await render(null);
    await render(page({ initialData: ADAS_PAGE }));
    expect(views.slice(3)).toEqual(['loading', 'bob1']);
  });

  it('come back from other addresses, but not with the ticket of another user', async () => {
    const { page, render, login, views, states } = await createPage();
    await render(page());
    await render(page({ address: 'n2' }));
    expect(views.splice(0).at(-1)).toBe('ada1,ada2');
    login.subject = 'bob';
    for (const address of ['n3', 'n4']) await render(page({ address }));
    expect(views).not.toContain('bob1');
    expect([views.at(-1), states()]).toEqual(['subject-changed', Array(4).fill('closed')]);
  });
});

describe('initial data', () => {
  it('is rendered on the server without a connection, hydrates, and stays until the live rows', async () => {
    const { page, hydrate, settle, container, connect, views } = await createPage();
    container.innerHTML = renderToString(page({ initialData: ADAS_PAGE }));
    expect(container.textContent).toBe('ada on the server');
    expect(connect).not.toHaveBeenCalled();
    await hydrate(page({ initialData: ADAS_PAGE }));
    await settle();
    expect(views).toEqual(['ada on the server', 'ada1,ada2']);
  });

  it('serves each user of a server, but not a user who signs in on a page that started without one', async () => {
    const { page, render, login, views } = await createPage();
    for (const user of ['eve', 'bob'])
      expect(renderToString(page({ user, initialData: { rows: [user], next: null } }))).toContain(user);
    await render(page({ user: null, initialData: ADAS_PAGE }));
    login.subject = 'bob';
    await render(page({ user: 'bob', initialData: ADAS_PAGE }));
    expect(views.slice(2)).toEqual(['signed-out', 'loading', 'bob1']);
  });

  it.each([
    ['has newer rows', null, '5'],
    ['was refused', new SmaltiError('DENIED', 'refused'), 'DENIED'],
  ])('hydrates in a part of the page that arrives after the client %s', async (_, failure, text) => {
    const { hooks, inProvider, hydrate, settle, container, connections } = await createPage();
    connections.failure = failure;
    function Count(): ReactNode {
      const { data, error } = hooks.useLive('count', { folder: 'inbox' }, { initialData: 0 });
      return createElement('p', null, data ?? error?.code);
    }
    const page = (Late: React.FC) =>
      inProvider(
        createElement(
          'div',
          null,
          createElement(Count),
          createElement(React.Suspense, null, createElement(Late)),
        ),
      );
    const code = Promise.withResolvers<{ default: React.FC }>();
    container.innerHTML = renderToString(page(Count));
    await hydrate(page(React.lazy(() => code.promise)));
    await settle();
    expect(container.textContent).toBe(`${text}0`);
    await act(async () => code.resolve({ default: Count }));
    expect(container.textContent).toBe(text + text);
  });

  it('never stands for another input, and does not return', async () => {
    const { page, render, settle, views } = await createPage();
    await render(page({ initialData: ADAS_PAGE }));
    await render(page({ initialData: ADAS_PAGE, folder: 'archive' }));
    await settle(5_000);
    await render(page({ initialData: ADAS_PAGE }));
    expect(views).toEqual(['ada on the server', 'ada1,ada2', 'loading', 'ada-old', 'loading', 'ada1,ada2']);
  });

  it('keeps a call of loadMore until the list is live, and is loading until the page arrives', async () => {
    const { page, render, settle, connections, last, views, restingViews } = await createPage();
    connections.isHeld = true;
    await render(page({ initialData: ADAS_PAGE }));
    await act(async () => last.list.data?.loadMore?.());
    expect(last.list.data?.isLoadingMore).toBe(true);
    connections.isHeld = false;
    await settle();
    expect([views.at(-1), last.list.data?.isLoadingMore]).toEqual(['ada1,ada2,ada3,ada4', false]);
    expect([...new Set(restingViews)]).toEqual(['ada on the server', 'ada1,ada2,ada3,ada4']);
  });
});

describe('a list', () => {
  it('keeps its pages and its snapshot while the input is a new object at each render', async () => {
    const { page, render, settle, add, last, views } = await createPage();
    await render(page());
    await act(async () => last.list.data?.loadMore?.());
    await settle(5_000);
    const { list } = last;
    await render(page());
    expect(last.list).toBe(list);
    await act(() => add('ada0'));
    await settle();
    expect(views.slice(2)).toEqual(['ada1,ada2,ada3,ada4', 'ada0,ada1,ada2,ada3,ada4']);
  });

  it('shows a command of its client when that command resolves', async () => {
    const { page, render, last } = await createPage();
    await render(page());
    const { client } = last.state;
    await act(async () => {
      await client?.commands.add({ text: 'ada0', folder: 'inbox' });
      expect(client?.lists.page({ folder: 'inbox' }).getSnapshot().data?.rows).toEqual(['ada0', 'ada1']);
    });
  });
});
