
-- Moves entities to the archive and back.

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

-- ARGV: entity, a field of its hash. Returns its stub, or else '' and the field.
local function read_field(keys, args)
  local stub = find_stub(tag(keys), args[1])
  return {stub or '', not stub and redis.call('HGET', tag(keys) .. ':e:' .. args[1], args[2])}
end

local function is_resting(stub) return byte(stub, 49) == 3 end

local function count(key, name, by)
  if redis.call('HINCRBY', key, name, by) == 0 then redis.call('HDEL', key, name) end
end

-- Keeps the releases away from a shard that would not see a stub in `list`.
local function mark_shard(lease, list)
  local why, mark = redis.call('HGET', lease, 's'), list == ':s' and HAS_RESTING or HAS_STUBS
  if not why or why == HAS_STUBS then
    redis.call('HSET', lease, 's', mark)
  elseif not MARKS[why] and list == ':s' then
    redis.call('HSET', lease, 'stubs', MARKS[mark])
  end
end

local function list_stub(t, list, entity, stub)
  redis.call('ZADD', t .. list, 0, entity .. '\0' .. stub)
  if list == ':s' then redis.call('ZADD', t .. ':N', 'GT', time_ms(sub(stub, 41, 48)), string.match(entity, '^[^/]*')) end
end

-- Writes a stub with all that follows from it, or removes it if `by` is -1. A stub is five arguments from `at` on: its value, its name in
-- the census, its earliest timer (ms or ''), and two counters of resting entities, each '' or its period, a colon and its name.
local function put_stub(keys, entity, args, at, by)
  local t, stub = tag(keys), args[at]
  local list = is_resting(stub) and ':s' or ':k'
  if by == 1 then
    mark_shard(keys[1], list)
    list_stub(t, list, entity, stub)
    if args[at + 2] ~= '' then redis.call('ZADD', t .. ':r', args[at + 2], entity) end
  else
    redis.call('ZREM', select(2, find_stub(t, entity)), entity .. '\0' .. stub)
    redis.call('ZREM', t .. ':r', entity)
  end
  count(t .. (is_resting(stub) and ':R' or ':n'), args[at + 1], by)
  for k = at + 3, at + 4 do
    local period, name = string.match(args[k], '^([^:]+):(.*)$')
    if period then
      count(t .. ':p:' .. period, name, by)
      redis.call('HINCRBY', t .. ':p', period, 1)
    end
  end
end

-- ARGV: epoch, entity, head, stub (five), the list of its rows in the search index, number of its known messages and timers, each with
-- field and value.
local function evict(keys, args)
  local refusal = fenced(keys[1], args[1])
  if refusal then return refusal end
  local t, entity = tag(keys), args[2]
  local hash, archived = t .. ':e:' .. entity, {h = args[3], w = args[9]}
  for k = 11, #args, 2 do archived[args[k]] = args[k + 1] end
  local stored = redis.call('HGETALL', hash)
  if #stored == 0 or (redis.call('HGET', hash, 'w') or '') ~= args[9] then return {'GONE'} end
  for k = 1, #stored, 2 do
    if stored[k] ~= 's' and archived[stored[k]] ~= stored[k + 1] then return {'GONE'} end
  end

  replace_index(t, hash, '')
  for k = 11, #args, 2 do
    if byte(args[k]) == 116 then redis.call('ZREM', t .. ':t', entity .. '\0' .. sub(args[k], 2)) end
  end
  redis.call('UNLINK', hash, t .. ':j:' .. entity)
  redis.call('ZREM', t .. ':x', entity)
  redis.call('ZREM', t .. ':z', entity)
  put_stub(keys, entity, args, 4, 1)
  redis.call('ZREM', t .. ':k', entity .. '\0')
  count(t .. ':n', args[5], -1)
  return {'OK'}
end

-- ARGV: as for evict, with any epoch; then when the first known message expires (ms or ''), the snapshot or '', and the records.
local function reinstate(keys, args)
  local t, entity = tag(keys), args[2]
  if find_stub(t, entity) ~= args[4] then return {'OK', 'before'} end
  local hash, put, frames, last = t .. ':e:' .. entity, {'h', args[3]}, {}, 10 + 2 * tonumber(args[10])
  for k = 11, last, 2 do
    put[#put + 1], put[#put + 2] = args[k], args[k + 1]
    if byte(args[k]) == 116 then redis.call('ZADD', t .. ':t', time_ms(args[k + 1]), entity .. '\0' .. sub(args[k], 2)) end
  end
  if args[last + 2] ~= '' then put[#put + 1], put[#put + 2] = 's', args[last + 2] end
  for k = last + 3, #args do frames[#frames + 1] = args[k] end
  put_stub(keys, entity, args, 4, -1)
  redis.call('ZADD', t .. ':k', 0, entity .. '\0')
  count(t .. ':n', args[5], 1)
  each('HSET', hash, put)
  each('RPUSH', t .. ':j:' .. entity, frames)
  replace_index(t, hash, args[9])
  if args[last + 1] ~= '' then redis.call('ZADD', t .. ':x', args[last + 1], entity) end
  if #frames > 0 and byte(args[3], 49) == 1 then redis.call('ZADD', t .. ':z', time_ms(sub(args[3], 41, 48)), entity) end
  return {'OK'}
end

-- ARGV: entity, its stub so far (five, all '' if it has none), the new stub (five), daily counters.
local function relink(keys, args, is_marked)
  local t, entity = tag(keys), args[1]
  if (read_head(keys, args)[1] or '') ~= args[2] then return {'GONE'} end
  if args[2] ~= '' then put_stub(keys, entity, args, 2, -1) end
  put_stub(keys, entity, args, 7, 1)
  for k = 12, #args do add_count(t, 'd:' .. sub(args[k], 1, 7), args[k], is_marked) end
  return {'OK'}
end

-- ARGV: entity. Moves its stub from :k to :s.
local function set_aside(keys, args)
  local t = tag(keys)
  local stub, list = find_stub(t, args[1])
  if list ~= t .. ':k' then return {'GONE'} end
  mark_shard(keys[1], ':s')
  list_stub(t, ':s', args[1], stub)
  redis.call('ZREM', list, args[1] .. '\0' .. stub)
  return {'OK'}
end

register('relink', saving(relink, 1))
register('reinstate', saving(reinstate, 2))
register('evict', postponed(evict, {'GONE'}), 'allow-oom')
register('set_aside', whole(set_aside), 'allow-oom')
register('remove_terms', remove_terms, 'allow-oom')
read_only('scan_terms', scan_terms)
read_only('read_field', read_field)
