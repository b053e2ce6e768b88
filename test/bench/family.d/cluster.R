# Maps a function that only computes over the workers of makeCluster, and prints the results.
# usage: cluster.R WORKERS TASKS STEPS [HOST...]
# Each HOST gets one of the workers, over ssh. mclapply.R finds STEPS.
args <- commandArgs(TRUE)
numbers <- as.numeric(args[1:3])
hosts <- args[-(1:3)]
task <- compiler::cmpfun(function(x, steps) {
	for (i in seq_len(steps)) x <- (x * 48271) %% 2147483647
	x
})
workers <- parallel::makeCluster(if (length(hosts)) c(rep("localhost", numbers[1] - length(hosts)), hosts) else numbers[1])
print(unlist(parallel::clusterApplyLB(workers, seq_len(numbers[2]), task, numbers[3])))
parallel::stopCluster(workers)
