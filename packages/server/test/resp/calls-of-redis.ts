/*
 * Calls whose replies are compared with those of Redis, one per line. They run in order on an empty server,
 * and include invalid arguments.
 */

export const stringCalls = splitLines(`
  SET s abc
  INCRBYFLOAT s 1
  INCRBYFLOAT f inf
  INCRBYFLOAT f nan
  INCRBYFLOAT f abc
  INCRBYFLOAT f ''
  INCRBYFLOAT f _1
  INCRBYFLOAT f 1.
  INCRBYFLOAT f .5
  INCRBYFLOAT f 1e2
  INCRBYFLOAT f -101.5
  INCRBYFLOAT f -0.25
  INCRBYFLOAT f 5.0e3
  GET f
  INCRBYFLOAT f
  SETRANGE s -1 x
  SETRANGE s a x
  SETRANGE s 999999999 x
  SETRANGE s 99999999999 x
  SETRANGE s 1 XY
  SETRANGE s 5 z
  SETRANGE s 9 ''
  SETRANGE none 9 ''
  EXISTS none
  SETRANGE new 2 x
  GET new
  GET s
  GETRANGE s 0 -1
  GETRANGE s 1 2
  GETRANGE s -2 -1
  GETRANGE s -1 -2
  GETRANGE s 0 -100
  GETRANGE s -100 1
  GETRANGE s 3 1
  GETRANGE s 9 12
  GETRANGE s 0 9223372036854775807
  GETRANGE s -9223372036854775808 0
  GETRANGE none 0 -1
  GETRANGE s a 1
  SUBSTR s 0 0
  SET t 1 EX 100
  GETSET t 2
  TTL t
  GETSET none2 x
  GETSET none2 y
  SET e v EXAT 9999999999
  EXPIRETIME e
  PEXPIRETIME e
  EXPIRETIME none
  EXPIRETIME s
  SET e w PXAT 9999999999999 GET
  PEXPIRETIME e
  SET e v XX EXAT 9999999999
  SET e v NX EXAT 9999999999
  SET e v EX 10 EXAT 5
  SET e v EXAT 0
  SET e v EXAT a
  SET e v EXAT
  SET e v KEEPTTL EXAT 10
  GETEX e EXAT 9999999998
  EXPIRETIME e
  GETEX e
  GETEX e PERSIST
  TTL e
  GETEX e EX 0
  GETEX e EX 10 PX 10
  GETEX e PERSIST EX 10
  GETEX e FOO
  GETEX e PX 100000000000000000000
  GETEX none
  GETEX none PERSIST
  GETEX e PXAT 1
  EXISTS e
  SET e v EXAT 1
  GET e
  MSETNX m1 a m2 b
  MSETNX m2 x m3 y
  MSETNX m1
  MGET m1 m2 m3
`);

export const hashCalls = splitLines(`
  HSET h f x
  HSET h f y g 2
  HSET h f
  HMSET h a
  HMSET h a 1 b 2
  HINCRBY h f 1
  HINCRBY h f a
  HINCRBY h a 9223372036854775807
  HINCRBY h b -4
  HINCRBY h new 1
  HINCRBYFLOAT h f 1
  HINCRBYFLOAT h i inf
  HINCRBYFLOAT h i abc
  HINCRBYFLOAT h i 1.5
  HINCRBYFLOAT h i -0.25
  HSETNX h f 1
  HSETNX h z 1
  HGETALL h
  HGETALL none
  HKEYS h
  HVALS h
  HVALS none
  HMGET h f none a
  HMGET none f
  HMGET h
  HEXISTS h f
  HEXISTS h none
  HEXISTS none f
  HSTRLEN h f
  HSTRLEN h none
  HLEN h
  HLEN none
  HDEL h f none a a
  HDEL h b new i z g
  EXISTS h
  HDEL h f
  SET s abc
  HSET s f 1
  HGETALL s
  HMGET s f
  HLEN s
  HDEL s f
  HINCRBY s f 1
  HINCRBY s f x
  HINCRBYFLOAT s f 1
  HINCRBYFLOAT s f x
  HEXISTS s f
  HSET h f 1
  GET h
  MGET s h
  APPEND h x
  INCRBYFLOAT h 1
  INCRBYFLOAT h x
  GETRANGE h 0 1
  SETRANGE h 0 x
  GETSET h 1
  GETEX h
  GETEX h PERSIST
  STRLEN h
  SET h 1
  TYPE h
  HSET r f v
  HRANDFIELD r
  HRANDFIELD r 5
  HRANDFIELD r 5 WITHVALUES
  HRANDFIELD r -2
  HRANDFIELD r -2 WITHVALUES
  HRANDFIELD r 0
  HRANDFIELD none
  HRANDFIELD none 3
  HRANDFIELD none 3 WITHVALUES
  HRANDFIELD r a
  HRANDFIELD r 1 FOO
  HRANDFIELD r 1 WITHVALUES x
  HRANDFIELD s
  HRANDFIELD s 1
`);

