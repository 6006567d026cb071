
-- A backup of one moment. It freezes all shards, and then thaws each. From the freeze on the shard has a mark, under which a write first
-- saves what it changes, and the backup reads that in place of the present:
--   :m    the mark: I its backup, A when it was renewed, D for how many ms, F set while frozen, O see `count_older_epochs`, B saved bytes;
--         h<entity> its former head, stub or '', e<entity> its former rows, t<term> a new term, l<source> the last batch of the intake
--   :M    by how much each counter has grown
--   :mi   the batches that have left the intake: source, position, batch
-- Records are not saved, because none is deleted under a mark. The first write that finds a mark expired deletes it, so a mark that is
-- still there has seen every write.

-- The answer to a write in a frozen shard. Nothing was done, and the node sends it again.
local FROZEN = {ok = 'FROZEN'}

local function drop_mark(t) redis.call('UNLINK', t .. ':m', t .. ':M', t .. ':mi') end

-- 'frozen', 'marked' or nothing. Its first command also does the work of `whole`, so that a write without a mark takes no further one.
local function check_mark(keys)
  local t = tag(keys)
  if redis.call('EXISTS', keys[1] .. ':none', t .. ':m') == 0 then return nil end
  local mark = redis.call('HMGET', t .. ':m', 'A', 'D', 'F')
  -- A clock that is set back must not prolong a freeze.
  if math.abs(now_ms() - mark[1]) < tonumber(mark[2]) then return mark[3] and 'frozen' or 'marked' end
  drop_mark(t)
end

-- Nodes of 0.4 save nothing. Returns how many epochs they have begun in a shard, or nothing if one of them holds it.
local function count_older_epochs(key)
  local lease = redis.call('HMGET', key, 'e', 'n', 'v', 'g')
  if lease[2] and lease[3] ~= lease[1] then return nil end
  return string.format('%.0f', (lease[1] or 0) - (lease[4] or 0))
end

