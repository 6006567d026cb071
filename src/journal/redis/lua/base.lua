#!lua name=syncline_v5
-- What one call of the journal does inside Redis: all of it or nothing, because every check comes before the first write.
-- The files of this folder form one library, in the order of `functions.rs`. A full server still runs what has the flag `allow-oom`:
-- it keeps leases, takes operators' overrides, and frees memory.
--
-- KEYS[1] is the lease of a shard, `{cluster.sN}:l`. All other keys of the shard have the same hash tag and are named from it:
--   :l            lease: e epoch, n node, b boot, u until (ms by this server's clock), s why it is suspect, i last part of an import
--                 v the last epoch granted by 0.5 or later, g by how much those releases have raised the epoch
--   :m :M :mi     the mark of a backup: see backup.lua
--   :e:<entity>   one hash an entity: h head, s snapshot, d<key> known messages, o<effect> effects, t<name> timers, w its rows in :w
--   :j:<entity>   its records, one frame an element; the last one is the head's
--   :k :T :q      entities, terms and exceptions in the order of their bytes (score 0); :Q the exceptions themselves
--                 An archived entity has no keys: its stub follows its name in :k
--   :s            likewise the stubs of resting entities, and of archived ones that were set aside
--   :N            kinds by the newest record of any of their stubs that was ever in :s (ms)
--   :r            resting entities by their earliest timer (ms)
--   :p:<period>   counters of resting entities, whose names are in archive/rest.rs; :p for each period, how often they have changed
--   :w            the search index: text, entity, field, in the order of their bytes
--   :o:<connector> :t   effects and timers by when they are due (ms); :c connectors that ever had one
--   :x :z         entities by when something of them may be forgotten: their first known message, their end
--   :n :R         how many entities stand in which status: those that do not rest, and those that do
--   :b            counters of the standing balance
--   :d:<month>    daily counters of processes, whose names begin with the month: 2026-12
-- Times within values are 8 bytes that sort as the times do, and are compared by `is_before`. Numbers of 64 bits stay bytes or text:
-- a number of Lua has 53 bits.

local HASH = '@HASH@'
local ZERO8 = '\0\0\0\0\0\0\0\0'
local ZERO32 = ZERO8 .. ZERO8 .. ZERO8 .. ZERO8
-- Older releases see no stubs. To one that still runs, this text makes a shard suspect, so that it begins no archived entity anew.
local HAS_STUBS = 'nothing is lost, but this release cannot read archived records: upgrade this node, and do not accept the loss'
-- Likewise for release 0.4, which does not see :s.
local HAS_RESTING = 'nothing is lost, but this release cannot read resting records: upgrade this node, and do not accept the loss'
-- These texts are no suspicion. While a real one takes their place, the lease keeps their number in `stubs`.
local MARKS = {[HAS_STUBS] = '1', [HAS_RESTING] = '2'}
-- How many members one part of a scan reads.
local SCANNED = 256
-- A read of many shards ends at this size, because the server does nothing else meanwhile. Each item counts some bytes more than it has.
local ANSWER_BYTES, ITEM_BYTES = 524288, 64

-- The libraries are there when a function runs, not when it is loaded.
local function sub(text, from, to) return string.sub(text, from, to or -1) end
local function byte(text, at) return string.byte(text, at or 1) end

local function number8(bytes, at)
  local high, low = struct.unpack('>I4I4', bytes, at or 1)
  return high * 4294967296 + low
end

-- Compares two numbers or times of 8 bytes. The operator `<` would compare them as texts, by the server's locale.
local function is_before(a, b)
  local high, low, other_high, other_low = struct.unpack('>I4I4I4I4', a .. b)
  return high < other_high or (high == other_high and low < other_low)
end

local function time_ms(bytes)
  local high, low = struct.unpack('>I4I4', bytes)
  return string.format('%.0f', (high - 2147483648) * 4294967296 + low)
end

local function tag(keys) return sub(keys[1], 1, -3) end

-- Any number of arguments: `unpack` ends at some thousands.
local function each(command, key, list)
  for first = 1, #list, 1000 do
    redis.call(command, key, unpack(list, first, math.min(first + 999, #list)))
  end
end

-- Nothing if `epoch` holds the shard, else the refusal.
local function fenced(key, epoch)
  local lease = redis.call('HMGET', key, 'e', 'n', 's')
  if lease[1] ~= epoch or not lease[2] then return {'FENCED', lease[1] or '0'} end
  if lease[3] and not MARKS[lease[3]] then return {'SUSPECT', lease[3]} end
  return nil
end

-- The stub of an entity and the list that has it, if it has one.
local function find_stub(t, entity)
  for _, list in ipairs({':s', ':k'}) do
    local member = redis.call('ZRANGEBYLEX', t .. list, '(' .. entity .. '\0', '(' .. entity .. '\1')[1]
    if member then return sub(member, #entity + 2), t .. list end
  end
  return nil
end

-- A member of :k or :s as its entity, and its stub if it has one.
local function split_member(member)
  local zero = string.find(member, '\0', 1, true)
  return sub(member, 1, zero - 1), zero < #member and sub(member, zero + 1)
end

local function now_ms()
  local time = redis.call('TIME')
  return tonumber(time[1]) * 1000 + math.floor(tonumber(time[2]) / 1000)
end

-- While a slot of a Redis Cluster moves, Redis ends a function at the first key that is not here, and keeps its earlier writes. A key that
-- is never there ends it before the first.
local function whole(callback)
  return function(keys, args)
    redis.call('EXISTS', keys[1] .. ':none')
    return callback(keys, args)
  end
end

local function register(name, callback, ...)
  redis.register_function{function_name = 'syncline_v5_' .. name, callback = callback, flags = {...}}
end

local function read_only(name, callback) register(name, callback, 'no-writes') end

read_only('hash', function() return HASH end)
