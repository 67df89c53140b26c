import {
  type Clock,
  type LogFields,
  type Logger,
  type Random,
  SmaltiError,
  silentLogger,
  type Timer,
} from '@smalti/core';
import { runDetached } from '@smalti/core-internal';
import { nodeDialer } from '#node-dialer';
import type { ClientPlatform, Dial } from '../platform.ts';
import { type HostTime, isFake, realTime } from './real-time.ts';

/** The causes of an error can form a cycle. */
const MAX_CAUSE_DEPTH = 3;

interface HostWebSocket {
  binaryType: string;
  onopen: (() => void) | null;
  onmessage: ((event: { readonly data: unknown }) => void) | null;
  onclose: (() => void) | null;
  onerror: ((event?: { readonly message?: string }) => void) | null;
  send(data: Uint8Array): void;
  close(): void;
}

/** The globals that browsers, Node.js, Bun and Deno share. */
export interface HostGlobals {
  readonly WebSocket?: new (url: string) => HostWebSocket;
  readonly crypto: { getRandomValues(bytes: Uint8Array): Uint8Array };
  readonly console: Logger;
}

/**
 * The host is assumed to have slept if, between two readings, the wall clock has advanced this much more than
 * the monotonic clock.
 */
const MIN_HOST_SLEEP_MS = 50;
/** A long timer checks the clock at this interval, so that it fires soon after a sleep. */
const TIMER_STEP_MS = 1_000;

/**
 * A monotonic clock that keeps running while a laptop sleeps or a serverless function is frozen. The host's
 * monotonic clock may stand still during that time, and a lease holder would wake up believing that its lease
 * is valid. A wall clock that jumps ahead only ends a lease early.
 */
export class SleepAwareClock implements Clock {
  readonly #host: HostTime;
  #sleptMs = 0;
  #wallOffsetMs = Number.POSITIVE_INFINITY;

  constructor(host: HostTime) {
    this.#host = host;
  }

  now(): number {
    const monotonic = this.#host.performance.now();
    // A fake calendar jumps, also when the real one returns, although the host has not slept.
    if (isFake(this.#host.Date)) return monotonic + this.#sleptMs;
    const offsetMs = this.wallNow() - monotonic;
    if (offsetMs - this.#wallOffsetMs > MIN_HOST_SLEEP_MS) this.#sleptMs += offsetMs - this.#wallOffsetMs;
    this.#wallOffsetMs = offsetMs;
    return monotonic + /* mark: slept-time */ this.#sleptMs;
  }

  wallNow(): number {
    return this.#host.Date.now();
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    const host = this.#host;
    const due = this.now() + delayMs;
    const check = (): void => {
      const leftMs = due - this.now();
      if (leftMs <= 0) runDetached(fire);
      else timer = host.setTimeout(check, Math.min(leftMs, TIMER_STEP_MS));
    };
    let timer = host.setTimeout(check, Math.min(Math.max(0, delayMs), TIMER_STEP_MS));
    return { cancel: () => host.clearTimeout(timer) };
  }
}

/** @throws SmaltiError `BAD_OPTION` if the host has no WebSocket, or cannot use `ca`. */
export async function hostPlatform(
  logger: Partial<Logger> | undefined,
  ca: readonly (string | Uint8Array)[] | undefined,
): Promise<ClientPlatform> {
  const host = globalThis as unknown as HostGlobals;
  const dial = await nodeDialer(ca);
  if (dial === null && ca !== undefined) {
    const text =
      'connectSmalti: the option ca works only on Node.js; add the authority to those that this browser or runtime trusts';
    throw new SmaltiError('BAD_OPTION', text, { details: { option: 'ca' } });
  }
  const random: Random = {
    next: () => Math.random(),
    bytes: (length) => host.crypto.getRandomValues(new Uint8Array(length)),
  };
  const sink = logger ?? host.console;
  const warn: Logger['warn'] = async (message, fields) => {
    try {
      // A user's text must not forge a line, or control a terminal.
      const text = message.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, encodeURIComponent);
      await (sink === host.console ? sink.warn?.(text, ...consoleFields(fields)) : sink.warn?.(text, fields));
    } catch {
      // The line is lost. A broken logger must not stop the client.
    }
  };
  const open = dial ?? globalDialer(host);
  return {
    clock: new SleepAwareClock(realTime),
    random,
    logger: { ...silentLogger, warn },
    // A socket serves all requests, and would keep the async context of the one that opens it.
    dial: (url, events) => runDetached(() => open(url, events)),
  };
}

/** The console prints an error unescaped, unlike the strings in an object. It also prints an empty object. */
function consoleFields(fields: LogFields = {}): [LogFields?] {
  return Object.keys(fields).length === 0 ? [] : [withPlainErrors(fields)];
}

function withPlainErrors(fields: object, depth = 0): LogFields {
  const entries = Object.entries(fields).map(([name, value]) => {
    if (!(value instanceof Error)) return [name, value];
    const { message, stack, cause } = value;
    const plain = { ...value, message, stack, ...(cause !== undefined && { cause }) };
    return [name, depth < MAX_CAUSE_DEPTH ? withPlainErrors(plain, depth + 1) : message];
  });
  return Object.fromEntries(entries);
}

function globalDialer({ WebSocket }: HostGlobals): Dial {
  if (WebSocket === undefined) throw new SmaltiError('BAD_OPTION', 'connectSmalti needs a global WebSocket');
  return (url, events) => {
    const socket = new WebSocket(url);
    socket.binaryType = 'arraybuffer';
    socket.onopen = () => events.opened();
    socket.onmessage = ({ data }) => events.received(new Uint8Array(data as ArrayBuffer));
    socket.onclose = () => events.closed();
    // Some hosts report a refused connection only as an error. Browsers hide the reason from a page.
    socket.onerror = (event) => events.closed(event?.message ? new Error(event.message) : undefined);
    return socket;
  };
}
