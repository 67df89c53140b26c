import { allocateWithHeadroom, DecodeError } from '@smalti/core';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { smalti } from '../src/generated/messages.js';
import { encodeMessage } from '../src/group-message.ts';
import { decodeMessage, type GroupMessage } from '../src/index.ts';
import { MAX_FORWARDED, MAX_OFFERS, MAX_TERM_ROWS } from '../src/limits.ts';

const { GroupMessage: Schema } = smalti.group.v1;
const big = 2 ** 53 - 1;

/** Replaces the branded types in a message with plain numbers and strings. */
type Plain<T> = T extends number
  ? number
  : T extends string
    ? string
    : T extends Uint8Array
      ? T
      : { readonly [K in keyof T]: Plain<T[K]> };

const encode = (cluster: number, body: Readonly<Record<string, unknown>>): Uint8Array =>
  encodeMessage(cluster, body as unknown as GroupMessage);

/** Encodes any combination of schema fields, as another implementation might. */
const encodeRaw = (fields: object): Uint8Array => Schema.encode({ cluster: 1, ...fields }).finish();

/** One example of each message, with a distinct value in every field. */
const EXAMPLES = {
  greeting: {
    type: 'greeting',
    known: { number: 11, nonce: '0102030405060708' },
    term: 6,
    founders: ['n1', 'n2'],
  },
  mark: {
    type: 'mark',
    number: 12,
    nonce: '0807060504030201',
    of: `n3@${'0f'.repeat(16)}`,
  },
  memory: {
    type: 'memory',
    used: 3 * 2 ** 30,
    limit: 2 ** 32,
    full: [`n3@${'0f'.repeat(16)}`],
    state: 2 ** 20,
  },
  question: { type: 'question', id: 7, bytes: new Uint8Array([1, 2]) },
  'question-reply': { type: 'question-reply', id: 7, bytes: new Uint8Array([3]) },
  append: {
    type: 'append',
    term: 3,
    prev: { index: 300, term: 2 },
    commit: 299,
    logEnd: 400,
    entries: new Uint8Array([1, 2, 3]),
  },
  'append-reply': {
    type: 'append-reply',
    term: 3,
    match: 300,
    refused: { prev: 301, hint: { index: 200, term: 1 } },
    session: 5,
  },
  heartbeat: {
    type: 'heartbeat',
    term: 3,
    commit: 10,
    leaderCommit: 11,
    round: 12,
    logEnd: 13,
    heard: 11,
    confirmed: 10,
    time: 1_700_000_000_000,
  },
  'heartbeat-reply': {
    type: 'heartbeat-reply',
    term: 3,
    round: 12,
    match: 10,
    received: 11,
    session: 6,
    clock: 1_700_000_000_000,
  },
  'pre-vote': { type: 'pre-vote', term: 4, last: { index: 5, term: 3 } },
  'pre-vote-reply': { type: 'pre-vote-reply', term: 4, granted: true, doubtful: false },
  vote: { type: 'vote', term: big, last: { index: big, term: big }, transfer: true },
  'vote-reply': { type: 'vote-reply', term: 4, granted: false, doubtful: true, clock: 1_700_000_000_000 },
  'read-index': { type: 'read-index', term: 4, id: 77 },
  'read-index-reply': { type: 'read-index-reply', term: 4, id: 77, index: 9, stamp: 1_700_000_000_000 },
  forward: {
    type: 'forward',
    term: 4,
    id: 5,
    envelopes: [new Uint8Array([9]), new Uint8Array([8, 7])],
    barriers: true,
  },
  'forward-reply': {
    type: 'forward-reply',
    term: 4,
    id: 5,
    first: 10,
    full: true,
    rejected: 2,
    reason: 'no',
  },
  birth: { type: 'birth', entry: new Uint8Array([4, 5, 6]), member: true },
  'catch-up': {
    type: 'catch-up',
    term: 7,
    ticket: 8,
    since: { index: 9, term: 2 },
    position: { index: 300, term: 6 },
    leaderCommit: 301,
    logEnd: 310,
    rows: [
      { first: 10, term: 3 },
      { first: 200, term: 6 },
    ],
    through: 305,
    entries: new Uint8Array([1, 2, 3]),
    anchor: null,
  },
  sync: { type: 'sync', strategy: 'log-replay', version: 1, bytes: new Uint8Array([4, 5]) },
  'sync-offers': {
    type: 'sync-offers',
    offers: [
      { strategy: 'log-replay', min: 1, max: 2, signature: '' },
      { strategy: 'other', min: 3, max: 4, signature: '' },
    ],
    ask: true,
  },
  'sync-receipt': { type: 'sync-receipt', id: 7 },
  'timeout-now': { type: 'timeout-now', term: 9 },
  removed: { type: 'removed', term: 9, at: 400 },
  'member-request': {
    type: 'member-request',
    id: 3,
    changes: [
      { kind: 1, id: 'n4', incarnation: 'ab'.repeat(16), address: '127.0.0.1:9004', preference: 2 },
      { kind: 4, id: 'n1', incarnation: 'cd'.repeat(16), address: '', preference: 0 },
    ],
    force: true,
    transfer: true,
    to: `n2@${'ef'.repeat(16)}`,
    own: true,
    asOf: 70,
  },
  'member-reply': {
    type: 'member-reply',
    id: 3,
    refusal: 'pending',
    text: 'another change is under way',
    index: 500,
    addresses: ['127.0.0.1:9001', '127.0.0.1:9002'],
  },
  'checkpoint-report': {
    type: 'checkpoint-report',
    cut: { marker: 700, root: '05'.repeat(32) },
    format: 1,
    machine: 2,
    wanted: 801,
    failed: { index: 650, term: 9, checksum: 0xfedcba98 },
  },
  presence: {
    type: 'presence',
    leaving: true,
    discovered: [`n1@${'ab'.repeat(16)}`, `n2@${'cd'.repeat(16)}`],
    permitted: true,
    observer: false,
  },
  'topic-batch': {
    type: 'topic-batch',
    number: 2,
    counts: [{ name: 'a*', pattern: true, subscribers: 3 }],
    complete: true,
    messages: [{ topic: 'ab', payload: Uint8Array.of(1, 2) }],
    lost: ['c'],
    lostAll: false,
  },
  'topic-ack': { type: 'topic-ack', number: 2 },
} satisfies {
  readonly [T in GroupMessage['type']]: { readonly type: T } & Omit<
    Plain<Extract<GroupMessage, { readonly type: T }>>,
    'type'
  >;
};

