import { lines } from './calls-of-redis.ts';

/* Calls of the commands that need machine version 4, in the form of `calls-of-redis.ts`. */

export const databaseCalls = lines(`
  SET k zero
  SELECT 1
  GET k
  SET k one EX 100
  RPUSH l a b
  HSET h f v
  ZADD z 1 a
  DBSIZE
  KEYS *
  SCAN 0 MATCH l COUNT 100
  SCAN 0 TYPE hash COUNT 100
  HSCAN h 0
  ZSCAN z 0
  BLPOP l 1
  MOVE k 0
  MOVE k 1
  MOVE k 16
  MOVE k x
  MOVE k 99999999999
  MOVE none 2
  MOVE k 2
  EXISTS k
  COPY l l
  COPY l l DB 1
  COPY l l DB 16
  COPY l l DB x
  COPY l l DB
  COPY l l DB 2
  COPY l k DB 0
  COPY l k DB 0 REPLACE
  RPUSH l c
  SELECT 2
  TTL k
  LRANGE l 0 -1
  SWAPDB 2 15
  DBSIZE
  SWAPDB 2 2
  SWAPDB 2 16
  SWAPDB -1 2
  SWAPDB x 2
  SWAPDB 16 x
  MULTI
  SET m two
  SELECT 15
  GET k
  SET m fifteen
  EXEC
  GET m
  MULTI
  SELECT 3
  DISCARD
  GET m
  WATCH m
  SELECT 2
  WATCH m
  MULTI
  GET m
  EXEC
  WATCH m
  SET m changed
  MULTI
  SELECT 15
  EXEC
  GET m
  FLUSHDB
  DBSIZE
  SELECT 15
  DBSIZE
  RESET
  TYPE k
  FLUSHDB ASYNC
  FLUSHDB NOW
  SELECT 1
  DBSIZE
  SELECT 0
  FLUSHALL
  SELECT 1
  DBSIZE
  CONFIG GET databases
`);

const MAX_HALF = '18446744073709551615';

export const streamCalls = lines(`
  XADD s 0-0 f v
  XADD s 0 f v
  XADD s 0-* f v
  XADD s 0-1 f v
  XADD s 5 f v g
  XADD s x f v
  XADD s - f v
  XADD s 1-2-3 f v
  XADD s 1-2-* f v
  XADD s 18446744073709551616 f v
  XADD s 5-${MAX_HALF} f ${'v'.repeat(300)} '' ''
  XADD s 4-* f v
  XADD s MAXLEN -1 * f v
  XADD s MAXLEN x * f v
  XADD s MAXLEN 1 MINID 1 * f v
  XADD s MAXLEN 1 LIMIT 1 * f v
  XADD s LIMIT 1 * f v
  XADD s MAXLEN ~ 1 LIMIT -1 * f v
  XADD s NOMKSTREAM MAXLEN 1
  XADD none NOMKSTREAM * f v
  XADD far 99999999999999-${MAX_HALF} f v
  XADD far * f v
  XADD far ${MAX_HALF}-${MAX_HALF} f v
  XADD far * f v
  XREAD STREAMS far ${MAX_HALF}-${MAX_HALF}
  XRANGE far (${MAX_HALF}-${MAX_HALF} +
  XRANGE s - (0-0
  XRANGE s (- +
  XRANGE s - + COUNT
  XRANGE s - + COUNT -1
  XRANGE s + -
  XRANGE s - +
  XRANGE none - + COUNT 0
  XTRIM s LIMIT 0
  XTRIM s MAXLEN ~
  XTRIM s MAXLEN 1 x
  XTRIM none MAXLEN 0
  XDEL s 1-1 x
  XDEL none 1-1
  XSETID none 1
  XSETID s 1
  XSETID s 9 ENTRIESADDED -1
  XSETID s 9 ENTRIESADDED 1
  XSETID s 9 MAXDELETEDID 10
  XSETID s 9 x
  XREAD STREAMS s none 0
  XREAD STREAMS s >
  XREAD COUNT 1 NOACK STREAMS s 0
  XREAD GROUP g c STREAMS s 0
  XREAD BLOCK x STREAMS s 0
  XREAD BLOCK -1 STREAMS s 0
  XREAD COUNT 1 COUNT 1
  XREAD BLOCK 0 COUNT 1 STREAMS none s $ 0
  XREAD BLOCK 1 STREAMS s none $ $
  XGROUP NOSUCH
  XGROUP CREATE s g
  XGROUP CREATE none g $
  XGROUP CREATE s g x
  XGROUP CREATE s g 0 x
  XGROUP CREATE s g 0 ENTRIESREAD -2
  XGROUP CREATE s g 0
  XGROUP SETID s g - MKSTREAM
  XGROUP SETID s g -
  XGROUP DESTROY s
  XGROUP HELP x
  XREADGROUP COUNT 1 NOACK STREAMS s >
  XREADGROUP GROUP g c STREAMS s $
  XREADGROUP GROUP g c STREAMS s none > >
  XREADGROUP GROUP g c BLOCK 0 STREAMS s >
  XREADGROUP GROUP g c BLOCK 1 STREAMS s >
  XCLAIM s g d x 0-1
  XCLAIM s g d 0 0-1 IDLE x
  XCLAIM s g d 0 0-1 NOSUCH
  XCLAIM s g d 0 0-1 IDLE 500000 JUSTID
  XPENDING s g IDLE 400000 - + 10
  XPENDING s g IDLE 1 -
  XPENDING s g - +
  XAUTOCLAIM s g e 400000 0
  XAUTOCLAIM s g e 0 0 COUNT 0
  XAUTOCLAIM s g e x 0
  XINFO STREAM s x
  XINFO STREAM s FULL COUNT
  XINFO STREAM none
  XINFO CONSUMERS s none
  MULTI
  XADD s 10 f v
  XREAD BLOCK 0 STREAMS s $
  XREADGROUP GROUP g c BLOCK 0 STREAMS s >
  XREADGROUP GROUP g c BLOCK 0 STREAMS s >
  XINFO GROUPS s
  EXEC
  XTRIM s MAXLEN 0
  XREADGROUP GROUP g c STREAMS s 0
  TYPE s
  OBJECT ENCODING s
  SCAN 0 TYPE stream MATCH s COUNT 100
  EXPIRE s 100
  RENAME s t
  COPY t u DB 1
  TTL t
  XINFO STREAM t FULL
  GET t
  HLEN t
  SET text v
  XADD text * f v
  XREAD BLOCK 0 STREAMS text 0
  XLEN text
  ${Array.from({ length: 350 }, (_, at) => `XADD long ${at + 1} f v`).join('\n')}
  XTRIM long MAXLEN ~ 300
  XTRIM long MAXLEN ~ 10 LIMIT 99
  XTRIM long MAXLEN ~ 10 LIMIT 150
  XADD long MINID ~ 250 351 f v
  XLEN long
  XTRIM long MAXLEN ~ 0
`);

