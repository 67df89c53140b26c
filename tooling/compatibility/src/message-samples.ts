/** Represents bytes in JSON. */
const hex = (text: string): { readonly hex: string } => ({ hex: text });
const id = (text: string, bytes: number): string => text.repeat(bytes);
const MAX_INT = Number.MAX_SAFE_INTEGER;

/** One sample of each kind of group message, with every field set. */
export const GROUP_MESSAGES: readonly object[] = [
  { type: 'append', term: 3, prevIndex: 300, prevTerm: 2, commit: 299, logEnd: 400, entries: hex('010203') },
  {
    type: 'append-reply',
    term: 3,
    match: 300,
    refused: true,
    refusedPrev: 301,
    hintIndex: 200,
    hintTerm: 1,
    session: 5,
  },
  {
    type: 'heartbeat',
    term: 3,
    commit: 10,
    leaderCommit: 11,
    round: 12,
    logEnd: 13,
    heard: 11,
    confirmed: 10,
    rest: true,
  },
  { type: 'heartbeat-reply', term: 3, round: 12, match: 10, received: 11, session: 6, rest: true },
  { type: 'pre-vote', term: 4, lastIndex: 5, lastTerm: 3, transfer: true },
  { type: 'pre-vote-reply', term: 4, granted: true, doubtful: true },
  { type: 'vote', term: MAX_INT, lastIndex: MAX_INT, lastTerm: MAX_INT, transfer: true },
  { type: 'vote-reply', term: 4, granted: true, doubtful: true },
  { type: 'read-index', term: 4, id: 77 },
  { type: 'read-index-reply', term: 4, id: 77, index: 9, stamp: 1_700_000_000_000 },
  { type: 'forward', term: 4, id: 5, envelopes: [hex('09'), hex('0807')] },
  { type: 'forward-reply', term: 4, id: 5, first: 10 },
  { type: 'birth', entry: hex('040506') },
  {
    type: 'catch-up',
    term: 7,
    ticket: 8,
    sinceIndex: 9,
    sinceTerm: 2,
    positionIndex: 900,
    positionTerm: 6,
    leaderCommit: 901,
    logEnd: 902,
    rowFirsts: [10, 500],
    rowTerms: [3, 6],
    through: 900,
    entries: hex('0708'),
    anchorIndex: 800,
    anchorTerm: 5,
    anchorRoot: hex(id('ab', 32)),
  },
  { type: 'sync', strategy: 'auto', version: 2, bytes: hex('0a0b') },
  { type: 'sync-offers', offers: [{ strategy: 'auto', min: 1, max: 2 }], ask: true },
  { type: 'timeout-now', term: 5 },
  { type: 'removed', term: 5, at: 600 },
  {
    type: 'member-request',
    id: 3,
    changes: [
      { kind: 1, id: 'n4', incarnation: id('4d', 16), address: '127.0.0.1:9004', preference: 1 },
      { kind: 4, id: 'n5', incarnation: id('5d', 16), address: '', preference: 0 },
    ],
    force: true,
    transfer: true,
    to: `n2@${id('2d', 16)}`,
  },
  { type: 'member-reply', id: 3, refusal: 'no', text: 'because', index: 700, addresses: ['127.0.0.1:9001'] },
  {
    type: 'checkpoint-report',
    marker: 800,
    root: hex(id('cd', 32)),
    format: 1,
    machine: 1,
    wanted: 801,
    failedIndex: 802,
    failedTerm: 5,
    failedChecksum: 0xfedcba98,
  },
];

const IDENTITY = {
  id: 'n1',
  incarnation: id('1d', 16),
  boot: id('b0', 8),
  cluster: id('c1', 16),
  bootstrapping: true,
  address: '127.0.0.1:9001',
  protocol: { min: 1, max: 1 },
};

/** Samples of the handshake messages that set up a bond (peer connection). */
export const HANDSHAKES: readonly object[] = [
  { kind: 'open', network: 'smalti', groups: [id('a1', 32)], identity: IDENTITY, nonce: hex(id('01', 32)) },
  {
    kind: 'challenge',
    group: id('a1', 32),
    identity: { ...IDENTITY, cluster: null },
    nonce: hex(id('02', 32)),
  },
  { kind: 'prove', previous: hex(id('03', 16)), proofs: [hex(id('04', 32)), hex(id('05', 32))] },
  { kind: 'bonded', proof: hex(id('06', 32)) },
  { kind: 'refuse', code: 'WRONG_CLUSTER', detail: 'another cluster', quiet: true },
];

/**
 * The handshakes of nodes that demand protocol 4 for checkpoint format 2, or protocol 5 for archive layout 2,
 * by release.
 */
export const LATER_HANDSHAKES: Readonly<Record<string, object>> = {
  '0.6.0': { ...HANDSHAKES[0], identity: { ...IDENTITY, protocol: { min: 4, max: 4 } } },
  '0.7.0': { ...HANDSHAKES[0], identity: { ...IDENTITY, protocol: { min: 5, max: 5 } } },
};

