--h
for i = 1, 40000 do end
local doc = ('x'):rep(9000)
local co = coroutine.create(function() coroutine.wrap(function() cjson.new().encode({doc}) end)() end)
xpcall(function() coroutine.resume(co) end, function() collectgarbage() end)
return coroutine.resume(co, unpack({}, 1, 3000))
