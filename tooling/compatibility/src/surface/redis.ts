import { createHash } from 'node:crypto';
import { ErrorReply, type Reply, RespClient } from '@smalti/integration-tests/processes';
import { linesUpTo, type Release } from '../released.ts';
import type { Observation } from './observation.ts';

/**
 * Every command, ordered so that each gets a meaningful reply. For a command marked with `?`, only the reply
 * type is compared. Commands joined by `|` share a connection.
 */
const COMMANDS = {
  '0.1.0': `
FLUSHALL
SET a 1
SET a 2 NX
SET a 2 XX GET
SET t 1 PX 100000
SET t 2 KEEPTTL
SET t 3 EX 100
SETNX a 1
GET a
GET nothing
MSET b 1 c 2
MGET a b nothing
APPEND b 23
STRLEN b
INCR a
DECR a
INCRBY a 5
DECRBY a 3
INCR t2
INCR binary
EXPIRE a 100
EXPIRE a 200 NX
PEXPIRE a 100000 GT
TTL nothing
PTTL b
? TTL a
? PTTL a
PERSIST a
EXISTS a b nothing
KEYS b*
SCAN 0 MATCH b* COUNT 100 TYPE string
DBSIZE
DEL b nothing
READONLY
READWRITE
? SMALTI.SESSION
SMALTI.EXEC 00000000000000000000000000000000 1 0 SET a 1
SMALTI.EXEC x y z SET a 1
PING
PING hello
ECHO hello
SELECT 0
SELECT 1
CLIENT SETNAME me
CLIENT GETNAME
CLIENT SETINFO LIB-NAME me
CLIENT NO-EVICT on
? CLIENT ID
? HELLO 2
? COMMAND COUNT
CONFIG GET appendonly
CONFIG GET databases
CONFIG GET maxmemory-policy
GET
SET a
SET a 1 WRONG
INCRBY a x
NOSUCHCOMMAND
QUIT
`,
  '0.2.0': `
FLUSHDB
SETEX s 100 a
PSETEX s 100000 b
GETSET s hello
GETEX s PERSIST
GETRANGE s 1 3
SUBSTR s 0 -2
SETRANGE s 1 EL
GETDEL s
MSETNX s 1 t 2
MSETNX s 1 u 2
INCRBYFLOAT s 0.25
HSET h a 1 b 2
HMSET h c 3
HSETNX h a 9
HGET h a
HMGET h a nothing
HEXISTS h a
HSTRLEN h a
HLEN h
HINCRBY h a 2
HINCRBYFLOAT h b 0.5
HDEL h c nothing
HGETALL h
HKEYS h
HVALS h
? HRANDFIELD h
HSCAN h 0
GET h
HGET s a
RPUSH l a b c d e f g h i j k l
LPUSH l z
LPUSHX nothing a
RPUSHX l m
LPOP l
RPOP l 2
LMPOP 1 l LEFT COUNT 1
LMOVE l m LEFT RIGHT
RPOPLPUSH l m
LINDEX l -1
LLEN l
LPOS l e
LSET l 0 x
LSET l 99 x
LINSERT l BEFORE e y
LREM l 0 y
LTRIM l 0 6
BLPOP l 1
BRPOP l 1
BLMPOP 1 1 l RIGHT
BLMOVE l m LEFT LEFT 1
BRPOPLPUSH l m 1
BLPOP nothing 0.01
LRANGE l 0 -1
LRANGE m 0 -1
SADD x a b c
SADD y b c d
SREM x a nothing
SMOVE y x d
SCARD x
SISMEMBER x b
SMISMEMBER x b nothing
SMEMBERS x
SINTER x y
SUNION x y
SDIFF x y
SINTERCARD 2 x y
SINTERSTORE w x y
SUNIONSTORE w x y
SDIFFSTORE w x y
SSCAN x 0
SRANDMEMBER w
SPOP w
ZADD z 1 a 2 b 3 c 4 d 5 e
ZADD z GT CH 0 a 6 e
ZADD z nan a
ZINCRBY z 0.5 a
ZCARD z
ZSCORE z a
ZMSCORE z a nothing
ZRANK z b
ZREVRANK z b
ZRANGE z 0 -1 WITHSCORES
ZREVRANGE z 0 1
ZRANGEBYSCORE z (2 +inf LIMIT 0 2
ZREVRANGEBYSCORE z 3 -inf
ZCOUNT z 2 4
ZADD v 0 a 0 b 0 c 0 f
ZRANGEBYLEX v [a (c
ZREVRANGEBYLEX v + -
ZLEXCOUNT v - +
ZUNION 2 z v WITHSCORES
ZINTER 2 z v
ZDIFF 2 z v
ZINTERCARD 2 z v
ZINTERSTORE o 2 z v
ZDIFFSTORE o 2 z v
ZRANGESTORE o z 0 1
ZUNIONSTORE o 2 z v WEIGHTS 2 1
? ZRANDMEMBER z
ZSCAN z 0
ZPOPMIN o
ZPOPMAX o
ZMPOP 1 o MIN
BZPOPMIN o 1
BZPOPMAX o 1
BZMPOP 1 1 o MAX
ZREM z a nothing
ZREMRANGEBYRANK z 0 0
ZREMRANGEBYSCORE z 3 3
ZREMRANGEBYLEX v [a [b
EXPIREAT h 8000000000
EXPIRETIME h
PEXPIREAT h 8000000000500
PEXPIRETIME h
TYPE h
TYPE l
TYPE x
TYPE z
TYPE nothing
TOUCH h nothing
COPY h h2
RENAME h2 h3
RENAMENX h3 h
RENAME nothing h
UNLINK h3
? OBJECT ENCODING h
SCAN 0 COUNT 100 TYPE hash
WATCH s|MULTI|INCR t|HGET h a|LPUSH t a|EXEC
WATCH s|SET s 2|MULTI|INCR t|EXEC
MULTI|SET s|EXEC
MULTI|INCR t|DISCARD|UNWATCH|GET t
EXEC
AUTH password
RESET
? TIME
`,
  '0.3.0': `
FLUSHALL ASYNC
SETBIT b 7 1
GETBIT b 7
BITFIELD b SET u8 8 255 OVERFLOW SAT INCRBY u8 8 1
BITFIELD_RO b GET i8 8
BITCOUNT b 0 -1 BIT
BITPOS b 1
BITOP NOT c b
RPUSH n 3 1 2
SORT n DESC LIMIT 0 2
SORT n STORE sorted
SORT_RO n BY nosort GET #
MOVE sorted 2
COPY n n DB 3
SWAPDB 2 3
SELECT 3|RANDOMKEY|LRANGE sorted 0 -1
SELECT 16
? MEMORY USAGE n
XADD x 1-1 a 1
XADD x 1-* a 2
XADD x MAXLEN 9 2-0 a 3
XADD x 1-1 a 4
XADD absent NOMKSTREAM 1-1 a 1
XLEN x
XRANGE x - + COUNT 2
XREVRANGE x + - COUNT 1
XREAD COUNT 1 STREAMS x 1-1
XREAD BLOCK 10 STREAMS x $
XGROUP CREATE x g 0
XGROUP CREATE x g 0
XGROUP CREATECONSUMER x g eve
XREADGROUP GROUP g ada STREAMS x >
XREADGROUP GROUP absent ada STREAMS x >
XACK x g 1-1
XCLAIM x g bob 0 1-2 JUSTID
XAUTOCLAIM x g eve 0 2-0
XPENDING x g
XINFO GROUPS x
? XINFO STREAM x
? XINFO CONSUMERS x g
XGROUP DELCONSUMER x g bob
XGROUP SETID x g $
XGROUP DESTROY x g
XDEL x 1-1
XTRIM x MINID 2
XSETID x 9-9
EVAL return{KEYS[1],ARGV[1],1.5,false} 1 k a
EVAL return(redis.call('INCR',KEYS[1])) 1 counted
EVAL return(cjson.encode({cmsgpack.unpack(cmsgpack.pack(1))})) 0
EVAL_RO return(redis.call('DEL','counted')) 0
EVAL error('failed') 0
SCRIPT LOAD return(1)|EVALSHA SHA1 0|EVALSHA_RO SHA1 0|SCRIPT EXISTS SHA1
SCRIPT FLUSH|EVALSHA SHA1 0
SCRIPT KILL
PUBLISH news hello
SPUBLISH news hello
PUBSUB NUMSUB news
SUBSCRIBE a|GET a|UNSUBSCRIBE a
PSUBSCRIBE a*|PUNSUBSCRIBE a*
SSUBSCRIBE a|SUNSUBSCRIBE a
CONFIG SET notify-keyspace-events KEA|CONFIG GET notify-keyspace-events
CONFIG RESETSTAT
COMMAND GETKEYS MSET a 1 b 2
CLIENT UNBLOCK 999999
? CLIENT LIST
? CLIENT INFO
SLOWLOG RESET
? SLOWLOG GET
MONITOR
? ROLE
? LASTSAVE
? WAIT 0 0
? SENTINEL GET-MASTER-ADDR-BY-NAME smalti
`.replaceAll('SHA1', createHash('sha1').update('return(1)').digest('hex')),
  '0.4.0': `
FLUSHALL SYNC
HSET h f 1|SMALTI.FIELDTTLS h
MULTI|SCAN 0|HSCAN h 0|KEYS *|RANDOMKEY|EXEC
MULTI|PUBLISH news hello|EVAL return(redis.call('PUBLISH','news','hello')) 0|EXEC
MULTI|CLIENT NOSUCHSUBCOMMAND|EXEC
EVAL return{struct.unpack('Lc0',struct.pack('Lc0',2,'ab'))} 0
? SENTINEL MASTERS
`,
  '0.5.0': `
FLUSHALL SYNC
HSET h f 1 g 2|HEXPIRE h 100 FIELDS 2 f absent|HPEXPIRE h 100000 NX FIELDS 1 f|HPERSIST h FIELDS 2 f g
HTTL h FIELDS 2 f absent|HPTTL h FIELDS 1 f|HEXPIRETIME h FIELDS 1 f|HPEXPIRETIME h FIELDS 1 f
HEXPIREAT h 1 FIELDS 1 f|HPEXPIREAT h 1 FIELDS 1 g|EXISTS h
? WAITAOF 1 0 0
SENTINEL SLAVES mymaster
`,
};

