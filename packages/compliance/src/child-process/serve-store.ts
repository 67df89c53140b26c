import { inspect } from 'node:util';
import type { SmaltiError } from '@smalti/core';
import { ComplianceError } from '../suite/expect.ts';
import {
  type ChildOptions,
  type LogStoreFacts,
  packError,
  type Reply,
  type Request,
  type SnapshotStoreFacts,
} from './protocol.ts';

/**
 * On a failing disk, the process outlives an uncaught error by this long. A library may reject a promise of
 * its own besides failing the write, and an immediate end would hide whether the store acknowledges that
 * write.
 */
const UNCAUGHT_GRACE_MS = 2000;
let isDiskFailing = false;

/** The objects that the parent can call, by target. */
type Objects = Map<number, object>;

/** The result of these methods stays in the child, and the parent receives its target. */
const OBJECT_METHODS: ReadonlySet<string> = new Set(['openGroup', 'lease']);

/**
 * Serves the requests of the parent until the process is killed.
 *
 * @param open opens the store, and adds it to the objects as target 0.
 */
export function serveStore(
  open: (options: ChildOptions, objects: Objects) => Promise<LogStoreFacts | SnapshotStoreFacts>,
): void {
  // Exit when the parent is gone.
  process.on('disconnect', () => process.exit());
  process.on('uncaughtException', (error) => {
    if (isDiskFailing) setTimeout(reportCrash, UNCAUGHT_GRACE_MS, error);
    else reportCrash(error);
  });
  const objects: Objects = new Map();
  open(JSON.parse(process.argv[2] ?? '{}') as ChildOptions, objects).then(
    (facts) => {
      process.on('message', (request) => answer(request as Request, objects));
      sendReply({ type: 'opened', facts, pid: process.pid });
    },
    (error: unknown) => sendReply({ type: 'refused', error: packError(error) }),
  );
}

export function sendReply(reply: Reply): void {
  process.send?.(reply);
}

/** The parent kills this process when it receives the error, so the error always arrives before the exit. */
function reportCrash(error: unknown): void {
  sendReply({ type: 'threw', text: inspect(error) });
}

function answer(request: Request, objects: Objects): void {
  const { id, target, kind, name, args, isLast } = request;
  ({ isDiskFailing } = request);
  const packResult = (value: unknown): unknown => {
    if (!OBJECT_METHODS.has(name)) return value;
    objects.set(objects.size, value as object);
    return objects.size - 1;
  };
  // The parent receives every callback in a later turn, so only the child can see a synchronous one.
  let mayCallBack = false;
  const callback = (error: SmaltiError | null, value: unknown): void => {
    if (!mayCallBack)
      reportCrash(new ComplianceError(`the callback of ${name} was called synchronously, or twice`));
    mayCallBack = false;
    if (isLast && error === null) process.kill(process.pid, 'SIGKILL');
    if (error === null) sendReply({ type: 'done', id, error, value: packResult(value) });
    else sendReply({ type: 'done', id, error: packError(error), value });
  };
  try {
    const object = objects.get(target);
    const member: unknown = object === undefined ? undefined : Reflect.get(object, name, object);
    if (kind !== 'get' && typeof member !== 'function') throw new TypeError(`unknown request ${name}`);
    const call = member as (...given: readonly unknown[]) => unknown;
    let value = member;
    if (kind === 'call') value = packResult(call.apply(object, [...args]));
    if (kind === 'submit') value = void call.apply(object, [...args, callback]);
    mayCallBack = true;
    sendReply({ type: 'answer', id, error: null, value });
  } catch (error) {
    sendReply({ type: 'answer', id, error: packError(error), value: undefined });
  }
}
