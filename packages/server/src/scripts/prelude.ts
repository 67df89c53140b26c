import { CALL_AGAIN_ERROR } from '../resp/execution/scan-index.ts';

/**
 * The Lua code that runs once in each interpreter, before its globals become read-only. It provides the
 * `redis` table of Redis 7.0, keeps compiled scripts, and converts their results to RESP3.
 *
 * `__redis__compile(sha)` compiles `ARGV[1]`, and returns an error message or nothing. `__redis__run(sha)`
 * returns a RESP3 reply, or `E<line> <message>` if the script raised an error. The line is 0 if a tail call
 * has hidden it.
 */
export const PRELUDE = String.raw`
local type, select, rawget, next, unpack, tostring, tonumber = type, select, rawget, next, unpack, tostring, tonumber
local getmetatable = getmetatable
local error, xpcall, rawpcall, collect = error, xpcall, pcall, collectgarbage
local format, gsub, match, find, sub = string.format, string.gsub, string.match, string.find, string.sub
local concat, modf = table.concat, math.modf
local hostcall, hostlog, hostsetresp, sha1hex = redis.pcall, redis.log, redis.setresp, redis.sha1hex

assert(struct.size('l') == 8, 'the interpreter lacks the patch for 64-bit integers')

local EXACT = 2^53
local BAD_ARGUMENT = 'Lua redis lib command arguments must be strings or integers'
local MAX_DEPTH = 1000
local MAX_GARBAGE_KIB = 16 * 1024

local compiled = {}
local running, resp, reconfigured = false, 2, false

local function fail(message) error({err = 'ERR ' .. message}) end

local function isText(value) return type(value) == 'string' or type(value) == 'number' end

-- Drops the fraction of a number, as the C functions of Redis do. Anything else counts as 0.
local function whole(value) return (modf(tonumber(value) or 0)) end

-- printf is slow, and above all for doubles, which WebAssembly widens to 128 bits in software.
local SMALL_DECIMALS = {}
for n = 0, 1024 do SMALL_DECIMALS[n] = format('%d', n) end

local function decimal(n) return SMALL_DECIMALS[n] or format('%d', n) end

-- Settings that a script changes end with it, so that a new leader behaves like the old one.

-- The caller is a tail call, so level 3 is the script.
local function relay(name, ok, ...)
  if ok then return ... end
  error(gsub(..., "to '%?'", "to '" .. name .. "'", 1), 3)
end

local function watched(name, setting)
  return function(...)
    reconfigured = true
    return relay(name, rawpcall(setting, ...))
  end
end

local defaults = {}
for name, setting in next, cjson do
  if find(name, '^..code_') then
    defaults[setting] = {setting()}
    cjson[name] = watched(name, setting)
  end
end

collectgarbage = watched('collectgarbage', collect)

local function restoreSettings()
  for setting, values in next, defaults do setting(unpack(values)) end
  collect('setpause', 200)
  collect('setstepmul', 200)
  collect('restart')
  reconfigured = false
end

-- The redis table

local function withNil(value)
  if type(value) ~= 'table' then return value or nil end
  for key, item in next, value do value[key] = withNil(item) end
  return value
end

-- A script can pass more arguments than one call of unpack returns.
local function spread(args, first, last)
  if last - first < 7990 then return unpack(args, first, last) end
  return args[first], spread(args, first + 1, last)
end

-- hostcall accepts strings and safe integers, and returns nothing if there is another argument.
local function convertAndCall(...)
  local args, count = {...}, select('#', ...)
  for i = 1, count do
    local arg = args[i]
    local kind = type(arg)
    if kind ~= 'string' and kind ~= 'number' then return {err = 'ERR ' .. BAD_ARGUMENT} end
    -- printf is slow, so integers are left to hostcall. The division finds -0, which Redis sends with its sign.
    if kind == 'number' and not (arg % 1 == 0 and -EXACT < arg and arg < EXACT and 1 / arg >= -1) then
      args[i] = format('%.17g', arg)
    end
  end
  return hostcall(spread(args, 1, count))
end

local function command(...)
  local reply
  repeat
    reply = hostcall(...)
    if reply == nil then reply = convertAndCall(...) end
  until type(reply) ~= 'table' or reply.err ~= '${CALL_AGAIN_ERROR}'
  if resp == 3 then return withNil(reply) end
  return reply
end

redis.pcall = command

-- This repeats command, because passing the arguments on would cost as much as a short command.
function redis.call(...)
  local reply = hostcall(...)
  if reply == nil then reply = convertAndCall(...) end
  if type(reply) == 'table' and reply.err then
    if reply.err == '${CALL_AGAIN_ERROR}' then reply = command(...) end
    if type(reply) == 'table' and reply.err then error(reply) end
  end
  if resp == 3 then return withNil(reply) end
  return reply
end

local function isOneString(...) return select('#', ...) == 1 and type((...)) == 'string' end

function redis.status_reply(...)
  return isOneString(...) and {ok = ...} or {err = 'ERR wrong number or type of arguments'}
end

function redis.error_reply(...)
  if not isOneString(...) then return {err = 'ERR wrong number or type of arguments'} end
  local text = match(..., '^%-?([^%z]*)')
  local code, message = match(text, '^([^ ]*) (.*)')
  return {err = (code or 'ERR') .. ' ' .. match(message or text, '^[\r\n]*(.-)[\r\n]*$')}
end

function redis.sha1hex(...)
  if select('#', ...) ~= 1 then fail('wrong number of arguments') end
  return sha1hex(isText((...)) and ... or '')
end

function redis.setresp(...)
  if select('#', ...) ~= 1 then fail('redis.setresp() requires one argument.') end
  local version = whole((...))
  if version ~= 2 and version ~= 3 then fail('RESP version must be 2 or 3.') end
  resp = version
  hostsetresp(version)
end

function redis.log(...)
  local args, count, words = {...}, select('#', ...), {}
  if count < 2 then fail('redis.log() requires two arguments or more.') end
  local level = whole(tonumber(args[1]) or fail('First argument must be a number (log level).'))
  if not (level >= 0 and level <= 3) then fail('Invalid debug level.') end
  for i = 2, count do
    if isText(args[i]) then words[#words + 1] = args[i] end
  end
  hostlog(level, concat(words, ' '))
end

-- Every write is replicated, as its effect.
function redis.replicate_commands() return true end

function redis.set_repl(...)
  if select('#', ...) ~= 1 then fail('redis.set_repl() requires two arguments.') end
  local flags = whole((...))
  if not (flags >= 0 and flags <= 3) then fail('Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.') end
end

function redis.acl_check_cmd(...)
  if select('#', ...) == 0 then fail('Please specify at least one argument for this redis lib call') end
  for i = 1, select('#', ...) do
    if not isText((select(i, ...))) then fail(BAD_ARGUMENT) end
  end
  if command('command', 'info', (...))[1] then return true end
  fail('Invalid command passed to redis.acl_check_cmd()')
end

function redis.breakpoint() return false end
function redis.debug() end

redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA, redis.REPL_ALL = 0, 1, 2, 2, 3
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = '7.0.15', 0x07000f

-- Errors

-- Returns the text up to its first zero byte, with spaces for line breaks.
local function oneLine(text) return (gsub(match(text, '^[^%z]*'), '[\r\n]', ' ')) end

-- Removes a position in this prelude, which an error gets if its level points beyond the script.
local function reword(message) return (gsub(message, '^redis:%d+: ', '')) end

local function caught(ok, ...)
  if ok then return true, ... end
  local problem = ...
  if type(problem) ~= 'table' then return false, type(problem) == 'string' and reword(problem) or problem end
  local message = problem.err
  if isText(message) then return false, message end
  return false, problem, message
end

function pcall(...) return caught(rawpcall(...)) end

-- The debug library is absent, but error() gives the position of a stack level.
local function scriptLine()
  for level = 4, 12 do
    local _, position = rawpcall(error, '', level)
    local line = match(position, '^user_script:(%d+):')
    if line then return tonumber(line) end
    if level > 5 and position == '' then break end
  end
  return 0
end

local function describe(problem)
  local message = type(problem) ~= 'table' and 'ERR ' .. reword(tostring(problem)) or rawget(problem, 'err')
  return 'E' .. scriptLine() .. ' ' .. (isText(message) and oneLine(message) or 'ERR unknown error')
end

-- Replies

local function field(value, name, kind)
  local found = rawget(value, name)
  return found and type(found) == kind and found
end

local encode

-- This is a hot path, so a string needs no call of encode.
local function encodeArray(value, isPlain, depth)
  local parts, count = {}, 0
  while true do
    local item
    if isPlain then item = value[count + 1] else item = rawget(value, count + 1) end
    if item == nil then return '*' .. decimal(count) .. '\r\n' .. concat(parts) end
    count = count + 1
    local length = type(item) == 'string' and SMALL_DECIMALS[#item]
    parts[count] = length and '$' .. length .. '\r\n' .. item .. '\r\n' or encode(item, depth + 1)
  end
end

function encode(value, depth)
  local kind = type(value)
  if kind == 'string' then return '$' .. decimal(#value) .. '\r\n' .. value .. '\r\n' end
  if kind == 'number' then return ':' .. decimal(value) .. '\r\n' end
  if kind == 'boolean' then
    if resp == 3 then return value and '#t\r\n' or '#f\r\n' end
    return value and ':1\r\n' or '_\r\n'
  end
  if kind ~= 'table' then return '_\r\n' end
  if depth > MAX_DEPTH then return '-ERR reached lua stack limit\r\n' end
  -- Without a metatable, fields can be read without calls of rawget.
  local isPlain = getmetatable(value) == nil
  if isPlain and not (value.err or value.ok or value.double or value.big_number or value.verbatim_string or value.map or value.set) then
    return encodeArray(value, true, depth)
  end
  if field(value, 'err', 'string') then return '-' .. oneLine(match(value.err, '^[^%z]*[^%z\r\n]') or '') .. '\r\n' end
  if field(value, 'ok', 'string') then return '+' .. oneLine(value.ok) .. '\r\n' end
  if field(value, 'double', 'number') then return format(',%.17g\r\n', value.double) end
  if field(value, 'big_number', 'string') then return '(' .. gsub(value.big_number, '[\r\n]', ' ') .. '\r\n' end
  local verbatim = field(value, 'verbatim_string', 'table')
  if verbatim and field(verbatim, 'format', 'string') and field(verbatim, 'string', 'string') then
    local extension = sub(match(verbatim.format, '^[^%z]*') .. '   ', 1, 3)
    return format('=%d\r\n', #verbatim.string + 4) .. extension .. ':' .. verbatim.string .. '\r\n'
  end
  local map, set, parts, count = field(value, 'map', 'table'), field(value, 'set', 'table'), {}, 0
  if not (map or set) then return encodeArray(value, isPlain, depth) end
  for key, item in next, map or set do
    count = count + 1
    parts[count] = encode(key, depth + 1) .. (map and encode(item, depth + 1) or '')
  end
  return (map and '%' or '~') .. decimal(count) .. '\r\n' .. concat(parts)
end

-- Entry points

function __redis__compile(sha)
  if running then fail('This function is not allowed from script') end
  local script, problem = loadstring(ARGV[1], '@user_script')
  compiled[sha] = script
  return problem
end

function __redis__run(sha)
  if running then fail('This function is not allowed from script') end
  running, resp = true, 2
  local ok, result = xpcall(compiled[sha], describe)
  running = false
  if reconfigured then restoreSettings() end
  if ok then result = encode(result, 1) elseif sub(result, 1, 1) ~= 'E' then result = 'E0 ERR ' .. result end
  if gcinfo() > MAX_GARBAGE_KIB then collect() end
  return result
end
`;