/**
 * Converts byte fields to hex, so that a `Buffer` and a `Uint8Array` compare equal. A decoded field is a view
 * with the class of the input buffer.
 */
const withHexBytes = (value: unknown): unknown => {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex');
  if (Array.isArray(value)) return value.map(withHexBytes);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, withHexBytes(inner)]));
};

describe('group messages', () => {
  it('date the last entry in a vote of protocol 5', () => {
    const bytes = Buffer.from('0defbeadde4a16080418012080d095ffbc31280930033881d095ffbc31', 'hex');
    const dates = { appendedIndex: 9, appendedTerm: 3, appendedTime: 1_700_000_000_001 };
    expect(decodeMessage(bytes).body).toEqual({ ...EXAMPLES['vote-reply'], ...dates });
  });

  it('report the memory that a checkpoint keeps', () => {
    const body = { type: 'memory', used: 100, limit: 90, full: [], retained: 30 } as const;
    const bytes = Buffer.from('0defbeadde8202060864105a281e', 'hex');
    expect([Buffer.from(encode(0xdeadbeef, body)), decodeMessage(bytes).body]).toEqual([bytes, body]);
  });

  it.each(Object.values(EXAMPLES))('$type round-trips', (body) => {
    const bytes = encode(0xdeadbeef, body);
    expect(withHexBytes(decodeMessage(bytes))).toEqual(withHexBytes({ cluster: 0xdeadbeef, body }));
  });

  it('have these bytes, which peers of other versions read', () => {
    const golden = Object.fromEntries(
      Object.entries(EXAMPLES).map(([type, body]) => [
        type,
        Buffer.from(encode(0xdeadbeef, body)).toString('hex'),
      ]),
    );
    expect(golden).toMatchInlineSnapshot(`
      {
        "append": "0defbeadde1212080310ac02180220ab022890033203010203",
        "append-reply": "0defbeadde1a11080310ac02180120ad0228c80130013805",
        "birth": "0defbeadde72070a030405061001",
        "catch-up": "0defbeadde7a24080710081809200228ac02300638ad0240b6024a030ac8015202030658b1026203010203",
        "checkpoint-report": "0defbeaddec2013608bc05122005050505050505050505050505050505050505050505050505050505050505051801200228a106308a0538094598badcfe",
        "forward": "0defbeadde620d080410051a01091a0208072001",
        "forward-reply": "0defbeadde6a0e08041005180a2001280232026e6f",
        "greeting": "0defbeaddef20116080b12080102030405060708180622026e3122026e32",
        "heartbeat": "0defbeadde22180803100a180b200c280da0010ba8010a980380d095ffbc31",
        "heartbeat-reply": "0defbeadde2a120803100c180a200b2806980380d095ffbc31",
        "mark": "0defbeaddefa0131080c120808070605040302011a236e33403066306630663066306630663066306630663066306630663066306630663066",
        "member-reply": "0defbeaddeba014b0803120770656e64696e671a1b616e6f74686572206368616e676520697320756e6465722077617920f4032a0e3132372e302e302e313a393030312a0e3132372e302e302e313a39303032",
        "member-request": "0defbeaddeb20195010803123a080112026e341a206162616261626162616261626162616261626162616261626162616261626162220e3132372e302e302e313a3930303428021228080412026e311a206364636463646364636463646364636463646364636463646364636463646364180120012a236e3240656665666566656665666566656665666566656665666566656665666566656630013846",
        "memory": "0defbeadde82023508808080800c1080808080101a236e3340306630663066306630663066306630663066306630663066306630663066306620808040",
        "pre-vote": "0defbeadde3206080410051803",
        "pre-vote-reply": "0defbeadde3a0408041001",
        "presence": "0defbeaddec2024e080112236e3140616261626162616261626162616261626162616261626162616261626162616212236e324063646364636463646364636463646364636463646364636463646364636463641801",
        "question": "0defbeadde8a0206080712020102",
        "question-reply": "0defbeadde9202050807120103",
        "read-index": "0defbeadde52040804104d",
        "read-index-reply": "0defbeadde5a0d0804104d18092080d095ffbc31",
        "removed": "0defbeaddeaa01050809109003",
        "sync": "0defbeadde8201120a0a6c6f672d7265706c617910011a020405",
        "sync-offers": "0defbeadde8a01210a100a0a6c6f672d7265706c6179100118020a0b0a056f74686572100318041001",
        "sync-receipt": "0defbeadde9201020807",
        "timeout-now": "0defbeaddea201020809",
        "topic-ack": "0defbeadded202020802",
        "topic-batch": "0defbeaddeca021b080212080a02612a10011803180122080a026162120201022a0163",
        "vote": "0defbeadde421d08ffffffffffffff0f10ffffffffffffff0f18ffffffffffffff0f2001",
        "vote-reply": "0defbeadde4a0b080418012080d095ffbc31",
      }
    `);
  });

  it('report a steady follower in an optional field', () => {
    const body = { ...EXAMPLES['heartbeat-reply'], steady: true };
    const hex = '0defbeadde2a150803100c180a200b2806980380d095ffbc31a00301';
    expect(Buffer.from(encode(0xdeadbeef, body)).toString('hex')).toBe(hex);
    expect(decodeMessage(Buffer.from(hex, 'hex')).body).toEqual(body);
  });

  it('carry the id of a topic message in two optional fields', () => {
    const messages = [{ topic: 'a', payload: Uint8Array.of(1), origin: 2 ** 48, number: 3 }];
    const body = { ...EXAMPLES['topic-batch'], counts: [], lost: [], messages };
    const hex = '0defbeaddeca02160802180122100a016112010118808080808080402003';
    expect(Buffer.from(encode(0xdeadbeef, body)).toString('hex')).toBe(hex);
    expect(withHexBytes(decodeMessage(Buffer.from(hex, 'hex')).body)).toEqual(withHexBytes(body));
  });

  it('report the next step of a format conversion in an optional field', () => {
    const body = { ...EXAMPLES['checkpoint-report'], cut: null, wanted: 0, failed: null, convertTo: '6b' };
    const hex = '0defbeaddec20108180120025a023662';
    expect(Buffer.from(encode(0xdeadbeef, body)).toString('hex')).toBe(hex);
    expect(decodeMessage(Buffer.from(hex, 'hex')).body).toEqual(body);
  });

  it('report a failed checkpoint in an optional field', () => {
    const body = { ...EXAMPLES['checkpoint-report'], cut: null, wanted: 0, failed: null, gaveUp: 700 };
    const hex = '0defbeaddec201071801200250bc05';
    expect(Buffer.from(encode(0xdeadbeef, body)).toString('hex')).toBe(hex);
    expect(decodeMessage(Buffer.from(hex, 'hex')).body).toEqual(body);
  });

  it('report a requested checkpoint in an optional field', () => {
    const body = { ...EXAMPLES['checkpoint-report'], cut: null, wanted: 0, failed: null, requested: 700 };
    const hex = '0defbeaddec201071801200260bc05';
    expect(Buffer.from(encode(0xdeadbeef, body)).toString('hex')).toBe(hex);
    expect(decodeMessage(Buffer.from(hex, 'hex')).body).toEqual(body);
  });

  it('report a stall in optional fields', () => {
    const body = { ...EXAMPLES.presence, discovered: [], permitted: false, stalled: true, applied: 700 };
    const hex = '0defbeaddec202070801280130bc05';
    expect(Buffer.from(encode(0xdeadbeef, body)).toString('hex')).toBe(hex);
    expect(decodeMessage(Buffer.from(hex, 'hex')).body).toEqual(body);
  });

  it("announce a leader's settled version in an optional field", () => {
    const body = { ...EXAMPLES.presence, discovered: [], permitted: false, settledVersion: 3 };
    const hex = '0defbeaddec2020408014003';
    expect(Buffer.from(encode(0xdeadbeef, body)).toString('hex')).toBe(hex);
    expect(decodeMessage(Buffer.from(hex, 'hex')).body).toEqual(body);
  });

  it('of sync strategies encode to the same bytes with and without copying', () => {
    for (const [cluster, length] of [
      [0, 1],
      [0xfedcba98, 127],
      [1, 20_000],
    ] as const) {
      const sync = { type: 'sync', strategy: 'a'.repeat(64), version: 65_535 } as const;
      const bytes = new Uint8Array(length).fill(7);
      const roomy = allocateWithHeadroom(length).fill(7);
      const whole = encode(cluster, { ...sync, bytes: roomy });
      expect(whole.buffer).toBe(roomy.buffer);
      expect(whole).toEqual(Uint8Array.from(encode(cluster, { ...sync, bytes })));
      // The same buffer can be encoded again for another peer.
      expect(Uint8Array.from(encode(cluster, { ...sync, bytes: roomy }))).toEqual(whole);
    }
  });

  it('for compression have these bytes', () => {
    const sync = { ...EXAMPLES.sync, codec: 'zstd', plainLength: 300, receipt: 7 };
    const offers = { type: 'sync-offers', offers: [], ask: true, codecs: 'zstd deflate' };
    for (const [body, hex] of [
      [sync, '0d0100000082011d0a0a6c6f672d7265706c617910011a02040522047a73746428ac023007'],
      [offers, '0d010000008a011010011a0c7a737464206465666c617465'],
    ] as const) {
      expect(withHexBytes(encode(1, body))).toBe(hex);
      expect(withHexBytes(decodeMessage(Buffer.from(hex, 'hex')).body)).toEqual(withHexBytes(body));
    }
    // Without copying, the payload follows the new fields.
    const uncopied = {
      ...sync,
      strategy: 'a'.repeat(64),
      receipt: 0xffff_ffff,
      bytes: allocateWithHeadroom(20_000),
    };
    expect(withHexBytes(decodeMessage(encode(1, uncopied)).body)).toEqual(withHexBytes(uncopied));
  });

  it('with nothing but zeros keep their fields', () => {
    const body = {
      type: 'heartbeat',
      term: 0,
      commit: 0,
      leaderCommit: 0,
      round: 0,
      logEnd: 0,
      heard: 0,
      confirmed: 0,
    };
    expect(decodeMessage(encode(0, body))).toEqual({ cluster: 0, body });
  });

  it('that replace heartbeats with keepalives have these bytes', () => {
    for (const type of ['heartbeat', 'heartbeat-reply'] as const) {
      const body = { ...EXAMPLES[type], rest: true };
      const bytes = encode(7, body);
      expect(Buffer.from(bytes).toString('hex')).toContain('900301');
      expect(decodeMessage(bytes)).toEqual({ cluster: 7, body });
    }
  });

  it('that name a checkpoint have these bytes', () => {
    const anchor = { at: { index: 290, term: 6 }, root: 'ab'.repeat(32) };
    const body = { ...EXAMPLES['catch-up'], anchor };
    const bytes = Uint8Array.from(encode(7, body));
    const tail = `a001a202a80106b20120${'ab'.repeat(32)}`;
    expect(Buffer.from(bytes).toString('hex').endsWith(tail)).toBe(true);
    expect(decodeMessage(bytes)).toEqual({ cluster: 7, body });
    const short = encodeRaw({ catchUp: { anchorIndex: 290, anchorTerm: 6, anchorRoot: new Uint8Array(31) } });
    expect(() => decodeMessage(short)).toThrow('a root of 31 bytes, but it must have 32 or be empty');
  });

  it('are numbers, never Long objects, and refused beyond 2^53 - 1', () => {
    const decoded = decodeMessage(encode(1, EXAMPLES.vote));
    expect(decoded.body).toEqual(EXAMPLES.vote);
    const tooLarge = Buffer.from(encode(1, { type: 'read-index', term: big, id: 1 }));
    // Make the term's varint one bit longer.
    const at = tooLarge.indexOf(Buffer.from('ffffffffffffff0f', 'hex'));
    tooLarge[at + 7] = 0x1f;
    expect(() => decodeMessage(tooLarge)).toThrow('safe integer');
  });

  it('report memory with its limit, and members with valid keys', () => {
    const none = { ...EXAMPLES.memory, limit: 0 };
    expect(() => decodeMessage(encode(1, none))).toThrow('without a limit');
    const nameless = { ...EXAMPLES.memory, full: ['n3'] };
    expect(() => decodeMessage(encode(1, nameless))).toThrow('an id is empty');
  });

  it('carry application requests up to the size limit', () => {
    const long = { ...EXAMPLES.question, bytes: new Uint8Array(65_537) };
    expect(() => decodeMessage(encode(1, long))).toThrow('has 65537 bytes, at most 65536 are allowed');
  });

  it('carry a mark completely or not at all', () => {
    const half = { ...EXAMPLES.greeting, known: { number: 11, nonce: '' } };
    expect(() => decodeMessage(encode(1, half))).toThrow('mark 11 and a nonce of 0 bytes');
    const none = { ...EXAMPLES.mark, number: 0 };
    expect(() => decodeMessage(encode(1, none))).toThrow('mark 0');
    const nameless = { ...EXAMPLES.mark, of: 'n3' };
    expect(() => decodeMessage(encode(1, nameless))).toThrow('without a node id');
  });

  it('that are truncated or corrupted are rejected or decode as another message, and never crash', async () => {
    for (const body of Object.values(EXAMPLES)) {
      const bytes = encode(5, body);
      for (let end = 0; end < bytes.length; end++) readOrRefuse(bytes.slice(0, end));
      for (let bit = 0; bit < bytes.length * 8; bit++) {
        const flipped = bytes.slice();
        flipped[bit >> 3] = (flipped[bit >> 3] ?? 0) ^ (1 << (bit & 7));
        readOrRefuse(flipped);
      }
    }
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (garbage) => readOrRefuse(garbage)));
  });

  it('limit the memory that they make a receiver use', () => {
    const envelopes = Array.from({ length: MAX_FORWARDED + 1 }, () => new Uint8Array(0));
    const bytes = encode(1, { type: 'forward', term: 1, id: 1, envelopes });
    expect(() => decodeMessage(bytes)).toThrow(`at most ${MAX_FORWARDED}`);
    const rows = Array.from({ length: MAX_TERM_ROWS + 1 }, (_, i) => i);
    const table = encodeRaw({ catchUp: { rowFirsts: rows, rowTerms: rows } });
    expect(() => decodeMessage(table)).toThrow(`at most ${MAX_TERM_ROWS}`);
    const uneven = encodeRaw({ catchUp: { rowFirsts: [1, 2], rowTerms: [1] } });
    expect(() => decodeMessage(uneven)).toThrow('a table of 2 indices and 1 terms');
    const offers = rows
      .slice(0, MAX_OFFERS + 1)
      .map((i) => ({ strategy: `s${i}`, min: 1, max: 1, signature: 's' }));
    expect(() => decodeMessage(encode(1, { type: 'sync-offers', offers, ask: false }))).toThrow(
      `at most ${MAX_OFFERS}`,
    );
  });

  it('report a failure with the term of its entry', () => {
    const report = encodeRaw({ checkpointReport: { failedTerm: 3 } });
    expect(() => decodeMessage(report)).toThrow('a failure at entry 0 of term 3');
  });

  it.each([
    [7, 0],
    [7, 31],
    [0, 32],
  ])('report no root of marker %i with %i bytes', (marker, bytes) => {
    const report = encodeRaw({ checkpointReport: { marker, root: new Uint8Array(bytes) } });
    expect(() => decodeMessage(report)).toThrow(`marker ${marker} with a root`);
  });
});

function readOrRefuse(bytes: Uint8Array): void {
  try {
    decodeMessage(bytes);
  } catch (error) {
    expect(error).toBeInstanceOf(DecodeError);
  }
}
