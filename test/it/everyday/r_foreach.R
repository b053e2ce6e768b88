#!/usr/bin/Rscript
# The workers of makeCluster connect to their parent over loopback TCP.
source("collatz.R")
library(foreach)
workers <- parallel::makeCluster(4)
doParallel::registerDoParallel(workers)
print(unlist(foreach(task = 1:64) %dopar% longest(task)))
parallel::stopCluster(workers)