export const generalCalls = splitLines(`
  SET from abc EX 100
  COPY from to
  COPY from to
  COPY from to REPLACE DB 0
  COPY from from
  COPY none to REPLACE
  COPY from to DB 99
  COPY from to DB a
  COPY from to FOO
  COPY from
  GET to
  TTL to
  ZADD z1 1 a 2 b
  COPY z1 to REPLACE
  ZADD to 5 c
  ZRANGE z1 0 -1
  ZRANGE to 0 -1 WITHSCORES
  DEL from to z1
  SET s abc
  HSET h f 1
  TYPE s
  TYPE h
  TYPE none
  OBJECT ENCODING none
  OBJECT ENCODING
  OBJECT FOO s
  RENAME none a
  RENAMENX none a
  RENAMENX s s
  RENAMENX s h
  RENAME s s
  EXPIRE h 100
  RENAME h s
  TTL s
  TYPE s
  EXISTS h
  RENAMENX s h
  HGET h f
  TOUCH s h none
  SCAN 0 TYPE foo
  SCAN 0 TYPE hash
  SCAN 0 TYPE string
  KEYS *
  DBSIZE
  PERSIST h
  TTL h
  DEL h
  DBSIZE
`);

export const listCalls = splitLines(`
  LPUSH l a b c
  RPUSH l d e
  LRANGE l 0 -1
  LRANGE l 1 2
  LRANGE l -2 -1
  LRANGE l 3 1
  LRANGE l 0 -100
  LRANGE l -100 100
  LRANGE l 9 12
  LRANGE none 0 -1
  LRANGE l a 1
  LPOP l -1
  LPOP l a
  LPOP l 0
  LPOP none 0
  LPOP none
  RPOP none 2
  LPOP l 1 2
  LPOP l
  RPOP l
  LPUSH l 1 2 3
  LPOP l 2
  RPOP l 2
  LPOP l 99
  EXISTS l
  LPUSHX l a
  RPUSHX l a
  RPUSH l a b a c a
  RPUSHX l d
  LPUSHX l z y
  LLEN l
  LLEN none
  LINDEX l 0
  LINDEX l -1
  LINDEX l 99
  LINDEX l -99
  LINDEX none 0
  LINDEX l a
  LSET l 0 x
  LSET l -1 w
  LSET l 99 w
  LSET l -99 w
  LSET l a w
  LSET none 0 w
  LINSERT l before b -
  LINSERT l AFTER b +
  LINSERT l after none +
  LINSERT none after a +
  LINSERT l foo a b
  LRANGE l 0 -1
  LPOS l a
  LPOS l a RANK 2
  LPOS l a RANK -1
  LPOS l a RANK 0
  LPOS l a COUNT 0
  LPOS l a COUNT 2 RANK -1
  LPOS l a COUNT 0 MAXLEN 3
  LPOS l a RANK -1 COUNT 0 MAXLEN 3
  LPOS l a COUNT -1
  LPOS l a MAXLEN -1
  LPOS l zz COUNT 0
  LPOS l zz
  LPOS none a
  LPOS none a COUNT 1
  LPOS l a foo
  LPOS l a foo 1
  LREM l 1 a
  LREM l -1 a
  LREM l 0 zz
  LREM l 0 a
  LREM l a a
  LREM none 0 a
  LRANGE l 0 -1
  LTRIM l 1 -2
  LRANGE l 0 -1
  LTRIM l a 1
  LTRIM none 0 1
  LTRIM l 5 1
  EXISTS l
  RPUSH l a b c
  LMOVE l l left right
  LMOVE l m right left
  RPOPLPUSH l m
  RPOPLPUSH none m
  LMOVE l l foo LEFT
  LRANGE l 0 -1
  LRANGE m 0 -1
  RPOPLPUSH l l
  RPOPLPUSH l m
  EXISTS l
  LMPOP 1 m LEFT COUNT 0
  LMPOP 1 m LEFT COUNT a
  LMPOP 1 none LEFT
  LMPOP 0 m LEFT
  LMPOP a m LEFT
  LMPOP 1 m foo
  LMPOP 3 m LEFT
  LMPOP 1 m LEFT foo 1
  LMPOP 1 m LEFT COUNT
  LMPOP 2 none m LEFT
  LMPOP 2 none m right count 9
  SET s abc
  RPUSH s a
  LPUSHX s a
  LPOP s
  LPOP s 1
  LLEN s
  LRANGE s 0 -1
  LINDEX s 0
  LPOS s a
  LSET s 0 a
  LINSERT s before a a
  LREM s 0 a
  LTRIM s 0 1
  LMPOP 2 none s LEFT
  RPUSH l a
  LMOVE l s LEFT LEFT
  LMOVE s l LEFT LEFT
  LMOVE none s LEFT LEFT
  LRANGE l 0 -1
  LMPOP 2 l s LEFT
  RPUSH l a
  GET l
  HGET l a
  TYPE l
`);

