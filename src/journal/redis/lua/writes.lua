
-- The writes to an entity.

-- Connector of an effect that waits: <uncertain><called off><due 8><length 4><connector>...
local function connector_of(row)
  local length = struct.unpack('>I4', row, 11)
  return sub(row, 15, 14 + length), 15 + length
end

local function call_off(t, hash, entity, effect, at, at_ms)
  local row = redis.call('HGET', hash, 'o' .. effect)
  if not row then return end
  local due = sub(row, 3, 10)
  if byte(row, 1) == 0 and is_before(at, due) then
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
local function append(keys, args, is_marked, is_epoch_checked)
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
    if value and (byte(value, 1) == 0 or not is_before(sub(value, 2, 9), at)) then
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
  for k = terms, terms_last do add_term(t, args[k], is_marked) end
  for k = tallies, tallies_last do add_count(t, 'b', args[k], is_marked) end
  for k = rows, rows_last do replace_index(t, hash, args[k]) end
  for k = counts, counts_last do add_count(t, 'd:' .. sub(args[k], 1, 7), args[k], is_marked) end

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
local function append_run(keys, args, is_marked)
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
    local answer = k <= written and {'OK', 'before'} or append(keys, one, is_marked, true)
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
    if uncertain == '\0' and is_before(stored, due) then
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
  if args[3] == ZERO8 or is_before(seq, args[3]) or (args[3] == seq and args[4] ~= chain) then
    return {'CONFLICT', seq}
  end
  if not stored[2] or not is_before(args[3], sub(stored[2], 1, 8)) then redis.call('HSET', hash, 's', args[5]) end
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
        if is_before(expires, now) then
          gone[#gone + 1] = all[k]
        elseif not earliest or is_before(expires, earliest) then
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

register('append', saving(append, 9))
register('append_run', saving(append_run, 10))
register('progress', saving(progress, 2))
register('save_snapshot', saving(save_snapshot, 2))
register('index', saving(index, 1))
register('remove_event', saving(remove_event, 2), 'allow-oom')
register('trim', postponed(trim, {'OK', '0'}), 'allow-oom')
register('compact', postponed(compact, {0, 0, 0, 0}), 'allow-oom')
