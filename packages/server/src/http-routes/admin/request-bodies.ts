import { type Member, toIncarnation, toPeerId } from '@smalti/core';
import { whyUnreachable } from '@smalti/node/internal';
import type { GroupStatus } from '@smalti/raft';
import { isSkipReason, MAX_SKIP_REASON_BYTES } from '@smalti/raft/internal';
import type { Context } from 'hono';
import { badRequest } from '../../http-requests/http-error.ts';
import { wholeNumber } from '../../http-requests/parameters.ts';
import type { HttpEnv } from '../../http-requests/raw-path.ts';
import { readBody } from '../../http-requests/read-body.ts';

const MAX_MEMBER_BODY_BYTES = 4_096;
/** The maximum size of the body of a skip. It fits the longest skip reason with every byte escaped. */
const MAX_SKIP_BODY_BYTES = 6 * MAX_SKIP_REASON_BYTES + 64;
const MEMBER_FIELDS = ['id', 'incarnation', 'address', 'preference'];
const PREFERENCES = ['normal', 'reluctant', 'observer'] as const;
const UTF8 = new TextDecoder();

type MemberFields = Readonly<Record<string, string | undefined>>;

/**
 * Parses the JSON body of a request to add a member. `id` is required. `incarnation`, `address` and
 * `preference` default to what this node knows from the configuration and its peer connections.
 *
 * @throws HttpError `BAD_REQUEST`.
 */
export async function readNewMember(context: Context<HttpEnv>, status: GroupStatus): Promise<Member> {
  const wanted = parseMember(UTF8.decode(await readBody(context, MAX_MEMBER_BODY_BYTES)));
  const { id = '' } = wanted;
  const known = [...status.members, ...status.bonds].filter((each) => {
    return each.id === id && (wanted.incarnation === undefined || each.incarnation === wanted.incarnation);
  });
  const incarnations = [...new Set(known.map(({ incarnation }) => incarnation))];
  const { incarnation = incarnations[0] } = wanted;
  if (incarnation === undefined || incarnations.length > 1) {
    const why =
      incarnations.length > 1
        ? `${status.id} knows several incarnations of it (${incarnations.join(', ')})`
        : `it is not a member and is not connected to ${status.id}`;
    throw badRequest(`cannot identify ${id}: ${why}; give the incarnation from its /status`);
  }
  const member = status.members.find((each) => each.id === id && each.incarnation === incarnation);
  const address = wanted.address ?? known.find((each) => each.address !== '')?.address ?? '';
  const preference = wanted.preference ?? member?.preference ?? 'normal';
  try {
    const found = PREFERENCES.find((each) => each === preference);
    if (found === undefined) throw new RangeError(`preference must be one of ${PREFERENCES.join(', ')}`);
    if (address === '')
      throw new RangeError('address is missing: give the address at which the other nodes can reach it');
    if (address.length > 256) throw new RangeError('address must have at most 256 characters');
    const others = status.members.flatMap((each) => (each.id === id ? [] : [each.address]));
    const why = wanted.address === undefined ? null : whyUnreachable(address, others);
    if (why !== null) throw new RangeError(`${why}: give an address at which they can reach ${id}`);
    return { id: toPeerId(id), incarnation: toIncarnation(incarnation), address, preference: found };
  } catch (error) {
    throw badRequest((error as Error).message);
  }
}

function parseMember(text: string): MemberFields {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw badRequest('the body must be JSON, such as {"id": "n4"}');
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw badRequest('the body must be a JSON object, such as {"id": "n4"}');
  }
  for (const [name, each] of Object.entries(value)) {
    if (!MEMBER_FIELDS.includes(name))
      throw badRequest(
        `unknown field ${JSON.stringify(name.slice(0, 40))}; expected one of ${MEMBER_FIELDS.join(', ')}`,
      );
    if (typeof each !== 'string') throw badRequest(`${name} must be a string`);
  }
  return value as MemberFields;
}

/**
 * Reads the index from the path and the reason from the JSON body.
 * @throws HttpError `BAD_REQUEST`.
 */
export async function readSkipRequest(context: Context<HttpEnv>): Promise<{ index: number; reason: string }> {
  const index = wholeNumber('index', context.req.param('index') ?? '', Number.MAX_SAFE_INTEGER, 'an index');
  return { index, reason: parseReason(UTF8.decode(await readBody(context, MAX_SKIP_BODY_BYTES))) };
}

function parseReason(text: string): string {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    value = null;
  }
  const reason = typeof value === 'object' && value !== null && 'reason' in value ? value.reason : null;
  if (typeof reason === 'string' && isSkipReason(reason)) return reason;
  throw badRequest(
    `the body must be JSON with a reason of 1 to ${MAX_SKIP_REASON_BYTES} bytes, such as {"reason": "ticket 17"}`,
  );
}