export const setCalls = splitLines(`
  SADD st 1 2 3 3
  SADD st 3 4
  SCARD st
  SCARD none
  SMEMBERS st
  SMEMBERS none
  SISMEMBER st 1
  SISMEMBER st 9
  SISMEMBER none 9
  SMISMEMBER st 1 9
  SMISMEMBER none 1 9
  SREM st 4 9
  SREM none 4
  SPOP st 0
  SPOP st -1
  SPOP st a
  SPOP st 1 2
  SPOP none
  SPOP none 1
  SRANDMEMBER st 0
  SRANDMEMBER st a
  SRANDMEMBER st -99999999999999999999
  SRANDMEMBER st 1 2
  SRANDMEMBER none 2
  SRANDMEMBER none -2
  SRANDMEMBER none
  SADD other 2 3 5
  SINTER st other
  SINTER st none
  SINTER none
  SINTER st st
  SUNION st other none
  SUNION none
  SDIFF st other
  SDIFF st st
  SDIFF none st
  SDIFF st none other none
  SINTERCARD 0 st
  SINTERCARD a st
  SINTERCARD 2 st
  SINTERCARD 1 st LIMIT -1
  SINTERCARD 1 st LIMIT a
  SINTERCARD 1 st LIMIT
  SINTERCARD 1 st foo
  SINTERCARD 2 st other
  SINTERCARD 2 st other LIMIT 1
  SINTERCARD 2 st other limit 0
  SINTERSTORE d st other
  SMEMBERS d
  SUNIONSTORE d st other
  SMEMBERS d
  SDIFFSTORE d st other d
  EXISTS d
  SDIFFSTORE st st other
  SMEMBERS st
  EXPIRE other 100
  SUNIONSTORE other other st
  TTL other
  SET s abc
  SINTERSTORE d s st
  SINTER none s
  SINTER s none
  SUNION st s
  SDIFF none s
  SDIFF st s
  SUNIONSTORE s st
  SMEMBERS s
  SET s abc
  SINTERSTORE s none
  EXISTS s
  SET s abc
  SADD s a
  SREM s a
  SCARD s
  SPOP s
  SPOP s 1
  SRANDMEMBER s
  SISMEMBER s a
  SMISMEMBER s a
  SMEMBERS s
  SMOVE s st 1
  SMOVE none s 1
  SMOVE st s 1
  SMOVE st s 99
  SMOVE st other 1
  SMOVE st other 1
  SMOVE other other 1
  SMOVE other new 1
  SMEMBERS new
  EXISTS st
  SPOP new
  EXISTS new
  SADD new only
  SRANDMEMBER new
  SRANDMEMBER new 5
  SRANDMEMBER new -2
  SPOP new 5
  SSCAN other 0
  SSCAN other 0 MATCH 2*
  SSCAN other a
  SSCAN other 0 COUNT 0
  SSCAN other 0 foo 1
  SSCAN none 0
  SSCAN s 0
  TYPE other
`);

