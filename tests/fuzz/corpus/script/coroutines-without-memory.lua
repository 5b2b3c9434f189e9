--h
local all = {}
while true do
 local co = coroutine.create(function() coroutine.yield() end)
 pcall(coroutine.resume, co, unpack({}, 1, 500))
 all[#all + 1] = co
end
