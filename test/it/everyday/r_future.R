#!/usr/bin/Rscript
# future's sessions. I() lets it start more of them than one node has CPUs.
source("collatz.R")
library(future)
plan(multisession, workers = I(4))
promised <- lapply(0:15, function(part) future(sapply(part * 6 + 1:6, longest)))
print(unlist(value(promised)))
plan(sequential)
