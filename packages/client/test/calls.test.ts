import { expect, it } from 'vitest';
import type { CallKind } from '../src/calls.ts';
import type { OutgoingRequest } from '../src/protocol/frames.ts';
import { advance, ScriptedNodes } from './scripted-nodes.ts';

const PAYLOAD = Uint8Array.of(1);

/** For each kind of call: its request, and its error if its connection is lost after it was sent. Without an error, it is sent again. */
const KINDS: Record<CallKind, { readonly request?: OutgoingRequest; readonly error?: object }> = {
  write: {},
  renewal: {},
  strong: { request: { read: { query: PAYLOAD } } },
  weak: { request: { read: { query: PAYLOAD, weak: true } } },
  ticket: { request: { renew: 'ticket' } },
  page: { request: { nextPages: 7 }, error: { code: 'LINK_LOST', outcome: 'none', retryable: true } },
  publish: {
    request: { publish: { topic: PAYLOAD, payload: PAYLOAD } },
    error: { code: 'LINK_LOST', outcome: 'unknown', retryable: false },
  },
};

it.each(Object.keys(KINDS) as CallKind[])(
  'a %s call whose answer is lost with its connection is sent again only if that is safe',
  async (kind) => {
    const { request, error } = KINDS[kind];
    const nodes = new ScriptedNodes();
    nodes.validationMs = 1_000;
    await nodes.open();
    let failure: unknown;
    nodes.connection
      .call({ kind, payload: PAYLOAD, operation: null, ...(request && { request }) })
      .catch((thrown) => {
        failure = thrown;
      });
    await advance(10);
    nodes.disconnect();
    await advance(100);
    expect(nodes.sockets).toHaveLength(2);
    expect(nodes.requests.filter(({ id }) => id === 1)).toHaveLength(error === undefined ? 2 : 1);
    expect({ failure }).toMatchObject({ failure: error });
  },
);