/** The messages and fields that protocol 2 added, in the form that `encodeMessage` takes. */
export const PROTOCOL_2_MESSAGES: readonly object[] = [
  { type: 'greeting', known: { number: 7, nonce: id('e1', 8) }, term: 3, founders: ['n1', 'n2', 'n3'] },
  { type: 'greeting', known: null, term: 0, founders: [] },
  { type: 'mark', number: 8, nonce: id('e2', 8), of: `n2@${id('2d', 16)}` },
  { type: 'memory', used: 1_000_000, limit: MAX_INT, full: [`n3@${id('3d', 16)}`] },
  { type: 'question', id: 9, bytes: hex('0c0d') },
  { type: 'question-reply', id: 9, bytes: hex('0e0f') },
  { type: 'birth', entry: hex('040506'), member: true },
  {
    type: 'heartbeat',
    term: 3,
    commit: 10,
    leaderCommit: 11,
    round: 12,
    logEnd: 13,
    heard: 11,
    confirmed: 10,
    rest: true,
    time: 1_700_000_000_000,
  },
  {
    type: 'heartbeat-reply',
    term: 3,
    round: 12,
    match: 10,
    received: 11,
    session: 6,
    rest: true,
    clock: 1_700_000_000_001,
  },
  { type: 'vote-reply', term: 4, granted: true, doubtful: true, clock: 1_700_000_000_002 },
  { type: 'forward-reply', term: 4, id: 5, first: 0, full: true },
  {
    type: 'member-request',
    id: 3,
    changes: [{ kind: 1, id: 'n4', incarnation: id('4d', 16), address: '127.0.0.1:9004', preference: 1 }],
    force: false,
    transfer: false,
    to: null,
    own: true,
    asOf: 600,
  },
];

/** The messages and fields that protocol 3 added, in the form that `encodeMessage` takes. */
export const PROTOCOL_3_MESSAGES: readonly object[] = [
  { type: 'greeting', known: null, term: 3, founders: [], machine: 'smalti/kv/2', ephemeral: true },
  { type: 'presence', leaving: true, discovered: [`n2@${id('2d', 16)}`], permitted: false, observer: true },
  { type: 'presence', leaving: false, discovered: [], permitted: true, observer: true },
  { type: 'presence', leaving: false, discovered: [], permitted: true, observer: false },
  {
    type: 'topic-batch',
    number: 4,
    counts: [{ name: 'news:*', pattern: true, subscribers: 2 }],
    complete: true,
    messages: [{ topic: 'news:today', payload: hex('1011') }],
    lost: ['weather'],
    lostAll: false,
  },
  { type: 'topic-batch', number: 5, counts: [], complete: false, messages: [], lost: [], lostAll: true },
  { type: 'topic-ack', number: 4 },
  ...[
    { retire: true },
    { retire: true, remove: true },
    { targetVoters: 5 },
    { checkReserve: true },
    { ticket: 'a.b.c' },
  ].map((more) => ({
    type: 'member-request',
    id: 3,
    changes: [],
    force: false,
    transfer: false,
    to: null,
    ...more,
  })),
  {
    type: 'checkpoint-report',
    cut: null,
    format: 1,
    machine: 4,
    wanted: 801,
    failed: null,
    progress: 65_536,
  },
  {
    type: 'sync-offers',
    offers: [{ strategy: 'relay', min: 1, max: 2, signature: 'example.com/relay/1' }],
    ask: true,
  },
];

/**
 * The messages and fields that release 0.4.0 added for compression, except for compressed messages
 * themselves.
 */
export const COMPRESSION_MESSAGES: readonly object[] = [
  { type: 'sync-offers', offers: [{ strategy: 'auto', min: 1, max: 2 }], ask: true, codecs: 'zstd deflate' },
  { type: 'sync', strategy: 'auto', version: 2, bytes: hex('0a0b'), receipt: 0xffff_ffff },
  { type: 'sync-receipt', id: 0xffff_ffff },
];

/**
 * The optional fields that later releases added to the messages of protocol 3, by release. Protocols 4 and 5
 * have the same messages.
 */
export const LATER_FIELDS: Readonly<Record<string, readonly object[]>> = {
  '0.5.0': [
    {
      type: 'topic-batch',
      number: 6,
      counts: [],
      complete: false,
      messages: [{ topic: 'news:today', payload: hex('1011'), origin: 7, number: 8 }],
      lost: [],
      lostAll: false,
    },
    { type: 'checkpoint-report', cut: null, format: 1, machine: 6, wanted: 801, failed: null, gaveUp: 800 },
  ],
  '0.6.0': [
    {
      type: 'presence',
      leaving: false,
      discovered: [],
      permitted: true,
      observer: false,
      stalled: true,
      applied: 802,
    },
    { type: 'forward-reply', term: 4, id: 5, first: 0, rejected: 2, reason: 'not a command' },
    ...['all', 'hold', '6b6579'].map((convertTo) => ({
      type: 'checkpoint-report',
      cut: null,
      format: 2,
      machine: 7,
      wanted: 801,
      failed: null,
      convertTo,
      requested: 799,
    })),
  ],
  '0.7.0': [
    { type: 'member-request', id: 3, changes: [], force: false, transfer: true, to: 'n2', mayWait: true },
    {
      type: 'vote-reply',
      term: 4,
      granted: true,
      doubtful: false,
      appendedIndex: 803,
      appendedTerm: 3,
      appendedTime: 1_700_000_000_003,
    },
    { type: 'forward', term: 4, id: 5, envelopes: [hex('09')], barriers: true },
  ],
};

/** The content of the recorded compressed messages. */
export const PLAIN_SYNC_TEXT = Array.from({ length: 300 }, (_, i) => `entry ${i}`).join();
