--0
local n, parts = 0, {'', 'return function(...) ', 'return a and b or [==[x]==] end'}
local f = load(function() n = n + 1 collectgarbage() return parts[n] end)
return string.dump(f), loadstring('return 1 + 2 ^ 3', 'name')()
