# The work of the programs in R. A task computes for about a tenth of a second.
longest <- function(task) {
	span <- 30 * as.integer(Sys.getenv("SIZE"))
	most <- 0
	for (n in 1e6 + task * span + seq_len(span)) {
		count <- 0
		while (n > 1) {
			n <- if (n %% 2) 3 * n + 1 else n / 2
			count <- count + 1
		}
		most <- max(most, count)
	}
	most
}
