#!/usr/bin/julia
# Julia's workers listen, and their parent connects to them.
using Distributed
addprocs(4)

@everywhere function steps(n)
    count = 0
    while n > 1
        n = isodd(n) ? 3n + 1 : n ÷ 2
        count += 1
    end
    count
end

span = 8000 * parse(Int, ENV["SIZE"])
println(pmap(task -> maximum(steps, task * span .+ (1:span)), 1:64))
