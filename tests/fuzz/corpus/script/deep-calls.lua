--0
local function down() cjson.new() collectgarbage(); ('x'):gsub('x', down) end
local function many(...) return many(1, 2, 3, ...) end
xpcall(down, function() redis.log(0, unpack({}, 1, 3900)) end)
many()
