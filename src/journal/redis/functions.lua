#!lua name=syncline_v4
-- What one call of the journal does inside Redis: all of it or nothing, because every check comes before the first write.
--
-- KEYS[1] is the lease of a shard, `{cluster.sN}:l`. All other keys of the shard have the same hash tag and are named from it:
--   :l            lease: e epoch, n node, b boot, u until (ms by this server's clock), s why it is suspect, i last part of an import
--   :e:<entity>   one hash an entity: h head, s snapshot, d<key> known messages, o<effect> effects, t<name> timers, w its rows in :w
--   :j:<entity>   its records, one frame an element; the last one is the head's
--   :k :T :q      entities, terms and exceptions in the order of their bytes (score 0); :Q the exceptions themselves
--                 An archived entity has no keys: its stub follows its name in :k
--   :w            the search index: text, entity, field, in the order of their bytes
--   :o:<connector> :t   effects and timers by when they are due (ms); :c connectors that ever had one
--   :x :z         entities by when something of them may be forgotten: their first known message, their end
--   :n            how many entities stand in which status
--   :b            counters of the standing balance
--   :d:<month>    daily counters of processes, whose names begin with the month: 2026-12
-- Times within values are 8 bytes that sort as the times do, and are compared as they are. Numbers of 64 bits stay bytes or text:
-- a number of Lua has 53 bits.

local HASH = '@HASH@'
local ZERO8 = '\0\0\0\0\0\0\0\0'
local ZERO32 = ZERO8 .. ZERO8 .. ZERO8 .. ZERO8
-- Older releases see no stubs. To one that still runs, this text makes a shard suspect, so that it begins no archived entity anew.
local HAS_STUBS = 'nothing is lost, but this release cannot read archived records: upgrade this node, and do not accept the loss'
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
  if lease[3] and lease[3] ~= HAS_STUBS then return {'SUSPECT', lease[3]} end
  return nil
end

local function find_stub(t, entity)
  local member = redis.call('ZRANGEBYLEX', t .. ':k', '(' .. entity .. '\0', '(' .. entity .. '\1')[1]
  return member and sub(member, #entity + 2)
end

-- A member of :k as its entity, and its stub if it has one.
local function split_member(member)
  local zero = string.find(member, '\0', 1, true)
  return sub(member, 1, zero - 1), zero < #member and sub(member, zero + 1)
end

local function now_ms()
  local time = redis.call('TIME')
  return tonumber(time[1]) * 1000 + math.floor(tonumber(time[2]) / 1000)
end

-- The rules of acquire, renew and release stand in actors/lease.rs.
-- ARGV: node, boot, lease in ms, an epoch to be above of: one that somebody has had. A shard that knows of none was wiped.
local function acquire(keys, args)
  local lease = redis.call('HMGET', keys[1], 'e', 'n', 'b', 'u')
  local now = now_ms()
  local ours = lease[2] == args[1] and tonumber(args[2]) >= tonumber(lease[3] or '0')
  if lease[2] and tonumber(lease[4]) > now and not ours then
    return {'HELD', lease[1], lease[2], string.format('%.0f', tonumber(lease[4]) - now)}
  end
  local epoch = string.format('%.0f', math.max(tonumber(lease[1] or '0'), tonumber(args[4])) + 1)
  redis.call('HSET', keys[1], 'e', epoch, 'n', args[1], 'b', args[2],
    'u', string.format('%.0f', now + tonumber(args[3])))
  if not lease[1] and tonumber(args[4]) > 0 then
    redis.call('HSETNX', keys[1], 's', 'nothing of the shard is left, though it was held under epoch ' .. args[4])
  end
  return {'OK', epoch}
end

-- ARGV: epoch, lease in ms.
local function renew(keys, args, now)
  local refusal = fenced(keys[1], args[1])
  if refusal and refusal[1] == 'FENCED' then return refusal end
  redis.call('HSET', keys[1], 'u', string.format('%.0f', (now or now_ms()) + tonumber(args[2])))
  return {'OK'}
end

-- KEYS: leases. ARGV: lease in ms, then the epoch of each. Returns the answer of `renew` for each.
local function renew_across(keys, args)
  local answers, now = {}, now_ms()
  for k, key in ipairs(keys) do answers[k] = renew({key}, {args[k + 1], args[1]}, now) end
  return answers
end

-- ARGV: epoch.
local function release(keys, args)
  local refusal = fenced(keys[1], args[1])
  if refusal and refusal[1] == 'FENCED' then return {'OK'} end
  redis.call('HSET', keys[1], 'e', string.format('%.0f', tonumber(args[1]) + 1))
  redis.call('HDEL', keys[1], 'n', 'b', 'u')
  return {'OK'}
end

-- KEYS[1]: all definitions. ARGV: name, text. What is kept under the name, now or since earlier.
local function keep_definition(keys, args)
  redis.call('HSETNX', keys[1], args[1], args[2])
  return redis.call('HGET', keys[1], args[1])
end

-- KEYS[1]: all orders. ARGV: name, how many there may be, the order; without it, it is taken back.
local function order(keys, args)
  if not args[3] then
    redis.call('HDEL', keys[1], args[1])
    return 1
  end
  if redis.call('HLEN', keys[1]) >= tonumber(args[2]) and redis.call('HEXISTS', keys[1], args[1]) == 0 then return 0 end
  redis.call('HSET', keys[1], args[1], args[3])
  return 1
end

-- The part of `most` slots that `node` may have. `wants`: {node, want}, those that want any. See journal/share.rs.
local function part_of(wants, node, most, now)
  table.sort(wants, function(a, b) return a[2] < b[2] or (a[2] == b[2] and a[1] < b[1]) end)
  local left, count, short, own, level = most, #wants, {}, 0, nil
  for _, one in ipairs(wants) do
    local fair = level or math.floor(left / count)
    if one[2] > fair then
      level = fair
      short[#short + 1] = one[1]
    end
    local given = math.min(one[2], fair)
    if one[1] == node then own = given end
    left, count = left - given, count - 1
  end
  for at, name in ipairs(short) do
    if name == node and (at - 1 + #short - math.floor(now / 1000) % #short) % #short < left then return own + 1 end
  end
  return own
end

-- KEYS[1]: what is kept of one connector: l level, a when it was so, t throttled until, b breaker open until, n who tries, u until;
-- h<node> what it holds: held:want:until.
-- ARGV: node, calls, per ms, burst, most slots, tokens, back, using, want, throttled ms, open ms, closed, tries, lease ms, has rate,
--   and the time, where a test compares this with the rules.
-- The rules stand in journal/share.rs.
local function share(keys, args)
  local key, node, now = keys[1], args[1], tonumber(args[16] or now_ms())
  local a = {}
  for i = 2, 15 do a[i] = tonumber(args[i]) end
  local calls, per, burst, most, tokens, back, using, want = a[2], a[3], a[4], a[5], a[6], a[7], a[8], a[9]
  local throttled, open, closes, tries, lease, rated = a[10], a[11], a[12] == 1, a[13] == 1, a[14], a[15] == 1
  local kept, holders = {}, {}
  local all = redis.call('HGETALL', key)
  for i = 1, #all, 2 do
    if byte(all[i]) == 104 then holders[sub(all[i], 2)] = all[i + 1] else kept[all[i]] = all[i + 1] end
  end

  local throttled_until, open_until = tonumber(kept.t or '0'), tonumber(kept.b or '0')
  local trier, trial_until = kept.n or '', tonumber(kept.u or '0')
  if throttled > 0 then throttled_until = math.max(throttled_until, now + throttled) end
  if closes then open_until, trier, trial_until = 0, '', 0 end
  if open > 0 then
    open_until = math.max(open_until, now + open)
    if trier == node then trier, trial_until = '', 0 end
  end
  local closed_ms, broken, trial = math.max(throttled_until - now, 0), 0, 0
  if open_until > 0 then
    if now < open_until then
      closed_ms, broken = math.max(closed_ms, open_until - now), 1
    elseif trier ~= '' and trier ~= node and trial_until > now then
      closed_ms, broken = math.max(closed_ms, trial_until - now), 1
    elseif tries and closed_ms == 0 then
      trier, trial_until, trial = node, now + lease, 1
    else
      closed_ms, broken = math.max(closed_ms, 1), 1
    end
  end

  local others, wants, before = 0, {}, 0
  for name, text in pairs(holders) do
    local held, wanted, till = string.match(text, '^(%d+):(%d+):(%d+)$')
    if tonumber(till) <= now then
      redis.call('HDEL', key, 'h' .. name)
    elseif name == node then
      before = tonumber(held)
    else
      others = others + tonumber(held)
      if tonumber(wanted) > 0 then wants[#wants + 1] = {name, tonumber(wanted)} end
    end
  end
  if want > 0 then wants[#wants + 1] = {node, want} end
  local part = part_of(wants, node, most, now)
  local held = math.max(math.min(using, math.max(before, part)), math.min(part, math.max(most - others, 0)))
  if held > 0 or want > 0 then
    redis.call('HSET', key, 'h' .. node, string.format('%.0f:%.0f:%.0f', held, want, now + lease))
  else
    redis.call('HDEL', key, 'h' .. node)
  end

  local given, token_in = tokens, 0
  if closed_ms > 0 then given = 0 end
  if rated then
    local token = math.max(per, 1)
    local full = token * math.max(burst, 1)
    local level, at = tonumber(kept.l or full), tonumber(kept.a or now)
    local wanted = given
    level = level + math.max(now - at, 0) * calls + token * back
    level = math.min(level, full + math.min(math.max(calls - 1, 0), token - 1))
    given = math.min(math.floor(level / token), wanted)
    level = level - token * given
    if given < wanted then token_in = math.max(math.ceil(math.max(token - level, 0) / math.max(calls, 1)), 1) end
    redis.call('HSET', key, 'l', string.format('%.0f', level), 'a', string.format('%.0f', math.max(at, now)))
  end
  redis.call('HSET', key, 't', string.format('%.0f', throttled_until), 'b', string.format('%.0f', open_until),
    'n', trier, 'u', string.format('%.0f', trial_until))
  return {given, held, closed_ms, broken, trial, token_in}
end

local function holder(keys, args, now)
  local lease = redis.call('HMGET', keys[1], 'e', 'n', 'b', 'u', 's')
  if lease[5] == HAS_STUBS then lease[5] = false end
  if not lease[1] then return {'0', '', '0', '0', lease[5] or ''} end
  local left = tonumber(lease[4] or '0') - (now or now_ms())
  return {lease[1], lease[2] or '', lease[3] or '0', string.format('%.0f', math.max(left, 0)), lease[5] or ''}
end

-- Nothing is taken in from now on. ARGV: why; empty: from now on it is again.
local function suspect(keys, args)
  local why = redis.call('HGET', keys[1], 's')
  if args[1] == '' then
    if why == HAS_STUBS or redis.call('HDEL', keys[1], 'stubs') == 1 then
      redis.call('HSET', keys[1], 's', HAS_STUBS)
    else
      redis.call('HDEL', keys[1], 's')
    end
  elseif not why or why == HAS_STUBS then
    if why then redis.call('HSET', keys[1], 'stubs', '1') end
    redis.call('HSET', keys[1], 's', args[1])
  end
  return {'OK'}
end

-- Connector of an effect that waits: <uncertain><called off><due 8><length 4><connector>...
local function connector_of(row)
  local length = struct.unpack('>I4', row, 11)
  return sub(row, 15, 14 + length), 15 + length
end

local function call_off(t, hash, entity, effect, at, at_ms)
  local row = redis.call('HGET', hash, 'o' .. effect)
  if not row then return end
  local due = sub(row, 3, 10)
  if byte(row, 1) == 0 and at < due then
    due = at
    redis.call('ZADD', t .. ':o:' .. connector_of(row), at_ms, entity .. '\0' .. effect)
  end
  redis.call('HSET', hash, 'o' .. effect, sub(row, 1, 1) .. '\1' .. due .. sub(row, 11))
end

-- The rows in a list of the search index, each with its length of 4 bytes before it.
local function rows_of(list)
  local rows, at = {}, 1
  while at <= #list do
    local length = struct.unpack('>I4', list, at)
    rows[sub(list, at + 4, at + 3 + length)] = true
    at = at + 4 + length
  end
  return rows
end

-- Replaces the rows of an entity in the search index by those in `list`.
local function replace_index(t, hash, list)
  local former, rows = rows_of(redis.call('HGET', hash, 'w') or ''), rows_of(list)
  for row in pairs(former) do
    if not rows[row] then redis.call('ZREM', t .. ':w', row) end
  end
  for row in pairs(rows) do
    if not former[row] then redis.call('ZADD', t .. ':w', 0, row) end
  end
  if list == '' then
    redis.call('HDEL', hash, 'w')
  else
    redis.call('HSET', hash, 'w', list)
  end
end

-- ARGV: entity, number of its last record (8 bytes), the list of its rows in the search index.
local function index(keys, args)
  local t = tag(keys)
  local hash = t .. ':e:' .. args[1]
  local head = redis.call('HGET', hash, 'h')
  local stub = not head and find_stub(t, args[1])
  if stub then return {'ARCHIVED', stub} end
  if not head or sub(head, 1, 8) ~= args[2] then return {'GONE'} end
  replace_index(t, hash, args[3])
  return {'OK'}
end

-- ARGV: epoch, whether it is sent again, then
--   seq - 1 and seq (8 bytes each), prev, hash, frame, head, entity, kind, at (8 bytes, ms), ended
-- and lists, each with its length before it:
--   known messages (field, value, ms or ''), settled effects, emitted effects (id, connector, ms, value), called off effects,
--   cleared timers, set timers (name, ms, value), closed exceptions, opened exceptions (id, value), terms, counters,
--   the list of the rows in the search index, if it changes, daily counters
local function append(keys, args, is_epoch_checked)
  local refusal = not is_epoch_checked and fenced(keys[1], args[1])
  if refusal then return refusal end
  local t, entity, at, at_ms, ended = tag(keys), args[9], args[11], args[12], args[13] == '1'
  local hash = t .. ':e:' .. entity
  local i = 14
  local function list(width)
    local first, count = i + 1, tonumber(args[i])
    i = first + count * width
    return first, i - 1
  end

  local known, known_last = list(3)
  local settled, settled_last = list(1)
  local emitted, emitted_last = list(4)
  local called, called_last = list(1)
  local cleared, cleared_last = list(1)
  local set, set_last = list(3)
  local closed, closed_last = list(1)
  local opened, opened_last = list(2)
  local terms, terms_last = list(1)
  local tallies, tallies_last = list(1)
  local rows, rows_last = list(1)
  local counts, counts_last = list(1)

  -- Everything that decides, read at once: the head, known messages, effects that end or are issued again.
  local fields = {'h'}
  for k = known, known_last, 3 do fields[#fields + 1] = args[k] end
  local keys_last = #fields
  for k = settled, settled_last do fields[#fields + 1] = 'o' .. args[k] end
  for k = emitted, emitted_last, 4 do fields[#fields + 1] = 'o' .. args[k] end
  local stored = redis.call('HMGET', hash, unpack(fields))
  local head = stored[1]
  local stub = not head and find_stub(t, entity)
  if stub then return {'ARCHIVED', stub} end
  local waiting = {}
  for k = keys_last + 1, #fields do waiting[fields[k]] = stored[k] or nil end

  -- Seen before?
  if args[2] == '1' and head and sub(head, 1, 8) == args[4] and sub(head, 9, 40) == args[6] then
    return {'OK', 'before'}
  end
  for k = 2, keys_last do
    local value = stored[k]
    if value and (byte(value, 1) == 0 or sub(value, 2, 9) >= at) then
      local answer = sub(value, 10)
      if k > 2 then
        redis.call('HSET', hash, args[known], sub(args[known + 1], 1, 9) .. answer)
        if args[known + 2] ~= '' then redis.call('ZADD', t .. ':x', 'LT', args[known + 2], entity) end
      end
      return {'DUP', answer}
    end
  end

  -- In place?
  local seq, chain = ZERO8, ZERO32
  if head then seq, chain = sub(head, 1, 8), sub(head, 9, 40) end
  if seq ~= args[3] or chain ~= args[5] then return {'CONFLICT', seq} end

  -- From here on nothing is refused.
  redis.call('RPUSH', t .. ':j:' .. entity, args[7])
  local put, gone, earliest = {'h', args[8]}, {}, nil
  for k = known, known_last, 3 do
    put[#put + 1], put[#put + 2] = args[k], args[k + 1]
    if args[k + 2] ~= '' then
      local ms = tonumber(args[k + 2])
      if not earliest or ms < earliest then earliest = ms end
    end
  end
  if earliest then redis.call('ZADD', t .. ':x', 'LT', string.format('%.0f', earliest), entity) end

  -- What ends goes first: an effect that ends and is issued again in one record waits.
  local function leave(effect)
    local row = waiting['o' .. effect]
    if not row then return end
    redis.call('ZREM', t .. ':o:' .. connector_of(row), entity .. '\0' .. effect)
    waiting['o' .. effect] = nil
    return true
  end
  for k = settled, settled_last do
    if leave(args[k]) then gone[#gone + 1] = 'o' .. args[k] end
  end
  for k = cleared, cleared_last do
    gone[#gone + 1] = 't' .. args[k]
    redis.call('ZREM', t .. ':t', entity .. '\0' .. args[k])
  end
  each('HDEL', hash, gone)
  for k = emitted, emitted_last, 4 do
    local effect, connector, row = args[k], args[k + 1], args[k + 3]
    leave(effect)
    redis.call('SADD', t .. ':c', connector)
    redis.call('ZADD', t .. ':o:' .. connector, args[k + 2], entity .. '\0' .. effect)
    put[#put + 1], put[#put + 2] = 'o' .. effect, row
    waiting['o' .. effect] = row
  end
  for k = set, set_last, 3 do
    redis.call('ZADD', t .. ':t', args[k + 1], entity .. '\0' .. args[k])
    put[#put + 1], put[#put + 2] = 't' .. args[k], args[k + 2]
  end
  each('HSET', hash, put)
  for k = called, called_last do call_off(t, hash, entity, args[k], at, at_ms) end

  for k = closed, closed_last do
    redis.call('ZREM', t .. ':q', args[k])
    redis.call('HDEL', t .. ':Q', args[k])
  end
  for k = opened, opened_last, 2 do
    redis.call('ZADD', t .. ':q', 0, args[k])
    redis.call('HSET', t .. ':Q', args[k], args[k + 1])
  end
  for k = terms, terms_last do redis.call('ZADD', t .. ':T', 0, args[k]) end
  for k = tallies, tallies_last do redis.call('HINCRBY', t .. ':b', args[k], 1) end
  for k = rows, rows_last do replace_index(t, hash, args[k]) end
  for k = counts, counts_last do redis.call('HINCRBY', t .. ':d:' .. sub(args[k], 1, 7), args[k], 1) end

  local kind, status, before = args[10], sub(args[8], 50), head and sub(head, 50)
  if status ~= before then
    redis.call('HINCRBY', t .. ':n', kind .. '\0' .. status, 1)
    if before and redis.call('HINCRBY', t .. ':n', kind .. '\0' .. before, -1) == 0 then
      redis.call('HDEL', t .. ':n', kind .. '\0' .. before)
    end
  end
  if not head then redis.call('ZADD', t .. ':k', 0, entity .. '\0') end
  if ended then
    redis.call('ZADD', t .. ':z', at_ms, entity)
  elseif head and byte(head, 49) == 1 then
    redis.call('ZREM', t .. ':z', entity)
  end
  return {'OK'}
end

-- ARGV: epoch, whether it is sent again, then for each record the number of its further arguments for `append`, and those.
-- Returns the answers of `append`: up to the first duplicate, and without the refusal of any record but the first.
local function append_run(keys, args)
  local refusal = fenced(keys[1], args[1])
  if refusal then return {refusal} end
  local run, i = {}, 3
  while args[i] do
    local one, count = {args[1], '0'}, tonumber(args[i])
    for k = 1, count do one[k + 2] = args[i + k] end
    run[#run + 1], i = one, i + count + 1
  end

  -- If the head is a record of this run, the first attempt has written all up to it. They must not count as duplicates.
  local head = args[2] == '1' and redis.call('HGET', tag(keys) .. ':e:' .. run[1][9], 'h')
  local answers, written = {}, 0
  for k, one in ipairs(run) do
    if head and sub(head, 1, 40) == one[4] .. one[6] then written = k end
  end
  for k, one in ipairs(run) do
    local answer = k <= written and {'OK', 'before'} or append(keys, one, true)
    if k == 1 or answer[1] == 'OK' or answer[1] == 'DUP' then answers[k] = answer end
    if answer[1] ~= 'OK' then break end
  end
  return answers
end

-- ARGV: epoch, entity, effect, due (8 bytes, ms), uncertain, called off, frame of the progress.
local function progress(keys, args)
  local refusal = fenced(keys[1], args[1])
  if refusal then return refusal end
  local t, entity, effect, due, due_ms = tag(keys), args[2], args[3], args[4], args[5]
  local hash, field = t .. ':e:' .. entity, 'o' .. effect
  local row = redis.call('HGET', hash, field)
  if not row then return {'GONE'} end
  local uncertain, called_off, stored = args[6], args[7], sub(row, 3, 10)
  local connector, rest = connector_of(row)
  local index, member = t .. ':o:' .. connector, entity .. '\0' .. effect
  if byte(row, 2) == 1 and called_off == '\0' then
    called_off = '\1'
    if uncertain == '\0' and stored < due then
      due, due_ms = stored, redis.call('ZSCORE', index, member)
    end
  end
  local fixed = number8(row, rest)
  redis.call('ZADD', index, due_ms, member)
  redis.call('HSET', hash, field,
    uncertain .. called_off .. due .. sub(row, 11, rest + 7 + fixed) .. args[8])
  return {'OK'}
end

-- ARGV: epoch, entity, an event of a stream.
local function remove_event(keys, args)
  local refusal = fenced(keys[1], args[1])
  if refusal then return refusal end
  local t, entity, event = tag(keys), args[2], args[3]
  local hash = t .. ':e:' .. entity
  local row = redis.call('HGET', hash, 'o' .. event)
  if not row then return {'OK'} end
  redis.call('ZREM', t .. ':o:' .. connector_of(row), entity .. '\0' .. event)
  redis.call('HDEL', hash, 'o' .. event)
  return {'OK'}
end

-- ARGV: epoch, entity, seq (8 bytes), hash, value.
local function save_snapshot(keys, args)
  local refusal = fenced(keys[1], args[1])
  if refusal then return refusal end
  local hash = tag(keys) .. ':e:' .. args[2]
  local stored = redis.call('HMGET', hash, 'h', 's')
  if not stored[1] and find_stub(tag(keys), args[2]) then return {'OK'} end
  local seq, chain = ZERO8, ZERO32
  if stored[1] then seq, chain = sub(stored[1], 1, 8), sub(stored[1], 9, 40) end
  if args[3] == ZERO8 or args[3] > seq or (args[3] == seq and args[4] ~= chain) then
    return {'CONFLICT', seq}
  end
  if not stored[2] or sub(stored[2], 1, 8) <= args[3] then redis.call('HSET', hash, 's', args[5]) end
  return {'OK'}
end

-- ARGV: epoch, entity, how many records are kept. None goes that the snapshot does not hold. How many went.
local function trim(keys, args)
  local refusal = fenced(keys[1], args[1])
  if refusal then return refusal end
  local t = tag(keys)
  local stored = redis.call('HMGET', t .. ':e:' .. args[2], 'h', 's')
  if not stored[1] or not stored[2] then return {'OK', '0'} end
  local records, seq = t .. ':j:' .. args[2], number8(stored[1])
  local gone = seq - redis.call('LLEN', records)
  local going = math.min(seq - tonumber(args[3]), number8(stored[2])) - gone
  if going <= 0 then return {'OK', '0'} end
  redis.call('LTRIM', records, going, -1)
  return {'OK', string.format('%.0f', going)}
end

-- ARGV: entity. Snapshot, head, records after the snapshot.
local function load(keys, args)
  local t = tag(keys)
  local stored = redis.call('HMGET', t .. ':e:' .. args[1], 's', 'h')
  if not stored[2] then return {'', find_stub(t, args[1]) or '', {}} end
  local records = t .. ':j:' .. args[1]
  local kept = redis.call('LLEN', records)
  local trimmed = number8(stored[2]) - kept
  local folded = stored[1] and number8(stored[1]) or 0
  if folded < trimmed then return {stored[1] or '', stored[2], {}} end
  return {stored[1] or '', stored[2], redis.call('LRANGE', records, folded - trimmed, -1)}
end

-- ARGV: entity, from, limit. Of an archived entity, its stub.
local function records(keys, args)
  local t = tag(keys)
  local head = redis.call('HGET', t .. ':e:' .. args[1], 'h')
  if not head then return find_stub(t, args[1]) or {} end
  local list = t .. ':j:' .. args[1]
  local trimmed = number8(head) - redis.call('LLEN', list)
  local first = math.max(tonumber(args[2]) - 1, trimmed) - trimmed
  return redis.call('LRANGE', list, first, first + tonumber(args[3]) - 1)
end

-- ARGV: entity. Fields and rows.
local function outbox(keys, args)
  local all, found = redis.call('HGETALL', tag(keys) .. ':e:' .. args[1]), {}
  for k = 1, #all, 2 do
    if byte(all[k]) == 111 then
      found[#found + 1], found[#found + 2] = sub(all[k], 2), all[k + 1]
    end
  end
  return found
end

-- ARGV: from and to by bytes, limit. Entities and heads.
local function heads(keys, args)
  local t, found = tag(keys), {}
  for _, member in ipairs(redis.call('ZRANGEBYLEX', t .. ':k', args[1], args[2], 'LIMIT', 0, args[3])) do
    local entity, stub = split_member(member)
    found[#found + 1], found[#found + 2] = entity, stub or redis.call('HGET', t .. ':e:' .. entity, 'h')
  end
  return found
end

-- Connectors, each with how many effects wait and when the first of them is due.
local function depths(keys, args)
  local t, found = tag(keys), {}
  for _, connector in ipairs(redis.call('SMEMBERS', t .. ':c')) do
    local index = t .. ':o:' .. connector
    local oldest = redis.call('ZRANGE', index, 0, 0, 'WITHSCORES')
    if oldest[2] then
      found[#found + 1] = {connector, redis.call('ZCARD', index), oldest[2]}
    end
  end
  return found
end

-- The functions that `read_across` calls for each shard. Each returns a list.
local READERS = {holder = holder, heads = heads, depths = depths}

-- ARGV: the end of a key, from and to by bytes, limit.
function READERS.members(keys, args)
  return redis.call('ZRANGEBYLEX', tag(keys) .. ':' .. args[1], args[2], args[3], 'LIMIT', '0', args[4])
end

-- ARGV: the end of a key, from and to in ms, limit. Returns members and their times.
function READERS.due(keys, args)
  return redis.call('ZRANGE', tag(keys) .. ':' .. args[1], args[2], args[3], 'BYSCORE', 'LIMIT', '0', args[4], 'WITHSCORES')
end

-- ARGV: the end of a key. Returns names and counts.
function READERS.counters(keys, args)
  return redis.call('HGETALL', tag(keys) .. ':' .. args[1])
end

-- ARGV: from and to by bytes, limit. Returns ids and exceptions.
function READERS.exceptions(keys, args)
  local ids, found = READERS.members(keys, {'q', unpack(args)}), {}
  if #ids == 0 then return found end
  for k, row in ipairs(redis.call('HMGET', tag(keys) .. ':Q', unpack(ids))) do
    found[2 * k - 1], found[2 * k] = ids[k], row
  end
  return found
end

-- KEYS: leases. ARGV: further leases, the arguments of a reader, its name, the number of further leases.
-- Returns the reader's answer for each lease, or only for the first ones if the answers are long.
local function read_across(keys, args)
  local read, further = READERS[args[#args - 1]], tonumber(args[#args])
  local own, now = {unpack(args, further + 1, #args - 2)}, read == holder and now_ms()
  local answers, bytes = {}, 0
  for k = 1, #keys + further do
    answers[k] = read({keys[k] or args[k - #keys]}, own, now)
    for _, item in ipairs(answers[k]) do bytes = bytes + ITEM_BYTES + (item and #item or 0) end
    if bytes >= ANSWER_BYTES then break end
  end
  return answers
end

-- ARGV: now (8 bytes, ms), ended before (ms), limit, ended ones to pass over, perhaps the only kinds that lose records (/a/b/). A part of a compaction.
local function compact(keys, args)
  local t, now, limit, passed = tag(keys), args[1], tonumber(args[4]), tonumber(args[5])
  local forgotten, trimmed = 0, 0
  local due = redis.call('ZRANGE', t .. ':x', '-inf', '(' .. args[2], 'BYSCORE', 'LIMIT', 0, limit)
  for _, entity in ipairs(due) do
    local hash = t .. ':e:' .. entity
    local all, gone, earliest = redis.call('HGETALL', hash), {}, nil
    for k = 1, #all, 2 do
      if byte(all[k]) == 100 and byte(all[k + 1]) == 1 then
        local expires = sub(all[k + 1], 2, 9)
        if expires < now then
          gone[#gone + 1] = all[k]
        elseif not earliest or expires < earliest then
          earliest = expires
        end
      end
    end
    each('HDEL', hash, gone)
    forgotten = forgotten + #gone
    if earliest then
      redis.call('ZADD', t .. ':x', time_ms(earliest), entity)
    else
      redis.call('ZREM', t .. ':x', entity)
    end
  end
  if #due == limit then return {forgotten, 0, 1, passed} end
  local ended = redis.call('ZRANGE', t .. ':z', '-inf', '(' .. args[3], 'BYSCORE', 'LIMIT', passed, limit)
  for _, entity in ipairs(ended) do
    local stored = redis.call('HMGET', t .. ':e:' .. entity, 'h', 's')
    local is_meant = not args[6] or string.find(args[6], '/' .. string.match(entity, '^[^/]*/'), 1, true)
    if is_meant and stored[2] and sub(stored[2], 1, 8) == sub(stored[1], 1, 8) then
      trimmed = trimmed + redis.call('LLEN', t .. ':j:' .. entity)
      redis.call('DEL', t .. ':j:' .. entity)
      redis.call('ZREM', t .. ':z', entity)
    else
      passed = passed + 1
    end
  end
  return {forgotten, trimmed, #ended == limit and 1 or 0, passed}
end

-- ARGV: entity. Its hash, its exceptions and how many records it has, as of one moment.
local function entity_rows(keys, args)
  local t, exceptions = tag(keys), {}
  local stub = find_stub(t, args[1])
  if stub then return {{'h', stub}, {}, 0} end
  for _, id in ipairs(redis.call('ZRANGEBYLEX', t .. ':q', '[' .. args[1] .. '#', '(' .. args[1] .. '$')) do
    -- The name of another entity may begin with this one's and `#`.
    if string.match(sub(id, #args[1] + 2), '^%d+$') then
      exceptions[#exceptions + 1], exceptions[#exceptions + 2] = id, redis.call('HGET', t .. ':Q', id)
    end
  end
  return {redis.call('HGETALL', t .. ':e:' .. args[1]), exceptions, redis.call('LLEN', t .. ':j:' .. args[1])}
end

-- ARGV: entity. A list with its head or its stub, if it exists.
local function read_head(keys, args)
  return {redis.call('HGET', tag(keys) .. ':e:' .. args[1], 'h') or find_stub(tag(keys), args[1])}
end

-- ARGV: from, by bytes. Ended entities with their heads, and the last member if more may follow.
local function scan_ended(keys, args)
  local t, found = tag(keys), {}
  local members = redis.call('ZRANGEBYLEX', t .. ':k', args[1], '+', 'LIMIT', 0, SCANNED)
  for _, member in ipairs(members) do
    local entity, stub = split_member(member)
    local head = not stub and redis.call('HGET', t .. ':e:' .. entity, 'h')
    if head and byte(head, 49) == 1 then found[#found + 1], found[#found + 2] = entity, head end
  end
  return {found, members[SCANNED]}
end

-- ARGV: from, by bytes. Terms of archived entities, and the last member if more may follow.
local function scan_terms(keys, args)
  local t, found = tag(keys), {}
  local members = redis.call('ZRANGEBYLEX', t .. ':T', args[1], '+', 'LIMIT', 0, SCANNED)
  for _, term in ipairs(members) do
    if find_stub(t, sub(term, 5 + struct.unpack('>I4', term), -2)) then found[#found + 1] = term end
  end
  return {found, members[SCANNED]}
end

-- ARGV: terms.
local function remove_terms(keys, args)
  each('ZREM', tag(keys) .. ':T', args)
  return {'OK'}
end

-- ARGV: epoch, entity, head, stub, the list of its rows in the search index, number of known messages, each with field and value.
local function evict(keys, args)
  local refusal = fenced(keys[1], args[1])
  if refusal then return refusal end
  local t, entity = tag(keys), args[2]
  local hash, archived = t .. ':e:' .. entity, {h = args[3], w = args[5]}
  for k = 7, #args, 2 do archived[args[k]] = args[k + 1] end
  local stored = redis.call('HGETALL', hash)
  if #stored == 0 or (redis.call('HGET', hash, 'w') or '') ~= args[5] then return {'GONE'} end
  for k = 1, #stored, 2 do
    if stored[k] ~= 's' and archived[stored[k]] ~= stored[k + 1] then return {'GONE'} end
  end

  redis.call('HSETNX', keys[1], 's', HAS_STUBS)
  replace_index(t, hash, '')
  redis.call('UNLINK', hash, t .. ':j:' .. entity)
  redis.call('ZREM', t .. ':x', entity)
  redis.call('ZREM', t .. ':z', entity)
  redis.call('ZADD', t .. ':k', 0, entity .. '\0' .. args[4])
  redis.call('ZREM', t .. ':k', entity .. '\0')
  return {'OK'}
end

-- ARGV: as for evict, with any epoch; then when the first known message expires (ms or ''), the snapshot or '', and the records.
local function reinstate(keys, args)
  local t, entity = tag(keys), args[2]
  if redis.call('ZREM', t .. ':k', entity .. '\0' .. args[4]) == 0 then return {'OK', 'before'} end
  local hash, put, frames, last = t .. ':e:' .. entity, {'h', args[3]}, {}, 6 + 2 * tonumber(args[6])
  for k = 7, last do put[#put + 1] = args[k] end
  if args[last + 2] ~= '' then put[#put + 1], put[#put + 2] = 's', args[last + 2] end
  for k = last + 3, #args do frames[#frames + 1] = args[k] end
  redis.call('ZADD', t .. ':k', 0, entity .. '\0')
  each('HSET', hash, put)
  each('RPUSH', t .. ':j:' .. entity, frames)
  replace_index(t, hash, args[5])
  if args[last + 1] ~= '' then redis.call('ZADD', t .. ':x', args[last + 1], entity) end
  if #frames > 0 then redis.call('ZADD', t .. ':z', time_ms(sub(args[3], 41, 48)), entity) end
  return {'OK'}
end

-- ARGV: entity, its stub and field in :n so far or '' for both, the new stub and field, daily counters.
local function relink(keys, args)
  local t, entity = tag(keys), args[1]
  if (read_head(keys, args)[1] or '') ~= args[2] then return {'GONE'} end
  redis.call('ZADD', t .. ':k', 0, entity .. '\0' .. args[4])
  redis.call('HINCRBY', t .. ':n', args[5], 1)
  if args[2] ~= '' then
    redis.call('ZREM', t .. ':k', entity .. '\0' .. args[2])
    if redis.call('HINCRBY', t .. ':n', args[3], -1) == 0 then redis.call('HDEL', t .. ':n', args[3]) end
  end
  for k = 6, #args do redis.call('HINCRBY', t .. ':d:' .. sub(args[k], 1, 7), args[k], 1) end
  return {'OK'}
end

-- The keys of the daily counters that a shard may have. A function cannot search for keys.
local function month_keys(t)
  local found = {}
  for year = 1970, 2099 do
    for month = 1, 12 do found[#found + 1] = string.format('%s:d:%d-%02d', t, year, month) end
  end
  return found
end

-- All daily counters of a shard: a list of names and counts for each month.
local function daily_counters(keys, args)
  local found, months = {}, month_keys(tag(keys))
  for first = 1, #months, 12 do
    if redis.call('EXISTS', unpack(months, first, first + 11)) > 0 then
      for k = first, first + 11 do found[#found + 1] = redis.call('HGETALL', months[k]) end
    end
  end
  return found
end

-- ARGV: number of the part, from 1; then commands, each with the end of its key and the number of its arguments before them.
-- A part that is sent again is not carried out again.
local function import(keys, args)
  if tonumber(redis.call('HGET', keys[1], 'i') or '0') >= tonumber(args[1]) then return {'OK'} end
  local t, i = tag(keys), 2
  while args[i] do
    local last = i + 2 + tonumber(args[i + 2])
    redis.call(args[i], t .. ':' .. args[i + 1], unpack(args, i + 3, last))
    i = last + 1
  end
  redis.call('HSET', keys[1], 'i', args[1])
  return {'OK'}
end

-- Deletes a part of a shard; all but its epoch in the end. 1 if more is left.
local function wipe(keys, args)
  local t = tag(keys)
  local members = redis.call('ZRANGE', t .. ':k', 0, 255)
  for _, member in ipairs(members) do
    local entity = split_member(member)
    redis.call('UNLINK', t .. ':e:' .. entity, t .. ':j:' .. entity)
    redis.call('ZREM', t .. ':k', member)
  end
  if #members > 0 then return 1 end
  local gone = month_keys(t)
  for _, connector in ipairs(redis.call('SMEMBERS', t .. ':c')) do gone[#gone + 1] = t .. ':o:' .. connector end
  for name in string.gmatch('T q Q w t c x z n b', '%S') do gone[#gone + 1] = t .. ':' .. name end
  redis.call('UNLINK', unpack(gone))
  redis.call('HDEL', keys[1], 'n', 'b', 'u', 's', 'i')
  return 0
end

-- KEYS[1]: all definitions or all orders. Deletes them, except the one that ARGV names.
local function clear(keys, args)
  for _, name in ipairs(redis.call('HKEYS', keys[1])) do
    if name ~= args[1] then redis.call('HDEL', keys[1], name) end
  end
  return 1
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
  redis.register_function{function_name = 'syncline_v4_' .. name, callback = callback, flags = {...}}
end

register('append', whole(append))
register('append_run', whole(append_run))
register('progress', whole(progress))
register('save_snapshot', save_snapshot)
register('index', whole(index))
register('import', whole(import))
register('relink', whole(relink))
register('reinstate', whole(reinstate))

-- A full server still keeps leases and takes orders, and what frees memory still runs.
register('acquire', acquire, 'allow-oom')
register('renew', renew, 'allow-oom')
register('renew_across', renew_across, 'allow-oom')
register('release', release, 'allow-oom')
register('suspect', suspect, 'allow-oom')
register('keep_definition', keep_definition, 'allow-oom')
register('order', order, 'allow-oom')
register('share', share, 'allow-oom')
register('remove_event', whole(remove_event), 'allow-oom')
register('trim', trim, 'allow-oom')
register('compact', whole(compact), 'allow-oom')
register('evict', whole(evict), 'allow-oom')
register('remove_terms', remove_terms, 'allow-oom')
register('wipe', whole(wipe), 'allow-oom')
register('clear', clear, 'allow-oom')

local function read_only(name, callback) register(name, callback, 'no-writes') end

register('read_across', read_across, 'no-writes', 'allow-cross-slot-keys')
read_only('holder', holder)
read_only('load', load)
read_only('records', records)
read_only('outbox', outbox)
read_only('heads', heads)
read_only('entity_rows', entity_rows)
read_only('read_head', read_head)
read_only('scan_ended', scan_ended)
read_only('scan_terms', scan_terms)
read_only('daily_counters', daily_counters)
read_only('hash', function() return HASH end)