export const sortedSetCalls = splitLines(`
  ZADD z 1 a 2 b 2 c
  ZADD z 1
  ZADD z nx xx 1 a
  ZADD z gt lt 1 a
  ZADD z gt nx 1 a
  ZADD z incr 1 a 2 b
  ZADD z incr 1 a
  ZADD z nx incr 1 a
  ZADD z xx incr 1 none
  ZADD z gt incr -1 a
  ZADD z nan a
  ZADD z 1e400 a
  ZADD z 1e-400 a
  ZADD z ( a
  ZADD z '' a
  ZADD z nx 1
  ZADD z nx
  ZADD z nx 5 a 4 d
  ZADD z xx 5 a 4 e
  ZADD z ch 5 a 6 d 7 f
  ZADD z gt ch 4 a 7 d 1 g
  ZADD z lt ch 4 a 8 d 1 h
  ZADD z xx gt ch 9 a 9 none
  ZADD z 1 a 2 a 3 a
  ZRANGE z 0 -1 WITHSCORES
  ZINCRBY z 1.5 a
  ZINCRBY z inf a
  ZINCRBY z -inf a
  ZINCRBY z x a
  ZINCRBY z 2 new
  ZSCORE z a
  ZADD z -inf a -0.5 b
  ZSCORE z none
  ZSCORE none a
  ZMSCORE z a none b
  ZMSCORE none a
  ZCARD z
  ZCARD none
  ZRANK z a
  ZRANK z none
  ZRANK none a
  ZREVRANK z a
  ZRANGE z 0 a
  ZRANGE z 1 2
  ZRANGE z -2 -1 WITHSCORES
  ZRANGE z 3 1
  ZRANGE z 0 -1 REV
  ZRANGE z 0 1 REV WITHSCORES
  ZRANGE z 0 -1 LIMIT 0 1
  ZRANGE z 0 -1 LIMIT 0 -1
  ZRANGE z a b BYSCORE
  ZRANGE z a b BYLEX
  ZRANGE z [a [b BYLEX WITHSCORES
  ZRANGE z 0 -1 foo
  ZRANGE z 0 -1 BYSCORE LIMIT a b
  ZRANGE z 0 -1 BYSCORE LIMIT 0
  ZRANGE z +inf -inf BYSCORE REV WITHSCORES
  ZRANGE z -inf +inf BYSCORE LIMIT 1 2
  ZRANGE z (1 (7 BYSCORE
  ZRANGE z 1 7 BYSCORE WITHSCORES
  ZRANGE none 0 -1 WITHSCORES
  ZREVRANGE z 0 -1 WITHSCORES
  ZREVRANGE z 1 2
  ZREVRANGE z 0 -1 REV
  ZREVRANGEBYSCORE z +inf -inf WITHSCORES LIMIT 0 1
  ZREVRANGEBYSCORE z 7 (1
  ZREVRANGEBYSCORE z 1 7
  ZRANGEBYSCORE z 0 10 LIMIT -1 2
  ZRANGEBYSCORE z 0 10 LIMIT 0 -1
  ZRANGEBYSCORE z 0 10 LIMIT 1 99
  ZRANGEBYSCORE z 0 10 LIMIT 99 1
  ZRANGEBYSCORE z 0 10 BYSCORE
  ZRANGEBYSCORE z (inf inf
  ZRANGEBYSCORE z -inf (-0.5
  ZCOUNT z a b
  ZCOUNT z -inf +inf
  ZCOUNT z (1 3
  ZCOUNT z 3 1
  ZCOUNT none 0 1
  ZLEXCOUNT z a b
  ZREM z a none a
  ZREM none a
  ZADD lex 0 a 0 b 0 bb 0 c 0 d -0 e
  ZRANGEBYLEX lex - +
  ZRANGEBYLEX lex + -
  ZRANGEBYLEX lex [b (c
  ZRANGEBYLEX lex (b [c
  ZRANGEBYLEX lex - [b
  ZRANGEBYLEX lex (b + LIMIT 1 2
  ZRANGEBYLEX lex [c [b
  ZRANGEBYLEX lex - + WITHSCORES
  ZRANGEBYLEX lex b c
  ZRANGEBYLEX lex -a +
  ZREVRANGEBYLEX lex + -
  ZREVRANGEBYLEX lex (c [b
  ZRANGE lex [c - BYLEX REV LIMIT 0 2
  ZLEXCOUNT lex - +
  ZLEXCOUNT lex (a [bb
  ZREMRANGEBYLEX lex a b
  ZREMRANGEBYLEX lex [b (c
  ZREMRANGEBYRANK lex a b
  ZREMRANGEBYRANK lex 0 0
  ZREMRANGEBYSCORE lex a b
  ZREMRANGEBYSCORE lex (0 1
  ZREMRANGEBYSCORE lex 0 1
  EXISTS lex
  ZREMRANGEBYRANK none 0 0
  ZPOPMIN z
  ZPOPMAX z
  ZPOPMIN z 2
  ZPOPMIN none
  ZPOPMAX none 2
  ZPOPMIN z -1
  ZPOPMIN z a
  ZPOPMIN z 1 2
  ZPOPMAX z 0
  ZMPOP 1 z MIN COUNT 2
  ZMPOP 2 none z max
  ZMPOP 1 none MIN
  ZMPOP 1 z LEFT
  ZMPOP 0 z MIN
  DEL z
  ZADD z 1.5 a 3 b
  ZSCAN z 0
  ZSCAN z 0 MATCH b
  ZSCAN none 0
  SET s abc
  ZADD s 1 a
  ZADD s x a
  ZINCRBY s 1 a
  ZINCRBY s x a
  ZREM s a
  ZCARD s
  ZSCORE s a
  ZMSCORE s a
  ZRANK s a
  ZRANGE s 0 -1
  ZRANGE s a -1
  ZCOUNT s 0 1
  ZCOUNT s a 1
  ZPOPMIN s
  ZMPOP 2 none s MIN
  ZSCAN s 0
  ZREMRANGEBYRANK s 0 1
  HSET h f 1
  HSCAN h 0
  HSCAN h a
  HSCAN h 0 COUNT 0
  HSCAN h 0 foo 1
  HSCAN h 0 MATCH g
  HSCAN none 0
  HSCAN s 0
  TYPE z
  OBJECT ENCODING none
  DEL u v w
  ZADD u 1 a 2 b 3 c
  ZADD v 10 b 20 c 30 d
  SADD w a b x
  ZUNION 2 u v
  ZUNION 2 u v WITHSCORES
  ZUNION 2 u w WITHSCORES
  ZUNION 3 u v none WEIGHTS 2 -1 5 AGGREGATE MIN WITHSCORES
  ZUNION 2 u u WITHSCORES
  ZINTER 2 u v WITHSCORES AGGREGATE MAX
  ZINTER 2 u none
  ZDIFF 2 u v WITHSCORES
  ZDIFF 2 none u
  ZDIFF 2 u v WEIGHTS 1 2
  ZINTERCARD 2 u v
  ZINTERCARD 2 u v LIMIT 1
  ZINTERCARD 2 u v LIMIT -1
  ZINTERCARD 2 u v WITHSCORES
  ZUNION 0 u
  ZUNION a u
  ZUNION 3 u v
  ZUNION 2 u v WEIGHTS 1
  ZUNION 2 u v WEIGHTS 1 a
  ZUNION 2 u v AGGREGATE FOO
  ZUNIONSTORE t 2 u v
  ZRANGE t 0 -1 WITHSCORES
  ZUNIONSTORE t 2 u v WITHSCORES
  ZUNIONSTORE t 0 u
  ZINTERSTORE t 2 u v WEIGHTS inf -inf
  ZRANGE t 0 -1 WITHSCORES
  ZDIFFSTORE t 2 u v
  ZRANGE t 0 -1 WITHSCORES
  ZDIFFSTORE t 2 u u
  EXISTS t
  ZRANGESTORE t u 0 1
  ZRANGE t 0 -1 WITHSCORES
  ZRANGESTORE t u (1 +inf BYSCORE LIMIT 1 5
  ZRANGE t 0 -1 WITHSCORES
  ZRANGESTORE t u 0 0 REV
  ZRANGE t 0 -1 WITHSCORES
  ZRANGESTORE t u 0 1 WITHSCORES
  ZRANGESTORE t none 0 -1
  EXISTS t
  ZRANGESTORE u u 1 1
  ZRANDMEMBER u
  ZRANDMEMBER u 5
  ZRANDMEMBER u 5 WITHSCORES
  ZRANDMEMBER u -2 WITHSCORES
  ZRANDMEMBER none
  ZRANDMEMBER none 2
  ZRANDMEMBER u 1 FOO
  SET text x
  ZUNION 2 u text
  ZUNIONSTORE u 2 u text
  ZRANGESTORE u text 0 1
  ZRANDMEMBER text
`);

