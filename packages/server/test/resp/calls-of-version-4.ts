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
