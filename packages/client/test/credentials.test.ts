import { describe, expect, it, vi } from 'vitest';
import { advance, ScriptedNodes } from './scripted-nodes.ts';

const after = (ms: number, value: string) => new Promise<string>((resolve) => setTimeout(resolve, ms, value));

describe('refusals', () => {
  it.each(['DENIED', 'VERSION_MISMATCH', 'WRONG_CLUSTER'] as const)(
    'a balancer may pass the client to several nodes that answer %s',
    async (code) => {
      const nodes = new ScriptedNodes();
      nodes.judge = () => (nodes.hellos.length % 5 === 0 ? undefined : code);
      expect(await nodes.open()).toBeUndefined();
      nodes.disconnect();
      await advance(5_000);
      expect([nodes.state, nodes.hellos.length]).toEqual(['connected', 10]);
    },
  );

  it('the first connection fails within three seconds if every attempt is refused', async () => {
    const nodes = new ScriptedNodes();
    nodes.judge = () => 'DENIED';
    expect(await nodes.open()).toMatchObject({ code: 'DENIED' });
    expect(Date.now()).toBeLessThan(3_000);
    expect(nodes.warnings).toEqual([]);
  });

  it('the first connection reports a refusal at its timeout, if the other address is unreachable', async () => {
    const nodes = new ScriptedNodes({ urls: ['ws://a', 'ws://b'] });
    nodes.judge = () => 'DENIED';
    nodes.isReachable = (url) => url === 'ws://a';
    expect(await nodes.open()).toMatchObject({ code: 'DENIED' });
  });

  it('the first connection reports a failing ticket function, and not the denial of its earlier ticket', async () => {
    const ticket = vi.fn().mockResolvedValueOnce('expired').mockRejectedValue('the issuer is down');
    const nodes = new ScriptedNodes({ urls: ['ws://a', 'ws://b'], ticket });
    nodes.judge = () => 'DENIED';
    const message = expect.stringMatching(/refused with DENIED.*the issuer is down/);
    expect(await nodes.open()).toMatchObject({ code: 'OFFLINE', retryable: true, message });
  });

  it.each([
    ['DENIED', 29_000],
    ['VERSION_MISMATCH', 29_000],
    ['WRONG_CLUSTER', 4_000],
  ] as const)('a running client gives up after %s for more than %i ms', async (code, ms) => {
    const nodes = new ScriptedNodes();
    await nodes.open();
    nodes.judge = () => code;
    nodes.disconnect();
    await advance(ms);
    expect(nodes.state).toBe('reconnecting');
    await advance(3_000);
    expect(await nodes.client.failed).toMatchObject({ code });
    expect(nodes.warnings.at(-1)).toBe(`the client has given up: refused with ${code}`);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('a client waits for an unreachable node while another one refuses it, and keeps reporting the refusal', async () => {
    const nodes = new ScriptedNodes({ urls: ['ws://a', 'ws://b'] });
    await nodes.open();
    nodes.judge = (_, url) => (url === 'ws://a' ? 'DENIED' : undefined);
    nodes.isReachable = (url) => url === 'ws://a';
    nodes.disconnect();
    await advance(5_000);
    const [changed, refused] = [vi.fn(), expect.stringContaining('ws://a: refused with DENIED')];
    nodes.client.onConnectionChange(changed);
    const read = nodes.client
      .cell('a')
      .get()
      .catch((error) => error);
    await advance(130_000);
    expect(nodes.client.connection).toEqual({ state: 'reconnecting', reason: refused });
    expect([nodes.warnings, changed.mock.calls]).toEqual([[refused, refused, refused], []]);
    expect(await read).toMatchObject({ code: 'OFFLINE', message: refused });
    nodes.isReachable = () => true;
    await advance(3_000);
    expect(nodes.state).toBe('connected');
  });

  it('two refusals that a long sleep separates do not end a client', async () => {
    const nodes = new ScriptedNodes();
    await nodes.open();
    nodes.judge = () => (nodes.hellos.length <= 3 ? 'DENIED' : undefined);
    nodes.timerStepMs = 3_600_000;
    nodes.disconnect();
    await advance(3 * 3_600_000);
    expect(nodes.state).toBe('connected');
  });
});

describe('a ticket function', () => {
  it('may take longer than a handshake', async () => {
    const nodes = new ScriptedNodes({ ticket: () => after(9_000, 'slow') });
    expect(await nodes.open()).toBeUndefined();
  });

  it.each([1, 3])('is called again if it hangs, with %i addresses', async (count) => {
    const ticket = vi.fn(async () => 'second').mockReturnValueOnce(new Promise(() => {}));
    expect(await new ScriptedNodes({ urls: Array(count).fill('ws://a'), ticket }).open()).toBeUndefined();
  });

  it.each([2_500, 7_500])(
    'is called once if it takes %i ms, and its ticket is presented at once',
    async (ms) => {
      const ticket = vi.fn(() => after(ms, 'slow'));
      const nodes = new ScriptedNodes({ urls: ['ws://a', 'ws://b', 'ws://c'], ticket });
      expect(await nodes.open()).toBeUndefined();
      expect([ticket.mock.calls.length, nodes.sockets.length]).toEqual([1, 1]);
      expect(Date.now()).toBeLessThan(ms + 50);
    },
  );

  it('is not called again for a socket that closes meanwhile, but after its ticket is denied', async () => {
    const ticket = vi.fn(async () => 'good').mockImplementationOnce(() => after(3_000, 'bad'));
    const nodes = new ScriptedNodes({ ticket });
    nodes.judge = (hello) => (hello.ticket === 'good' ? undefined : 'DENIED');
    setTimeout(() => nodes.disconnect(), 1_000);
    expect(await nodes.open()).toBeUndefined();
    expect(nodes.hellos.map((hello) => hello.ticket)).toEqual(['bad', 'good']);
  });

  it('serves the next connection with a slow renewal that the expiry has overtaken', async () => {
    const ticket = vi.fn(() => after(4_000, 'second')).mockResolvedValueOnce('first');
    const nodes = new ScriptedNodes({ ticket });
    nodes.ticketLifeMs = 30_000;
    await nodes.open();
    await advance(21_000);
    nodes.judge = (hello) => (hello.ticket === 'second' ? undefined : 'DENIED');
    nodes.disconnect();
    await advance(4_000);
    expect([nodes.state, ticket.mock.calls.length]).toEqual(['connected', 2]);
  });

  it('does not replace an accepted ticket with the late result of an earlier call', async () => {
    const ticket = vi.fn(async () => 'new').mockImplementationOnce(() => after(9_000, 'old'));
    const nodes = new ScriptedNodes({ ticket });
    await nodes.open();
    await advance(5_000);
    nodes.disconnect();
    await advance(1_000);
    expect(nodes.hellos.map((hello) => hello.ticket)).toEqual(['new', 'new']);
  });

  it('is called once while the nodes cannot check its ticket yet', async () => {
    const ticket = vi.fn(() => 'good');
    const nodes = new ScriptedNodes({ ticket });
    nodes.judge = () => (Date.now() < 5_000 ? 'OFFLINE' : undefined);
    expect(await nodes.open()).toBeUndefined();
    expect(ticket).toHaveBeenCalledOnce();
  });

  it.each([
    ['returns a stale ticket', 20_000, () => 'first', 'refused with DENIED'],
    ['returns an error page', 280_000, () => '<html>502</html>', 'returned an error message'],
    ['returns a sentence', 280_000, () => 'Bad Gateway', 'returned an error message'],
    ['throws', 300_000, () => Promise.reject(new Error('signed out')), 'signed out'],
  ])('that %s for %i ms does not end the client, which says why it waits', async (_, ms, broken, why) => {
    const ticket = vi.fn<() => string | Promise<string>>(() => 'first');
    const nodes = new ScriptedNodes({ ticket });
    nodes.ticketLifeMs = 100;
    await nodes.open();
    nodes.ticketLifeMs = 0;
    nodes.judge = (hello) => (hello.ticket === 'second' ? undefined : 'DENIED');
    ticket.mockImplementation(broken);
    nodes.disconnect();
    await advance(ms);
    expect(nodes.client.connection).toEqual({ state: 'reconnecting', reason: expect.stringContaining(why) });
    expect(nodes.warnings.at(-1)).toContain(why);
    expect(ticket.mock.calls.length).toBeLessThan(60);
    ticket.mockImplementation(() => 'second');
    await advance(10_000);
    expect(nodes.state).toBe('connected');
  });

  it('that keeps returning a login page ends the client after five minutes', async () => {
    const ticket = vi.fn(() => '<html>Sign in</html>').mockReturnValueOnce('first');
    const nodes = new ScriptedNodes({ ticket });
    await nodes.open();
    nodes.judge = () => 'DENIED';
    nodes.disconnect();
    await advance(315_000);
    expect(nodes.state).toBe('failed');
  });

  it('may return error pages for a while before the first connection', async () => {
    const nodes = new ScriptedNodes({ ticket: () => (Date.now() < 4_000 ? '<html>502</html>' : 'good\n') });
    nodes.judge = (hello) => (hello.ticket === 'good' ? undefined : 'DENIED');
    expect(await nodes.open()).toBeUndefined();
  });

  it.each([
    ['throws', () => Promise.reject(new Error('the issuer is down'))],
    ['hangs', () => new Promise<string>(() => {})],
  ])('that %s does not cost the client a ticket that only one node denies', async (_, broken) => {
    const ticket = vi.fn<() => Promise<string>>(broken).mockResolvedValueOnce('first');
    const nodes = new ScriptedNodes({ urls: ['ws://a', 'ws://b'], ticket });
    await nodes.open();
    nodes.judge = (_, url) => (url === 'ws://a' ? 'DENIED' : undefined);
    nodes.disconnect();
    await advance(5_000);
    expect([nodes.state, nodes.hellos.length]).toEqual(['connected', 3]);
  });

  it('that throws is bypassed at once by renew()', async () => {
    const ticket = vi.fn<() => Promise<string>>().mockRejectedValue(new Error('signed out'));
    const nodes = new ScriptedNodes({ ticket: ticket.mockResolvedValueOnce('first') });
    await nodes.open();
    nodes.judge = (hello) => (hello.ticket === 'second' ? undefined : 'DENIED');
    nodes.disconnect();
    await advance(60_000);
    const renewal = nodes.client.renew('second');
    await advance(100);
    expect(nodes.state).toBe('connected');
    await renewal;
  });
});

describe('a fixed ticket', () => {
  /** Returns nodes that are unreachable, and whose client's ticket has expired. */
  async function expiredOffline(): Promise<ScriptedNodes> {
    const nodes = new ScriptedNodes({ ticket: 'old\r\n' });
    nodes.ticketLifeMs = 5_000;
    await nodes.open();
    nodes.isReachable = () => false;
    nodes.judge = (hello) => (hello.ticket === 'new' ? undefined : 'DENIED');
    nodes.disconnect();
    await advance(6_000);
    return nodes;
  }

  it('that has expired ends the client at the first denial', async () => {
    const nodes = await expiredOffline();
    nodes.isReachable = () => true;
    await advance(2_000);
    expect([nodes.state, nodes.hellos.length]).toEqual(['failed', 2]);
  });

  it.each([
    [0, 'renewed'],
    [20_000, 'OFFLINE'],
  ])('can be replaced while the client is offline for another %i ms', async (ms, result) => {
    const nodes = await expiredOffline();
    const renewal = nodes.client.renew('new').then(
      () => 'renewed',
      (error) => error.code,
    );
    await advance(ms);
    nodes.isReachable = () => true;
    await advance(4_000);
    expect([nodes.state, await renewal]).toEqual(['connected', result]);
  });

  it('is replaced although one node denies the new ticket', async () => {
    const nodes = await expiredOffline();
    const renewal = nodes.client.renew('new');
    nodes.judge = (hello) => (hello.ticket === 'new' && nodes.hellos.length > 3 ? undefined : 'DENIED');
    nodes.isReachable = () => true;
    await advance(6_000);
    await renewal;
    expect(nodes.hellos.map((hello) => hello.ticket)).toEqual(['old', 'old', 'new', 'new']);
  });

  it('stays in use if the nodes deny its replacement', async () => {
    const nodes = new ScriptedNodes({ ticket: 'old' });
    await nodes.open();
    nodes.judge = (hello) => (hello.ticket === 'old' && nodes.hellos.length > 2 ? undefined : 'DENIED');
    nodes.disconnect();
    nodes.client.renew('wrong').catch(() => {});
    await advance(3_000);
    expect(nodes.hellos.map((hello) => hello.ticket)).toEqual(['old', 'old', 'wrong', 'old']);
  });
});

describe('renewals that overlap', () => {
  async function slowToValidate(): Promise<ScriptedNodes> {
    const nodes = new ScriptedNodes({ ticket: 'old' });
    await nodes.open();
    nodes.validationMs = 1_000;
    return nodes;
  }

  it('take effect in call order, also if one begins while the reply to the first is in transit', async () => {
    const nodes = await slowToValidate();
    nodes.roundTripMs = 100;
    const renewals = [nodes.client.renew('a'), nodes.client.renew('b')];
    await advance(1_010);
    nodes.validationMs = 10;
    const results = Promise.allSettled([...renewals, nodes.client.renew('c')]);
    await advance(1_000);
    expect(nodes.renewals).toEqual(['a', 'b', 'c']);
    expect(await results).toMatchObject(Array(3).fill({ status: 'fulfilled' }));
  });

  it.each([
    ['TIMEOUT', 500, () => ({ timeoutMs: 500 })],
    ['TIMEOUT', 1_500, () => ({ timeoutMs: 1_500 })],
    ['ABORTED', 500, (signal: AbortSignal) => ({ signal })],
  ])('end with %s after %i ms, including the wait for an earlier one', async (code, ms, optionsOf) => {
    const nodes = await slowToValidate();
    const [controller, failed] = [new AbortController(), vi.fn()];
    void nodes.client.renew('a');
    nodes.client.renew('b', optionsOf(controller.signal)).catch(failed);
    await advance(ms - 1);
    expect(failed).not.toHaveBeenCalled();
    controller.abort();
    await advance(2);
    expect(failed.mock.calls).toMatchObject([[{ code }]]);
  });

  it('leave the last ticket for the next connection if they time out offline', async () => {
    const nodes = await slowToValidate();
    nodes.isReachable = () => false;
    nodes.judge = (hello) => (hello.ticket === 'b' ? undefined : 'DENIED');
    nodes.disconnect();
    const failed = vi.fn();
    for (const ticket of ['a', 'b']) nodes.client.renew(ticket).catch(failed);
    await advance(11_000);
    expect(failed.mock.calls).toMatchObject([[{ code: 'OFFLINE' }], [{ code: 'OFFLINE' }]]);
    nodes.isReachable = () => true;
    await advance(5_000);
    expect(nodes.state).toBe('connected');
  });
});

it('a new subject gets nothing that the old one has sent, also after a node that reports no subject', async () => {
  const nodes = new ScriptedNodes({ ticket: 'ada' });
  const reconnectAs = async (principal: string) => {
    nodes.principal = principal;
    nodes.requests.length = 0;
    nodes.disconnect();
    await advance(200);
  };
  nodes.principal = 'ada';
  await nodes.open();
  const cell = nodes.client.cell('a');
  const calls = Promise.allSettled([cell.set(1), cell.get()]);
  await reconnectAs('');
  expect(nodes.requests.filter(({ write, read }) => write ?? read)).toHaveLength(2);
  const reconnected = reconnectAs('bob');
  const renewed = nodes.client.renew('bob');
  await Promise.all([reconnected, renewed]);
  expect(await calls).toMatchObject(
    ['unknown', 'none'].map((outcome) => ({ reason: { code: 'DENIED', outcome } })),
  );
  expect(nodes.requests.filter(({ write, read, resumeSession }) => write ?? read ?? resumeSession)).toEqual(
    [],
  );
});