/** Blocking calls time out after 10 milliseconds. */
export const blockingCalls = splitLines(`
  BLPOP none -1
  BLPOP none a
  BLPOP none
  BLPOP none 0.01
  BRPOP none 0.01
  BRPOPLPUSH none x 0.01
  BRPOPLPUSH none x a
  BLMOVE none x LEFT RIGHT 0.01
  BLMOVE none x foo RIGHT 0.01
  BZPOPMIN none 0.01
  BZPOPMAX none 0.01
  BLMPOP 0.01 1 none LEFT
  BLMPOP a 1 none LEFT
  BLMPOP 0.01 0 none LEFT
  BZMPOP 0.01 1 none MIN
  RPUSH l a b c d e f g
  BLPOP l 0
  BLPOP none l 0
  BRPOP l none 0
  BRPOPLPUSH l m 0
  BLMOVE l m LEFT RIGHT 0
  BLMPOP 0 2 none l LEFT COUNT 2
  LRANGE l 0 -1
  LRANGE m 0 -1
  ZADD z 1 a 2 b 3.5 c 4 d
  BZPOPMIN none z 0
  BZPOPMAX z 0
  BZMPOP 0 2 none z MAX COUNT 2
  SET s abc
  BLPOP s 0
  BLPOP none s 0
  BRPOPLPUSH s l 0
  BRPOPLPUSH m s 0
  BZPOPMIN s 0
  MULTI
  BLPOP none 0
  BLMOVE none x LEFT RIGHT 0
  BRPOPLPUSH none x 0
  BLMPOP 0 1 none LEFT
  BZPOPMIN none 0
  BZMPOP 0 1 none MIN
  EXEC
`);

