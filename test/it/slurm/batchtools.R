# Computes through batchtools with the template that it brings, as clients.py does through the other clients.
library(batchtools)
options(batchtools.progress = FALSE, batchtools.verbose = FALSE)
registry <- makeRegistry("registry", conf.file = NA)
registry$cluster.functions <- makeClusterFunctionsSlurm("slurm-simple", array.jobs = TRUE)
work <- function(number, folder) {
    file.create(file.path(folder, paste0("began-", number)))
    while (length(list.files(folder, "^began-")) < 3) Sys.sleep(0.2)
    node <- system("squeue -h -o %N -j $SLURM_JOB_ID", intern = TRUE)
    list(sum = sum(number * 1000 + 0:999), node = node)
}
invisible(batchMap(work, 0:2, more.args = list(folder = getwd())))
submitJobs(resources = list(ncpus = 2, walltime = 1200, memory = 100))
stopifnot(all(grepl("^[0-9]+$", getJobTable()$batch.id)), waitForJobs(sleep = 1))
results <- reduceResultsList()
cat(sum(sapply(results, `[[`, "sum")), length(unique(sapply(results, `[[`, "node"))), fill = TRUE)
