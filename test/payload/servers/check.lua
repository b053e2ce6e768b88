-- SPDX-License-Identifier: GPL-2.0-or-later
-- Makes wrk compare each answer with the file "small", and pause between requests.
-- wrk does not notice a connection that hangs. So once the file ../stop exists, each connection finishes its request,
-- adds a line to the file "finished" and rests.
local expected = io.open("/opt/servers/www/small"):read("*a")
local progress = io.open("progress", "a")
local finished = io.open("finished", "a")
progress:setvbuf("no")
finished:setvbuf("no")

function delay()
	local stop = io.open("../stop")
	if not stop then
		return math.random(0, 40)
	end
	stop:close()
	finished:write("\n")
	return 3600000
end

function response(status, headers, body)
	if status == 200 and body == expected then
		progress:write(".")
	else
		print("wrong answer: status " .. status .. ", " .. #(body or "") .. " bytes")
	end
end
