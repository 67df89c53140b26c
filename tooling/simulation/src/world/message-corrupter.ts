import { type Index, joinFrames, readFrames, type Term } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';
import { decodeMessage, type GroupMessage } from '@smalti/wire';
import { encodeMessage } from '@smalti/wire/internal';

type MessageOf<Type extends GroupMessage['type']> = Extract<GroupMessage, { readonly type: Type }>;
type LeaderMessage = MessageOf<'append'> | MessageOf<'catch-up'>;

const addToIndex = (index: Index, by: number): Index => (index + by) as Index;
const addToTerm = (term: Term, by: number): Term => (term + by) as Term;

/** Omits one entry. */
function withGap<Message extends LeaderMessage>(message: Message): Message | null {
  const entries = readFrames(message.entries);
  return entries.length < 2 ? null : { ...message, entries: joinFrames(entries.slice(1)) };
}

const APPEND_CORRUPTIONS: readonly ((message: MessageOf<'append'>) => MessageOf<'append'> | null)[] = [
  withGap,
  (message) => ({ ...message, prev: { ...message.prev, term: addToTerm(message.term, 1) } }),
];

/** Each variant makes an impossible or self-contradictory claim about the committed entries. */
const CATCH_UP_CORRUPTIONS: readonly ((message: MessageOf<'catch-up'>) => MessageOf<'catch-up'> | null)[] = [
  withGap,
  (message) => ({ ...message, ticket: 0 }),
  (message) => ({
    ...message,
    position: { ...message.position, index: addToIndex(message.leaderCommit, 1) },
  }),
  (message) => ({
    ...message,
    position: { ...message.position, term: addToTerm(message.position.term, -1) },
  }),
  (message) => ({ ...message, rows: [] }),
  (message) => ({
    ...message,
    rows: message.rows.map(({ first, term }) => ({ first: addToIndex(first, 1), term })),
  }),
  (message) => ({
    ...message,
    rows: message.rows.map(({ first }) => ({ first, term: addToTerm(message.term, 1) })),
  }),
  (message) => {
    const through = addToIndex(message.rows.at(-1)?.first ?? message.position.index, -1);
    // A `through` of zero would be valid: it means "no upper limit".
    return through === 0 ? null : { ...message, through };
  },
  ({ anchor, ...message }) =>
    anchor && {
      ...message,
      anchor: { ...anchor, at: { ...anchor.at, index: addToIndex(message.leaderCommit, 1) } },
    },
  ({ anchor, ...message }) => {
    // A wrong term before the start of the message's term table would be undetectable.
    if (anchor === null || anchor.at.index < message.since.index) return null;
    return { ...message, anchor: { ...anchor, at: { ...anchor.at, term: addToTerm(anchor.at.term, 1) } } };
  },
];

/** Sync messages that no strategy on any node can decode. */
const SYNC_CORRUPTIONS: readonly ((message: MessageOf<'sync'>) => MessageOf<'sync'>)[] = [
  (message) => ({ ...message, strategy: 'another-way' }),
  (message) => ({ ...message, strategy: 'no name at all' }),
  (message) => ({ ...message, version: 99 }),
  (message) => ({ ...message, bytes: Uint8Array.of(255, 255, 255) }),
];

/** Far higher than any real term. */
const HUGE_TERM = 2 ** 45;

/**
 * Simulates a buggy node, which sends an impossible message before some of its real messages. The receiver
 * must reject that message and be unaffected by it.
 */
export class MessageCorrupter {
  /** The fraction of real messages that are preceded by an impossible message. */
  share = 0;
  /** The number of impossible messages sent. */
  sentCount = 0;
  readonly #random: SimRandom;

  constructor(random: SimRandom) {
    this.#random = random;
  }

  /** Returns the impossible messages to send before this real message. */
  messagesBefore(bytes: Uint8Array): readonly Uint8Array[] {
    if (this.share === 0 || !this.#random.chance(this.share)) return [];
    const { cluster, body } = decodeMessage(bytes);
    // Catch-up messages are rare and have many fields to get wrong, so send every variant.
    const all =
      body.type === 'catch-up' ? CATCH_UP_CORRUPTIONS.map((say) => say(body)) : [this.#corrupt(body)];
    const wrong = all.filter((message) => message !== null);
    this.sentCount += wrong.length;
    return wrong.map((message) => encodeMessage(cluster, message));
  }

  #corrupt(body: GroupMessage): GroupMessage | null {
    switch (body.type) {
      case 'append':
        return this.#random.pick(APPEND_CORRUPTIONS)(body);
      case 'append-reply':
        return { ...body, match: addToIndex(body.match, 1_000_000) };
      case 'heartbeat':
        return { ...body, term: HUGE_TERM as Term };
      case 'sync':
        return this.#random.pick(SYNC_CORRUPTIONS)(body);
      case 'sync-offers':
        return { ...body, offers: [] };
      default:
        return null;
    }
  }
}
