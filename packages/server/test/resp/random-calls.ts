/**
 * Templates of calls by type: K is a key, M a member, V a value, S a score, I an index and N a number of
 * things. For streams, T is a time, D an ID, G a group and C a consumer. For bits, O is an offset, W a type
 * and B an integer.
 */
const TEMPLATES: Readonly<Record<string, readonly string[]>> = {
  string: splitTemplates(`
    SET K V|GETSET K V|APPEND K V|INCRBY K I|INCRBYFLOAT K S|SETRANGE K N V|GETRANGE K I I|STRLEN K|GET K|MGET K K K|GETDEL K
    DEL K|EXISTS K K|TYPE K|RENAME K K|RENAMENX K K|DBSIZE|EXPIRE K 100|PERSIST K
    MSETNX K V K V|COPY K K|COPY K K REPLACE|GETEX K|GETEX K PERSIST|SET K V EXAT 9999999999`),
  hash: splitTemplates(`
    HSET K M V|HSET K M V M V|HSETNX K M V|HGET K M|HMGET K M M|HGETALL K|HKEYS K|HVALS K|HLEN K|HDEL K M|HDEL K M M|HEXISTS K M
    HINCRBY K M I|HINCRBYFLOAT K M S|HSTRLEN K M`),
  list: splitTemplates(`
    LPUSH K V|LPUSH K V V V|RPUSH K V|RPUSH K V V V|LPUSHX K V|RPUSHX K V|LPOP K|RPOP K|LPOP K N|RPOP K N|LLEN K|LRANGE K I I
    LRANGE K 0 -1|LINDEX K I|LSET K I V|LINSERT K BEFORE V V|LINSERT K AFTER V V|LREM K I V|LTRIM K I I|LMOVE K K LEFT RIGHT
    LMOVE K K RIGHT RIGHT|RPOPLPUSH K K|LPOS K V|LPOS K V RANK -1 COUNT N|LMPOP 2 K K LEFT COUNT 2`),
  set: splitTemplates(`
    SADD K M|SADD K M M M|SREM K M|SREM K M M|SMEMBERS K|SISMEMBER K M|SMISMEMBER K M M|SCARD K|SMOVE K K M|SINTER K K|SUNION K K
    SDIFF K K|SDIFF K K K|SINTERSTORE K K K|SUNIONSTORE K K K|SDIFFSTORE K K K|SINTERCARD 2 K K LIMIT N`),
  zset: splitTemplates(`
    ZADD K S M|ZADD K S M S M|ZADD K NX S M|ZADD K XX CH S M|ZADD K GT CH S M S M|ZADD K LT S M|ZADD K INCR S M|ZINCRBY K S M
    ZREM K M|ZSCORE K M|ZMSCORE K M M|ZCARD K|ZRANK K M|ZREVRANK K M|ZRANGE K I I|ZRANGE K I I REV WITHSCORES|ZRANGE K S S BYSCORE
    ZRANGEBYSCORE K (S S WITHSCORES|ZRANGEBYSCORE K -inf +inf LIMIT N N|ZREVRANGEBYSCORE K S (S|ZCOUNT K S (S|ZREVRANGE K I I
    ZREMRANGEBYRANK K I I|ZREMRANGEBYSCORE K S S|ZPOPMIN K|ZPOPMAX K|ZPOPMIN K N|ZPOPMAX K N|ZMPOP 2 K K MAX
    ZUNION 2 K K WITHSCORES|ZUNION 3 K K K WEIGHTS 2 -1 0.5 AGGREGATE MAX|ZINTER 2 K K WITHSCORES|ZDIFF 3 K K K WITHSCORES
    ZINTERCARD 2 K K LIMIT N|ZUNIONSTORE K 2 K K|ZINTERSTORE K 2 K K AGGREGATE MIN|ZDIFFSTORE K 2 K K|ZRANGESTORE K K I I
    ZRANGESTORE K K (S S BYSCORE LIMIT N N|ZRANGESTORE K K I I REV`),
  bits: splitTemplates(`
    SETBIT K O 1|SETBIT K O 0|GETBIT K O|BITCOUNT K|BITCOUNT K I I|BITCOUNT K O I BIT|BITPOS K 1|BITPOS K 0|BITPOS K 0 I|BITPOS K 0 I I
    BITPOS K 1 I O BIT|BITPOS K 0 O I BIT|BITOP AND K K K|BITOP OR K K K K|BITOP XOR K K K|BITOP NOT K K|BITFIELD K SET W O B GET W #1
    BITFIELD K INCRBY W O B|BITFIELD K OVERFLOW SAT INCRBY W O B SET W O B|BITFIELD K OVERFLOW FAIL SET W O B INCRBY W #0 B
    BITFIELD_RO K GET W O|GET K|DEL K|SET K V`),
  stream: splitTemplates(`
    XADD K D M V|XADD K D M V M V|XADD K T-* M V|XADD K T-* M V|XADD K NOMKSTREAM T-* M V|XADD K MAXLEN 8 T-* M V|XADD K MINID D T-* M V
    XTRIM K MAXLEN 5|XTRIM K MINID D|XDEL K D D D|XLEN K|XRANGE K D D|XRANGE K (D + COUNT N|XREVRANGE K T (D|XREVRANGE K + - COUNT N
    XREAD STREAMS K D|XREAD COUNT N STREAMS K K D $|XSETID K D|XSETID K D ENTRIESADDED 20 MAXDELETEDID 1-1|XGROUP CREATE K G 0 MKSTREAM
    XGROUP CREATE K G $|XGROUP CREATE K G D ENTRIESREAD N|XGROUP SETID K G D|XGROUP SETID K G 0 ENTRIESREAD 0|XGROUP DESTROY K b
    XGROUP CREATECONSUMER K G C|XGROUP DELCONSUMER K G C|XREADGROUP GROUP G C COUNT N STREAMS K >|XREADGROUP GROUP G C STREAMS K K > >
    XREADGROUP GROUP G C NOACK COUNT 1 STREAMS K >|XREADGROUP GROUP G C COUNT N STREAMS K D|XACK K G D D|XPENDING K G|XPENDING K G - + 9
    XPENDING K G D (D N C|XCLAIM K G C 0 D D D|XCLAIM K G C 0 D D FORCE JUSTID LASTID D|XCLAIM K G C 0 D D RETRYCOUNT N|XCLAIM K G C 99999 D D FORCE
    XAUTOCLAIM K G C 0 D COUNT 2|XAUTOCLAIM K G C 99999 -|XAUTOCLAIM K G C 0 - JUSTID|XINFO STREAM K|XINFO STREAM K FULL COUNT N|XINFO GROUPS K
    XINFO CONSUMERS K G|COPY K K REPLACE|TYPE K`),
};

