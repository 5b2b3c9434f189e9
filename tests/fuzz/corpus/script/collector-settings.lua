--0
collectgarbage('setpause', 0) collectgarbage('setstepmul', 0)
local w = setmetatable({}, {__mode = 'kv'})
for i = 1, 400 do w[{}] = cjson.new() collectgarbage('step', i) end
return next(w)
