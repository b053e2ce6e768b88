# SPDX-License-Identifier: GPL-2.0-or-later
# Gives R's pools of processes the default size $MOSIX_WIDE, under mosix-run --wide.
# Programs divide their work by the count of CPUs, so that is $MOSIX_WIDE_COUNT in every process, on every node.
# R reads the file that $R_TESTS names before any profile, also with --vanilla.
local(envir = new.env(parent = baseenv()), {
	width <- strtoi(Sys.getenv("MOSIX_WIDE"), 10L)
	most_sockets <- 120L # R has 128 connections, and a cluster needs one for each worker
	count <- min(strtoi(Sys.getenv("MOSIX_WIDE_COUNT", "0"), 10L), most_sockets)
	pid <- Sys.getpid()
	has_set_cores <- FALSE
	node_cores <- NULL

	entries <- function(name) strsplit(Sys.getenv(name), ":", fixed = TRUE)[[1]]
	has_mark <- function(entry) grepl(sub(".*=", "", entry), Sys.getenv(sub("=.*", "", entry), NA), fixed = TRUE)

	# Ends the wide defaults for the programs that this one starts.
	narrow <- function() {
		for (entry in entries("MOSIX_WIDE_ADDED")) {
			name <- sub("=.*", "", entry)
			if (entry == paste0(name, "=", Sys.getenv(name))) Sys.unsetenv(name)
		}
		Sys.unsetenv(c("MOSIX_WIDE", "MOSIX_WIDE_ADDED"))
	}

	is_wide <- !is.na(width) && width >= 1L && !any(vapply(entries("MOSIX_WIDE_UNLESS"), has_mark, NA))

	# Passes each result of a package's function through change(), with the namespace of its caller.
	after <- function(package, name, change) {
		package <- asNamespace(package)
		original <- package[[name]]
		wrapper <- function() {
			call <- sys.call()
			call[[1]] <- original
			result <- eval(call, parent.frame())
			change(result, environmentName(topenv(parent.frame())))
		}
		formals(wrapper) <- formals(original) # parallelly reads its own
		unlockBinding(name, package)
		package[[name]] <- wrapper
		lockBinding(name, package)
		original
	}

	adapt_parallel <- function(...) {
		narrow()
		has_set_cores <<- is_wide && is.null(getOption("mc.cores")) && Sys.getpid() == pid
		if (has_set_cores) options(mc.cores = width)
		node_cores <<- after("parallel", "detectCores", function(...) count)
		after("parallel", "mcfork", function(process, ...) {
			if (has_set_cores && Sys.getpid() != pid && identical(getOption("mc.cores"), width)) options(mc.cores = NULL)
			process
		})
	}

	# availableCores() takes the least result of its methods, so those that give another count must go.
	drop_methods <- function(pattern) {
		methods <- eval(formals(parallelly::availableCores)$methods, asNamespace("parallelly"))
		if (is.null(getOption("parallelly.availableCores.methods"))) {
			options(parallelly.availableCores.methods = grep(pattern, methods, value = TRUE, invert = TRUE))
		}
	}

	adapt_parallelly <- function(...) {
		drop_methods("^(cgroups|nproc|/proc)")
		after("parallelly", "availableCores", function(cores, caller) {
			is_nested_plan <- caller == "future" && !(is_wide && Sys.getpid() == pid)
			if (is_nested_plan) pmin(cores, node_cores(), na.rm = TRUE) else cores
		})
	}

	if (!is_wide) narrow()
	if (isTRUE(count >= 1L)) {
		setHook(packageEvent("parallel", "onLoad"), adapt_parallel)
		setHook(packageEvent("parallelly", "onLoad"), adapt_parallelly)
	} else {
		# In any family, /proc/self/status has the CPUs of the node.
		setHook(packageEvent("parallelly", "onLoad"), function(...) drop_methods("^/proc"))
	}
})
