# SPDX-License-Identifier: GPL-2.0-or-later
# Gives R's pools of processes the default size $MOSIX_WIDE, under mosix-run --wide.
# R reads the file that $R_TESTS names before any profile, also with --vanilla.
local(envir = new.env(parent = baseenv()), {
	Sys.unsetenv("R_TESTS") # packages take it as a sign of R CMD check
	width <- strtoi(Sys.getenv("MOSIX_WIDE"), 10L)
	most_sockets <- 120L # R has 128 connections, and a cluster needs one for each worker
	pid <- Sys.getpid()
	our_options <- list()

	entries <- function(name) strsplit(Sys.getenv(name), ":", fixed = TRUE)[[1]]
	has_mark <- function(entry) grepl(sub(".*=", "", entry), Sys.getenv(sub("=.*", "", entry), NA), fixed = TRUE)

	# Ends --wide for the programs that this one starts.
	narrow <- function() {
		for (entry in entries("MOSIX_WIDE_ADDED")) {
			name <- sub("=.*", "", entry)
			if (entry == paste0(name, "=", Sys.getenv(name))) Sys.unsetenv(name)
		}
		Sys.unsetenv(c("MOSIX_WIDE", "MOSIX_WIDE_ADDED"))
	}

	offer <- function(name, value) {
		if (is.null(getOption(name)) && Sys.getpid() == pid) {
			our_options[[name]] <<- value
			options(our_options[name])
		}
	}

	withdraw_options <- function() {
		for (name in names(our_options)) {
			if (identical(getOption(name), our_options[[name]])) options(structure(list(NULL), names = name))
		}
	}

	# Passes each result of a function of the package parallel through change().
	after <- function(name, change) {
		package <- asNamespace("parallel")
		original <- package[[name]]
		unlockBinding(name, package)
		package[[name]] <- function(...) {
			result <- original(...)
			change(result)
		}
		lockBinding(name, package)
	}

	adapt_parallel <- function(...) {
		narrow()
		offer("mc.cores", width)
		after("detectCores", function(cores) if (Sys.getpid() == pid) min(width, most_sockets) else cores)
		after("mcfork", function(process) {
			if (Sys.getpid() != pid) withdraw_options()
			process
		})
	}

	# availableCores() takes the least result of its methods, so those that measure this node must go.
	adapt_parallelly <- function(...) {
		methods <- eval(formals(parallelly::availableCores)$methods, asNamespace("parallelly"))
		offer("parallelly.availableCores.methods", grep("^(cgroups|nproc|/proc)", methods, value = TRUE, invert = TRUE))
	}

	if (is.na(width) || width < 1L || any(vapply(entries("MOSIX_WIDE_UNLESS"), has_mark, NA))) {
		narrow()
	} else {
		setHook(packageEvent("parallel", "onLoad"), adapt_parallel)
		setHook(packageEvent("parallelly", "onLoad"), adapt_parallelly)
	}
})
