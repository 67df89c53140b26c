import { expect, it } from 'vitest';
import { entry, errorBody, listAll, listing, mockServer, type Response } from './mock-server.ts';

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
const PAGE_KEYS = 2;
const truncated = (is: boolean) => `<IsTruncated>${is}</IsTruncated>`;
const token = (text: string) => `<NextContinuationToken>${text}</NextContinuationToken>`;

/** Returns the page after a key. Its token is its last key with a suffix that needs URL encoding. */
function pageAfter(
  after: string | null,
  { hasToken = true, hasFlag = true, isInclusive = false } = {},
): Response {
  const start = after?.replace('+/=', '') ?? '';
  const rest = KEYS.filter((key) => key > start || (isInclusive && key === start));
  const keys = rest.slice(0, PAGE_KEYS);
  const hasMore = rest.length > keys.length;
  return listing(
    ...keys.map((key) => entry(key)),
    hasFlag ? truncated(hasMore) : '',
    hasToken && hasMore ? token(`${keys.at(-1)}+/=`) : '',
  );
}

const TOKEN = 'continuation-token';
it.each<[string, (query: URLSearchParams) => Response, number]>([
  [
    'has tokens that skip objects',
    (query) => pageAfter(query.has(TOKEN) ? 'f' : query.get('start-after')),
    4,
  ],
  ['ignores start-after', (query) => pageAfter(query.get(TOKEN)), 5],
  [
    'repeats the key of start-after',
    (query) => pageAfter(query.get('start-after'), { isInclusive: true }),
    6,
  ],
  [
    'omits IsTruncated',
    (query) => pageAfter(query.get('start-after'), { hasFlag: false, hasToken: false }),
    4,
  ],
  ['ignores list-type', (query) => pageAfter(query.get('marker'), { hasToken: false }), 5],
  [
    'rejects list-type',
    (query) =>
      query.has('list-type')
        ? [501, errorBody('NotImplemented')]
        : pageAfter(query.get('marker'), { hasToken: false }),
    5,
  ],
  [
    'sends two empty pages before each full one',
    (query) => {
      const [emptyPages = '0', after = query.get('start-after') ?? ''] = query.get(TOKEN)?.split(':') ?? [];
      if (emptyPages === '2') return pageAfter(after);
      return listing(truncated(true), token(`${Number(emptyPages) + 1}:${after}`));
    },
    12,
  ],
])('lists each key once on a server that %s', async (_, respond, requestCount) => {
  const { archive, requests } = await mockServer(({ query }) => respond(query), { pageKeys: PAGE_KEYS });
  expect((await listAll(archive)).map(({ key }) => key)).toEqual(KEYS);
  expect(requests).toHaveLength(requestCount);
});

it.each<[Response, RegExp]>([
  [[200, ''], /not an S3 listing/],
  [[200, '<html>welcome</html>'], /not an S3 listing/],
  [[200, '<ListAllMyBucketsResult></ListAllMyBucketsResult>'], /not an S3 listing/],
  [[200, '<ListBucketResult><Contents><Key>a</Key>'], /not an S3 listing/],
  [[404, errorBody('NoSuchKey')], /remove the name of the bucket from the endpoint/],
  [[501, errorBody('NotImplemented')], /HTTP 501/],
  [listing(truncated(true)), /does not return the next page/],
  [listing(truncated(true), entry('a'), token('same')), /does not return the next page/],
])('does not treat %j as a complete listing', async (response, message) => {
  await expect(listAll((await mockServer(() => response)).archive)).rejects.toThrow(message);
});

it('decodes keys, and leaves out the objects that other tools have added', async () => {
  const keys = ['env%3Da%2F', 'env%3Da%2Fread+me.txt', 'env%3Da%2Fv1%2F', 'env%3Da%2Fv1%2Fk'];
  const response = listing('<EncodingType>url</EncodingType>', ...keys.map((key) => entry(key)));
  const { archive } = await mockServer(() => response, { url: 's3://b/env=a' });
  expect(await listAll(archive)).toEqual([{ key: 'v1/k', bytes: 1 }]);
});

it('lists the time at which each object was stored, if the server sends a valid one', async () => {
  const times = [
    '<LastModified>2026-03-01T10:00:00.000Z</LastModified>',
    '<LastModified>?</LastModified>',
    '',
  ];
  const { archive } = await mockServer(() => listing(...times.map((time, at) => entry(`k${at}`, time))));
  expect(await listAll(archive)).toStrictEqual([
    { key: 'k0', bytes: 1, storedAt: Date.UTC(2026, 2, 1, 10) },
    { key: 'k1', bytes: 1 },
    { key: 'k2', bytes: 1 },
  ]);
});

it.each([
  [true, ['DEEP_ARCHIVE', 'GLACIER', 'restoring']],
  [false, ['DEEP_ARCHIVE', 'GLACIER', 'restored', 'restoring']],
])('marks cold objects (the server reports restored copies: %s)', async (reportsCopies, cold) => {
  const stored = (key: string, name = key, rest = '') =>
    entry(key, `<StorageClass>${name}</StorageClass>${rest}`);
  const { archive } = await mockServer(({ headers }) => {
    const isAsked = headers['x-amz-optional-object-attributes'] === 'RestoreStatus';
    if (isAsked && !reportsCopies) return [501, errorBody('NotImplemented')];
    const status = (isPending: boolean) =>
      isAsked ? `<RestoreStatus><IsRestoreInProgress>${isPending}</IsRestoreInProgress></RestoreStatus>` : '';
    return listing(
      ...['DEEP_ARCHIVE', 'GLACIER', 'GLACIER_IR', 'STANDARD'].map((name) => stored(name)),
      stored('restored', 'GLACIER', status(false)),
      stored('restoring', 'GLACIER', status(true)),
    );
  });
  expect((await listAll(archive)).filter(({ isCold }) => isCold).map(({ key }) => key)).toEqual(cold);
});

it('does not mark objects as cold if the request for their restored copies is throttled', async () => {
  const { archive } = await mockServer(({ headers }) =>
    'x-amz-optional-object-attributes' in headers
      ? [503, errorBody('SlowDown')]
      : listing(entry('a', '<StorageClass>GLACIER</StorageClass>')),
  );
  await expect(listAll(archive)).rejects.toMatchObject({ code: 'ARCHIVE_FAILED', retryable: true });
});