/** A typical call of each commonly used command that Smalti supports. */
export const commonCalls = splitLines(`
  GET s
  SET s v EX 100
  SETEX s 100 v
  PSETEX s 100000 v
  SETNX nx v
  MGET s t
  MSET a 1 b 2
  INCR n
  DECR n
  INCRBY n 5
  DECRBY n 5
  INCRBYFLOAT f 1.5
  APPEND ap x
  STRLEN ap
  GETSET s w
  GETDEL nx
  GETRANGE s 0 0
  SETRANGE ap 1 y
  DEL a
  UNLINK b
  EXISTS s
  EXPIRE s 100
  PEXPIRE s 100000
  EXPIREAT s 4102444800
  TTL none
  PTTL none
  PERSIST s
  KEYS zz*
  SCAN 0 MATCH zz* COUNT 1000
  TYPE s
  RENAME s s2
  HSET h f 1 g 2
  HGET h f
  HMSET h f 1
  HMGET h f g
  HGETALL h
  HDEL h g
  HEXISTS h f
  HKEYS h
  HLEN h
  HINCRBY h f 1
  HSCAN h 0
  LPUSH l a b c
  RPUSH l d
  LPOP l
  RPOP l
  LRANGE l 0 -1
  LLEN l
  LREM l 0 zz
  LTRIM l 0 10
  LINDEX l 0
  BLPOP l 1
  BRPOP l 1
  SADD st a
  SREM st zz
  SMEMBERS st
  SISMEMBER st a
  SCARD st
  SPOP st
  SRANDMEMBER st
  SINTER st st
  SUNION st st
  ZADD z 1 a 2 b
  ZREM z zz
  ZRANGE z 0 -1
  ZRANGEBYSCORE z 0 10
  ZREVRANGE z 0 -1
  ZSCORE z a
  ZCARD z
  ZCOUNT z 0 10
  ZINCRBY z 1 a
  ZRANK z a
  ZREMRANGEBYSCORE z 5 6
  PUBLISH c m
  XADD x 1-1 f v
  XREAD COUNT 1 STREAMS x 0
  XREADGROUP GROUP g c STREAMS x >
  WATCH s
  MULTI
  EXEC
  PING
  ECHO x
  SELECT 0
  CLIENT SETNAME x
  DBSIZE
  FLUSHDB
  DBSIZE
  FLUSHALL
`);