function splitTemplates(text: string): readonly string[] {
  return text.trim().split(/\s*[|\n]\s*/);
}

const PLACEHOLDER_VALUES: Readonly<Record<string, readonly string[]>> = {
  M: ['a', 'b', 'ab', 'c', '7', "''"],
  V: ['a', 'b', 'x', '5', '-2', '1.5', "''"],
  // Use multiples of 0.5, which both servers print with the same digits.
  S: ['0', '1', '-1', '2.5', '-0.5', '10', 'inf', '-inf'],
  I: ['0', '1', '2', '5', '-1', '-2', '-3', '-9'],
  O: ['0', '1', '7', '8', '13', '31', '70'],
  W: ['u1', 'i1', 'u4', 'i5', 'u8', 'i16', 'u63', 'i64'],
  B: ['0', '1', '-1', '15', '-17', '255', '40000', '4611686018427387904', '-4611686018427387904'],
  T: ['1', '2', '3', '4', '4'],
  D: ['0-1', '1', '1-1', '2-0', '2-1', '3', '3-1', '3-2', '4-0', '4-1', '4-2', '4-3', '4-5', '4-8'],
  G: ['a', 'a', 'ab', 'b'],
  C: ['x', 'xy', "''"],
  N: ['0', '1', '2', '3'],
};

const MIXED_TYPES = ['string', 'hash', 'list', 'set', 'zset'];
/** The types whose calls are generated on their own, and not mixed with others by default. */
export const UNMIXED_TYPES = Object.keys(TEMPLATES).filter((type) => !MIXED_TYPES.includes(type));

/** Generates random calls from a seed. */
export function randomCalls(seed: number, count: number, types = MIXED_TYPES): readonly string[] {
  let state = seed;
  const draw = (choices: readonly string[]): string => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return choices[(state >>> 8) % choices.length] ?? '';
  };
  // Usually choose a key that either holds the call's type or does not exist.
  const keysOf = (type: string): readonly string[] => {
    return [...types, ...Array.from({ length: 30 }, (_, at) => type + ['', '2', '3'][at % 3])];
  };
  return Array.from({ length: count }, () => {
    const type = draw(types);
    return draw(TEMPLATES[type] ?? []).replace(/(?<=[ (])[KMVSINTDGCOWB](?=[ -]|$)/g, (kind) => {
      return draw(kind === 'K' ? keysOf(type) : (PLACEHOLDER_VALUES[kind] ?? []));
    });
  });
}