export const bitCalls = lines(`
  SETBIT b -1 1
  SETBIT b 4294967296 1
  SETBIT b #1 1
  SETBIT b 1 2
  SET b foobar EX 100
  SETBIT b 100 0
  TTL b
  STRLEN b
  GETBIT b 4294967295
  GETBIT b x
  BITCOUNT b 0
  BITCOUNT b 0 x
  BITCOUNT b 0 1 NIBBLE
  BITCOUNT b 0 1 BIT x
  BITCOUNT b -100 -200
  BITCOUNT b 5 30 BIT
  BITCOUNT b 9223372036854775807 9223372036854775807
  BITPOS b 2
  BITPOS b x
  BITPOS b 1 0 1 x
  BITOP NAND d b
  BITOP NOT d b b
  BITOP OR b b none
  TTL b
  BITOP OR b none
  EXISTS b
  BITFIELD b
  BITFIELD b GET u8 0
  EXISTS b
  BITFIELD b GET u64 0
  BITFIELD b GET i0 0
  BITFIELD b GET i8
  BITFIELD b SET i8 #-1 1
  BITFIELD b SET i8 0 x
  BITFIELD b OVERFLOW x
  BITFIELD_RO b SET i8 0 1
  RPUSH l a
  SETBIT l 0 1
  GETBIT l 0
  BITCOUNT l
  BITPOS l 0
  BITOP AND d l
  SETRANGE long 2000000 x
  BITCOUNT long
  BITPOS long 1
  MULTI
  SETBIT long 5 1
  BITCOUNT long
  EXEC
  MEMORY USAGE none
  MEMORY USAGE
  MEMORY USAGE long SAMPLES -1
  MEMORY USAGE long x
`);

export const sortCalls = lines(`
  RPUSH l 3 10 -2.5 1e1 2 inf ''
  SADD s 3 10 2
  ZADD z 1 10 2 3 3 2
  MSET w-2 30 w-3 20 w-10 20 n-2 two n-3 three
  HSET h-2 f 9
  HSET h-3 f 8
  SORT l
  SORT l DESC
  SORT l DESC ASC LIMIT 1 3
  SORT l LIMIT -1 -1
  SORT l LIMIT 7 1
  SORT l LIMIT 0 0
  SORT l LIMIT x 1
  SORT l LIMIT 1
  SORT l ALPHA STORE d
  LRANGE d 0 -1
  SORT l BY nosort DESC LIMIT 1 2
  SORT z BY nosort
  SORT z BY nosort DESC LIMIT 1 5
  SORT s BY nosort STORE d
  LRANGE d 0 -1
  SORT s BY w-*
  SORT s BY w-* DESC GET # GET n-* GET h-*->f GET h-*-> GET h-* GET w-*->f GET fixed
  SORT s BY h-*->f
  SORT s BY n-*
  SORT s BY n-* STORE d
  SORT s BY n-* ALPHA
  SORT z GET n-* STORE z
  LRANGE z 0 -1
  SORT none
  SORT none STORE d
  EXISTS d
  SORT h-2
  SORT w-2
  SORT_RO s DESC
  SORT_RO s STORE d
  MULTI
  SET w-2 0
  SORT s BY w-*
  SORT s BY n-*
  EXEC
  RPUSH long ${Array.from({ length: 5_000 }, (_, at) => (at * 7_919) % 5_003).join(' ')}
  SORT long BY w-* DESC LIMIT 0 20 GET # GET n-*
  RPUSH long x
  SORT long
`);