/**
 * Arguments that Redis checks only if the key exists, unusual numbers, and commands that inspect the server.
 */
export const edgeCalls = splitLines(`
  GETEX none EX 0
  GETEX none EX x
  LINDEX none x
  HSCAN none 0 COUNT 0
  SSCAN none 0 NOPE
  ZSCAN none x
  SET s ''
  RPUSH l a
  HSET h f 1
  GETEX s EX 0
  GETEX l EX 0
  LINDEX l x
  LINDEX s x
  HSCAN h 0 COUNT 0
  HSCAN h 0 TYPE hash
  HSCAN s 0 COUNT 0
  ZADD z 1 b 2 a 0 c
  ZSCAN z 0
  ZSCAN z 0 MATCH [ab]
  ZRANGEBYSCORE z '' 5
  ZRANGEBYSCORE z ( 5
  ZCOUNT z -0x1 0x1
  ZADD z 0x10 d -0X1.8p1 e 0x.8 f
  ZRANGE z 0 -1 WITHSCORES
  ZADD z 0x g
  ZADD z 0x1p9999 g
  INCRBYFLOAT f 0x10
  HINCRBYFLOAT h f -0x.4
  INFO cluster
  CONFIG GET notify-keyspace-events
  COMMAND INFO nosuch
  COMMAND LIST FILTERBY PATTERN ZRAN?
  COMMAND LIST FILTERBY MODULE json
  COMMAND LIST FILTERBY nosuch x
  COMMAND LIST FILTERBY PATTERN
`);

const manyMembers = Array.from({ length: 5_000 }, (_, at) => `m${at}`);
const evenMembers = manyMembers.filter((_, at) => at % 2 === 0);

/** Reads whose replies are streamed. */
export const largeCalls = splitLines(`
  HSET h ${manyMembers.map((name, at) => `${name} v${at}`).join(' ')}
  RPUSH l ${manyMembers.map((_, at) => at % 2).join(' ')} last
  SADD s ${manyMembers.join(' ')}
  SADD half ${evenMembers.join(' ')}
  ZADD z ${manyMembers.map((name, at) => `${(at * 37) % 101} ${name}`).join(' ')}
  MSET ${evenMembers.map((name) => `${name} ${name}`).join(' ')}
  HGETALL h
  HKEYS h
  HVALS h
  HMGET h ${manyMembers.join(' ')} none
  LRANGE l 1 -2
  LPOS l last
  LPOS l none
  LPOS l 1 COUNT 0 RANK -2
  SMEMBERS s
  SMISMEMBER half ${manyMembers.join(' ')}
  SUNION s half
  SINTER s half
  SDIFF s half
  SINTERCARD 2 s half
  ZRANGE z 0 -1 WITHSCORES
  ZRANGE z +inf (3 BYSCORE REV LIMIT 5 4500
  ZMSCORE z ${manyMembers.join(' ')} none
  ZUNION 2 z half WEIGHTS -1 0.5 WITHSCORES
  ZINTER 2 z s AGGREGATE MIN
  ZDIFF 2 z half WITHSCORES
  ZINTERCARD 2 z half LIMIT 2400
  MGET ${manyMembers.join(' ')}
  EXISTS ${manyMembers.join(' ')} h
  KEYS m*
  SADD one a
  HSET field f v
  ZADD member 1 a
  SRANDMEMBER one -5000
  HRANDFIELD field -5000
  HRANDFIELD field -5000 WITHVALUES
  ZRANDMEMBER member -5000 WITHSCORES
`);

export function splitLines(text: string): readonly string[] {
  return text.trim().split(/\n\s*/);
}