-- The hash of an entity, its exceptions and how many records it has.
local function read_rows(t, entity)
  local stub, exceptions = find_stub(t, entity), {}
  if stub then return {{'h', stub}, {}, 0} end
  for _, id in ipairs(redis.call('ZRANGEBYLEX', t .. ':q', '[' .. entity .. '#', '(' .. entity .. '$')) do
    -- The name of another entity may begin with this one's and `#`.
    if string.match(sub(id, #entity + 2), '^%d+$') then
      exceptions[#exceptions + 1], exceptions[#exceptions + 2] = id, redis.call('HGET', t .. ':Q', id)
    end
  end
  return {redis.call('HGETALL', t .. ':e:' .. entity), exceptions, redis.call('LLEN', t .. ':j:' .. entity)}
end

local function count_saved(t, bytes) redis.call('HINCRBY', t .. ':m', 'B', bytes + ITEM_BYTES) end

local function save_entity(t, entity)
  if redis.call('HEXISTS', t .. ':m', 'h' .. entity) == 1 then return end
  local head = redis.call('HGET', t .. ':e:' .. entity, 'h')
  local rows = head and cmsgpack.pack(read_rows(t, entity))
  if rows then
    redis.call('HSET', t .. ':m', 'e' .. entity, rows)
    count_saved(t, #entity + #rows)
  end
  head = head or find_stub(t, entity) or ''
  redis.call('HSET', t .. ':m', 'h' .. entity, head)
  count_saved(t, #entity + #head)
end

-- Saves a batch that leaves the intake, unless it came after the mark.
local function save_batch(t, source, position, batch)
  if tonumber(position) > tonumber(redis.call('HGET', t .. ':m', 'l' .. source) or '0') then return end
  redis.call('RPUSH', t .. ':mi', source, position, batch)
  count_saved(t, #batch)
end

local function add_term(t, term, is_marked)
  if redis.call('ZADD', t .. ':T', 0, term) == 1 and is_marked then
    redis.call('HSET', t .. ':m', 't' .. term, '')
    count_saved(t, #term)
  end
end

-- Counts one more in the hash whose key ends in `list`.
local function add_count(t, list, name, is_marked)
  redis.call('HINCRBY', t .. ':' .. list, name, 1)
  if is_marked then redis.call('HINCRBY', t .. ':M', list .. ' ' .. name, 1) end
end

-- Wraps a write, which gets a third argument: whether there is a mark. `place` is that of its entity in ARGV, if it has one.
local function saving(callback, place)
  return function(keys, args)
    local mark = check_mark(keys)
    if mark == 'frozen' then return FROZEN end
    if mark and place then save_entity(tag(keys), args[place]) end
    return callback(keys, args, mark ~= nil)
  end
end

-- Wraps a write that deletes what a backup needs. Under a mark it does nothing, and gives `answer`.
local function postponed(callback, answer)
  return function(keys, args)
    if check_mark(keys) then return answer end
    return callback(keys, args)
  end
end

-- ARGV: the backup, for how many ms. Returns each source of the intake with the position of its last batch.
local function freeze(keys, args)
  local t, queues, mark, older = tag(keys), {}, check_mark(keys), count_older_epochs(keys[1])
  if mark and redis.call('HGET', t .. ':m', 'I') ~= args[1] then return {'BUSY'} end
  if not older then return {'OLDER'} end
  if not mark then
    redis.call('HSET', t .. ':m', 'I', args[1], 'A', string.format('%.0f', now_ms()), 'D', args[2], 'F', '', 'O', older)
  end
  for _, field in ipairs(redis.call('HKEYS', t .. ':I')) do
    if sub(field, 1, 1) == 'l' then
      if not mark then redis.call('HSET', t .. ':m', field, redis.call('HGET', t .. ':I', field)) end
      queues[#queues + 1], queues[#queues + 2] = sub(field, 2), redis.call('HGET', t .. ':m', field) or '0'
    end
  end
  return {'OK', queues}
end

-- ARGV: the backup. If its mark has seen every write, returns the saved bytes.
local function verify_mark(keys, args)
  local mark = redis.call('HMGET', tag(keys) .. ':m', 'I', 'O', 'B')
  if mark[1] ~= args[1] then return {'GONE'} end
  if mark[2] ~= count_older_epochs(keys[1]) then return {'OLDER'} end
  return {'OK', mark[3] or '0'}
end

-- ARGV: the backup, for how many ms. Ends the freeze too. Answers as `verify_mark`.
local function renew_mark(keys, args)
  local answer = verify_mark(keys, args)
  if answer[1] == 'OK' then
    redis.call('HSET', tag(keys) .. ':m', 'A', string.format('%.0f', now_ms()), 'D', args[2])
    redis.call('HDEL', tag(keys) .. ':m', 'F')
  end
  return answer
end

-- ARGV: the backup.
local function unmark(keys, args)
  if redis.call('HGET', tag(keys) .. ':m', 'I') == args[1] then drop_mark(tag(keys)) end
  return {'OK'}
end

-- The reads of a backup. The first argument of each is 'marked' for the state at the mark, or 'present'.

local function read_saved(t, args, field) return args[1] == 'marked' and redis.call('HGET', t .. ':m', field) end

-- ARGV: state, entity.
local function entity_rows(keys, args)
  local rows = read_saved(tag(keys), args, 'e' .. args[2])
  return rows and cmsgpack.unpack(rows) or read_rows(tag(keys), args[2])
end

-- ARGV: state, from and to by bytes, whether the stubs of :s are wanted. Entities with their heads or stubs, in any order, and where the
-- next page begins if there may be one. Both lists are cut at one name, so that none is missed that moves between them.
local function backup_heads(keys, args)
  local t, to, found = tag(keys), args[3], {}
  local function read_page(list)
    if list == ':s' and args[4] ~= '1' then return {} end
    local members = redis.call('ZRANGEBYLEX', t .. list, args[2], to, 'LIMIT', 0, SCANNED)
    if members[SCANNED] then to = '(' .. split_member(members[SCANNED]) .. '\1' end
    return members
  end
  local stubs = read_page(':s')
  local others = read_page(':k')
  if others[SCANNED] then stubs = read_page(':s') end
  for _, members in ipairs({stubs, others}) do
    for _, member in ipairs(members) do
      local entity, stub = split_member(member)
      local head = read_saved(t, args, 'h' .. entity) or stub or redis.call('HGET', t .. ':e:' .. entity, 'h')
      if head ~= '' then found[#found + 1], found[#found + 2] = entity, head end
    end
  end
  return {found, to ~= args[3] and to or nil}
end

-- ARGV: state, from by bytes. Terms, and where the next page begins if there may be one.
local function backup_terms(keys, args)
  local t, found = tag(keys), {}
  local terms = redis.call('ZRANGEBYLEX', t .. ':T', args[2], '+', 'LIMIT', 0, SCANNED)
  for _, term in ipairs(terms) do
    if not read_saved(t, args, 't' .. term) then found[#found + 1] = term end
  end
  return {found, terms[SCANNED] and '(' .. terms[SCANNED]}
end

-- The keys of the daily counters that a shard may have. A function cannot search for keys.
local function month_keys(t)
  local found = {}
  for year = 1970, 2099 do
    for month = 1, 12 do found[#found + 1] = string.format('%s:d:%d-%02d', t, year, month) end
  end
  return found
end

-- ARGV: state. Two lists of names and counts: the counters of the balance, and the daily ones.
local function backup_counters(keys, args)
  local t, grown, tallies, daily = tag(keys), {}, {}, {}
  local pairs_grown = args[1] == 'marked' and redis.call('HGETALL', t .. ':M') or {}
  for k = 1, #pairs_grown, 2 do grown[pairs_grown[k]] = pairs_grown[k + 1] end
  local function add(found, key)
    local all, list = redis.call('HGETALL', key), sub(key, #t + 2) .. ' '
    for k = 1, #all, 2 do
      local count = all[k + 1] - (grown[list .. all[k]] or 0)
      if count > 0 then found[#found + 1], found[#found + 2] = all[k], count end
    end
  end
  add(tallies, t .. ':b')
  local months = month_keys(t)
  for first = 1, #months, 12 do
    if redis.call('EXISTS', unpack(months, first, first + 11)) > 0 then
      for k = first, first + 11 do add(daily, months[k]) end
    end
  end
  return {tallies, daily}
end

-- ARGV: 'marked', a number from 0. That one of the saved batches, after its source and its position.
local function saved_batch(keys, args)
  return redis.call('LRANGE', tag(keys) .. ':mi', 3 * args[2], 3 * args[2] + 2)
end

register('freeze', freeze, 'allow-oom')
register('renew_mark', whole(renew_mark), 'allow-oom')
register('unmark', whole(unmark), 'allow-oom')
read_only('verify_mark', verify_mark)
read_only('entity_rows', entity_rows)
read_only('backup_heads', backup_heads)
read_only('backup_terms', backup_terms)
read_only('backup_counters', backup_counters)
read_only('saved_batch', saved_batch)
