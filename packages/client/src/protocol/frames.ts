import {
  DecodeError,
  type ErrorCode,
  type Outcome,
  RejectCommand,
  reusedWriter,
  SmaltiError,
} from '@smalti/core';
import * as messages from '../generated/messages.js';
import { Reader, type smalti, Writer } from '../generated/messages.js';

export type Hello = smalti.client.v1.Hello;
export type Write = smalti.client.v1.Write;
export type Read = smalti.client.v1.Read;
export type Follow = smalti.client.v1.Follow;
export type Publish = smalti.client.v1.Publish;
export type Welcome = smalti.client.v1.Welcome;
export type Answer = smalti.client.v1.Answer;
export type Failure = smalti.client.v1.Failure;
export type Change = smalti.client.v1.Change;

/** In an outgoing message, fields may be omitted. */
export type OutgoingRequest = smalti.client.v1.Request.$Properties;
export type OutgoingReply = smalti.client.v1.Reply.$Properties;
export type OutgoingFrame = smalti.client.v1.NodeFrame.$Properties;

type Decoded<Message, Parts> = Omit<Message, keyof Parts> & {
  readonly [Name in keyof Parts]?: Parts[Name] | null;
};

export type Request = Decoded<
  smalti.client.v1.Request,
  { hello: Hello; write: Write; read: Read; follow: Follow; publish: Publish }
>;
export type Reply = Decoded<
  smalti.client.v1.Reply,
  { answer: Answer; failure: Failure; welcome: Welcome; change: Change; content: Answer; closing: Failure }
>;
export type NodeFrame = Omit<smalti.client.v1.NodeFrame, 'replies'> & { readonly replies: readonly Reply[] };

/** The tag of the field `requests` of a client's frame. */
const REQUESTS_TAG = 10;

const withWriter = reusedWriter(() => Writer.create());

export function encodeClientFrame(requests: OutgoingRequest[]): Uint8Array {
  return withWriter((writer) => messages.encodeClientFrame({ requests }, writer));
}

export function encodeNodeFrame(frame: OutgoingFrame): Uint8Array {
  return withWriter((writer) => messages.encodeNodeFrame(frame, writer));
}

/**
 * Decodes the requests of a frame one at a time, so that a node can enforce its limits before a frame of tiny
 * requests fills its memory. Byte fields are views into `bytes`.
 *
 * @param receive returns false to skip the rest.
 * @throws DecodeError
 */
export function decodeClientFrame(bytes: Uint8Array, receive: (request: Request) => boolean): void {
  const reader = Reader.create(bytes);
  while (reader.pos < reader.len) {
    let request: Request;
    try {
      if (reader.uint32() !== REQUESTS_TAG) throw new Error('a frame holds only requests');
      request = messages.decodeRequest(reader, reader.uint32()) as Request;
    } catch (error) {
      throw new DecodeError(`invalid request: ${(error as Error).message}`, reader.pos);
    }
    if (!receive(request)) return;
  }
}

/** @throws DecodeError */
export function decodeNodeFrame(bytes: Uint8Array): NodeFrame {
  try {
    return messages.decodeNodeFrame(bytes) as NodeFrame;
  } catch (error) {
    throw new DecodeError(`invalid frame: ${(error as Error).message}`, 0);
  }
}

/**
 * Converts an error to the form that is sent to a client. The command id is left out, because a client must
 * not act on that id.
 */
export function toWireFailure(
  error: SmaltiError,
  outcome = error.outcome,
): smalti.client.v1.Failure.$Properties {
  const { code, message, retryable, cause } = error;
  const details = JSON.stringify({ ...error.details, id: undefined }, (_, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  );
  return {
    code,
    message,
    outcome,
    retryable,
    details,
    reason: cause instanceof RejectCommand ? cause.reason : null,
  };
}

export function toError({ code, message, outcome, retryable, details, reason }: Failure): SmaltiError {
  return new SmaltiError(code as ErrorCode, message, {
    outcome: outcome as Outcome,
    retryable,
    details: details === '' ? {} : (JSON.parse(details) as Record<string, unknown>),
    cause: reason == null ? undefined : new RejectCommand(reason, message),
  });
}

/** Returns true if the frame's sender can serve writes and current reads. */
export function canServe({ online, stalled }: NodeFrame): boolean {
  return online && !stalled;
}
