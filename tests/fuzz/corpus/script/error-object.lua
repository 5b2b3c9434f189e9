--4
error(setmetatable({}, {__index = function() redis.call('incr', KEYS[1]) end,
 __newindex = function() redis.call('incr', 'n') end}))
