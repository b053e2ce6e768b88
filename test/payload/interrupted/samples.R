# SPDX-License-Identifier: GPL-2.0-or-later
# Samples numbers; R's temporary directory is empty half of the time. See test/it/interrupted.t.
set.seed(1)
values <- 1:20000
sums <- file("sums", "w")
for (step in seq_len(as.integer(Sys.getenv("STEPS")))) {
	name <- tempfile()
	saveRDS(sample(values, replace = TRUE), name)
	Sys.sleep(0.03)
	values <- (values + readRDS(name)) %% 10007
	unlink(name)
	Sys.sleep(0.03)
	writeLines(format(sum(values)), sums)
	flush(sums)
	cat(step, median(values), "\n")
}
while (!file.exists(Sys.getenv("END"))) Sys.sleep(0.05)
close(sums)
write.csv(values, "result.csv")