/** Collects a node's replies to Redis commands. */
export async function observeReplies(release: Release, address: string): Promise<Observation> {
  const seen: [string, Observation][] = [
    ['INFO', infoFieldNames(String(await call(address, 'INFO')))],
    ['COMMAND', commandsIn(await call(address, 'COMMAND'))],
  ];
  for (const line of linesUpTo(release, COMMANDS)) {
    const commands = line.replace(/^\? /, '');
    const reply = await call(address, commands);
    seen.push([commands, line.startsWith('? ') ? kindOf(reply) : formatReply(reply)]);
  }
  return Object.fromEntries(seen);
}

/**
 * Sends the commands on a new connection. The server's own tests cover how an error affects later commands.
 */
async function call(address: string, commands: string): Promise<Reply> {
  const client = await RespClient.connect(address);
  try {
    const replies: Reply[] = [];
    for (const command of commands.split('|')) replies.push(await client.call(...command.split(' ')));
    return replies.length === 1 ? (replies[0] as Reply) : replies;
  } finally {
    client.close();
  }
}

/** Formats a reply. For an error it keeps only the code, which is what programs match on. */
function formatReply(reply: Reply): string {
  if (reply instanceof ErrorReply) return `-${reply.code}`;
  return JSON.stringify(reply, (_, each) => (each instanceof ErrorReply ? formatReply(each) : each));
}

function kindOf(reply: Reply): string {
  return Array.isArray(reply) ? 'a list' : reply instanceof ErrorReply ? formatReply(reply) : typeof reply;
}

/** Returns the field names in an `INFO` reply. */
function infoFieldNames(info: string): Observation {
  return Object.fromEntries([...info.matchAll(/^(\w+):/gm)].map(([, name = '']) => [name, null]));
}

function commandsIn(reply: Reply): Observation {
  const commands = Array.isArray(reply) ? (reply as readonly (readonly Reply[])[]) : [];
  return Object.fromEntries(commands.map(([name]) => [String(name), null]));
}
