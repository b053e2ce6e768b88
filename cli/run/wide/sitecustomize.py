# SPDX-License-Identifier: GPL-2.0-or-later
"""Gives pools of processes the default size $MOSIX_WIDE, under mosix-run --wide.

Every Python of the job loads this file, whatever its version. It changes a module only when the program imports it.
"""
import os
import sys


def width():
    """Returns the size for a pool, or None if the pool is to choose as usual."""
    text = os.environ.get("MOSIX_WIDE", "")
    if not text.isdigit() or "PYTHON_CPU_COUNT" in os.environ or "cpu_count" in sys._xoptions:
        return None
    # A process with its own set of CPUs cannot leave.
    if hasattr(os, "sched_getaffinity") and os.sched_getaffinity(0) != os.sched_getaffinity(1):
        return None
    return int(text) or None


def entries(name):
    return [entry.split("=", 1) for entry in os.environ.get(name, "").split(":") if "=" in entry]


def narrow():
    """Ends --wide for this worker and for the programs that it starts."""
    os.environ.pop("MOSIX_WIDE", None)
    for name, value in entries("MOSIX_WIDE_ADDED"):
        if os.environ.get(name) == value:
            os.environ.pop(name, None)
    os.environ.pop("MOSIX_WIDE_ADDED", None)


def is_wide():
    if any(name in os.environ and part in os.environ[name] for name, part in entries("MOSIX_WIDE_UNLESS")):
        narrow()
    return width() is not None


def around(owner, name):
    """Replaces a method by the decorated function, which gets the original as its first argument."""
    import functools
    original = getattr(owner, name)

    def replace(function):
        setattr(owner, name, functools.wraps(original)(lambda *args, **named: function(original, *args, **named)))
    return replace


def adapt_process(module):
    @around(module.BaseProcess, "_bootstrap")
    def bootstrap(original, *args, **named):
        narrow()
        return original(*args, **named)


def adapt_context(module):
    @around(module.BaseContext, "cpu_count")
    def cpu_count(original, self):
        return width() if is_wide() else original(self)


def adapt_pool(module):
    @around(module.Pool, "__init__")
    def init(original, self, processes=None, *args, **named):
        if processes is None and is_wide() and not isinstance(self, module.ThreadPool):
            processes = width()
        original(self, processes, *args, **named)


def adapt_executor(module):
    @around(module.ProcessPoolExecutor, "__init__")
    def init(original, self, max_workers=None, *args, **named):
        original(self, width() if max_workers is None and is_wide() else max_workers, *args, **named)


def adapt_joblib(module):
    """Leaves joblib's count of CPUs alone, from which it and scikit-learn derive numbers of threads."""
    with_processes = module.LokyBackend, module.MultiprocessingBackend

    @around(module.Parallel, "__init__")
    def init(original, self, *args, **named):
        original(self, *args, **named)
        if isinstance(getattr(self, "_backend", None), with_processes) and (self.n_jobs or 0) < 0 and is_wide():
            cpus = min(width(), int(os.environ.get("LOKY_MAX_CPU_COUNT", width())))
            self.n_jobs = max(cpus + 1 + self.n_jobs, 1)


def adapt_dask(module):
    node_cpus = module.CPU_COUNT

    @around(module.LocalCluster, "__init__")
    def init(original, self, *args, **named):
        has_processes = named.get("processes") in (None, True) and not named.get("worker_class")
        if not args and named.get("n_workers") is None and has_processes and is_wide():
            threads = named.get("threads_per_worker") or 1
            named.update(n_workers=max(width() // threads, 1), threads_per_worker=threads)
            # dask would divide the memory of one node among all workers.
            named.setdefault("memory_limit", min(threads / node_cpus, 1.0))
        original(self, *args, **named)


ADAPTERS = {
    "multiprocessing.process": adapt_process,
    "multiprocessing.context": adapt_context,
    "multiprocessing.pool": adapt_pool,
    "concurrent.futures.process": adapt_executor,
    "joblib.parallel": adapt_joblib,
    "distributed.deploy.local": adapt_dask,
}


def adapt(module):
    try:
        ADAPTERS[module.__name__](module)
    except AttributeError:
        pass  # a version that we do not know keeps its usual size


class Loader:
    """Stands in for a module's loader until the module has run."""

    def __init__(self, real):
        self.real = real

    def __getattr__(self, name):
        return getattr(self.real, name)

    def exec_module(self, module):
        module.__loader__ = module.__spec__.loader = self.real
        self.real.exec_module(module)
        adapt(module)


class Finder:
    def find_spec(self, name, path=None, target=None):
        if name not in ADAPTERS:
            return None
        for finder in sys.meta_path[sys.meta_path.index(self) + 1:]:
            spec = finder.find_spec(name, path, target) if hasattr(finder, "find_spec") else None
            if spec:
                if hasattr(spec.loader, "exec_module"):
                    spec.loader = Loader(spec.loader)
                return spec
        return None


def load_hidden_namesake():
    sys.path[:] = [folder for folder in sys.path if folder != os.path.dirname(__file__)]
    ours = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ImportError as error:
        if getattr(error, "name", __name__) != __name__:
            raise
        sys.modules[__name__] = ours


if sys.version_info >= (3, 4) and is_wide():
    for loaded in ADAPTERS.keys() & sys.modules.keys():
        adapt(sys.modules[loaded])
    sys.meta_path.insert(0, Finder())
load_hidden_namesake()
