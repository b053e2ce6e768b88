# Maps a function that only computes over forked workers, and prints the results.
# usage: mclapply.R WORKERS TASKS STEPS
#        mclapply.R MS       prints the STEPS of a task that takes MS of CPU time
args <- as.numeric(commandArgs(TRUE))
# Workers do not compile functions by themselves.
task <- compiler::cmpfun(function(x, steps) {
	for (i in seq_len(steps)) x <- (x * 48271) %% 2147483647
	x
})
if (length(args) == 1) {
	cat(round(5000 * args / system.time(task(1, 5e6))[[1]]))
} else {
	print(unlist(parallel::mclapply(seq_len(args[2]), task, args[3], mc.cores = args[1])))
}
