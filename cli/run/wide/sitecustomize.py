# SPDX-License-Identifier: GPL-2.0-or-later
"""Gives pools of processes the default size $MOSIX_WIDE, under mosix-run --wide.

Programs divide their work by the count of CPUs, so that is $MOSIX_WIDE_COUNT in every process, on every node. Pools of
threads and nested pools get the count of home as their default instead.

Every Python of the job loads this file, whatever its version. It changes a module only when the program imports it.
"""
import os
import sys


def number(name):
    text = os.environ.get(name, "")
    return int(text) if text.isdigit() else None


def has_own_count():
    return "PYTHON_CPU_COUNT" in os.environ or "cpu_count" in sys._xoptions


def has_own_cpus():
    return hasattr(os, "sched_getaffinity") and os.sched_getaffinity(0) != os.sched_getaffinity(1)


def width():
    """Returns the size for a pool, or None if the pool is to choose as usual."""
    # A process with its own set of CPUs cannot leave.
    return None if has_own_count() or has_own_cpus() else number("MOSIX_WIDE") or None


def node_cpus():
    return len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else 1


def entries(name):
    return [entry.split("=", 1) for entry in os.environ.get(name, "").split(":") if "=" in entry]


def narrow():
    """Ends the wide defaults for this worker and for the programs that it starts."""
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
    """Replaces a function by the decorated one, which gets the original as its first argument."""
    original = getattr(owner, name)

    def replace(function):
        def wrapper(*args, **named):
            return function(original, *args, **named)
        # functools.wraps would cost each start of Python an import.
        for attribute in "__module__", "__name__", "__qualname__", "__doc__":
            setattr(wrapper, attribute, getattr(original, attribute))
        wrapper.__wrapped__ = original
        setattr(owner, name, wrapper)
    return replace


def adapt_os(module):
    """The other counts come from sysconf(), which mosix-far.so answers."""
    @around(module, "process_cpu_count")
    def process_cpu_count(original):
        return original() if has_own_cpus() else COUNT


def adapt_process(module):
    @around(module.BaseProcess, "_bootstrap")
    def bootstrap(original, *args, **named):
        narrow()
        return original(*args, **named)


def adapt_pool(module):
    @around(module.Pool, "__init__")
    def init(original, self, processes=None, *args, **named):
        if processes is None:
            processes = width() if is_wide() and not isinstance(self, module.ThreadPool) else node_cpus()
        original(self, processes, *args, **named)


def adapt_executor(module):
    @around(module.ProcessPoolExecutor, "__init__")
    def init(original, self, max_workers=None, *args, **named):
        if max_workers is None:
            max_workers = width() if is_wide() else node_cpus()
        original(self, max_workers, *args, **named)


def adapt_threads(module):
    @around(module.ThreadPoolExecutor, "__init__")
    def init(original, self, max_workers=None, *args, **named):
        original(self, min(32, node_cpus() + 4) if max_workers is None else max_workers, *args, **named)


def adapt_joblib(module):
    """Leaves the count of loky alone, from which joblib derives numbers of threads."""
    with_processes = module.LokyBackend, module.MultiprocessingBackend

    @around(module, "cpu_count")
    def cpu_count(original, *args, **named):
        return original(*args, **named) if has_own_cpus() else min(COUNT, number("LOKY_MAX_CPU_COUNT") or COUNT)

    @around(module.Parallel, "__init__")
    def init(original, self, *args, **named):
        original(self, *args, **named)
        if isinstance(getattr(self, "_backend", None), with_processes) and (self.n_jobs or 0) < 0 and is_wide():
            cpus = min(width(), int(os.environ.get("LOKY_MAX_CPU_COUNT", width())))
            self.n_jobs = max(cpus + 1 + self.n_jobs, 1)


def adapt_dask_threads(module):
    module.CPU_COUNT = min(module.CPU_COUNT, node_cpus())


def adapt_dask(module):
    @around(module.LocalCluster, "__init__")
    def init(original, self, *args, **named):
        has_processes = named.get("processes") in (None, True) and not named.get("worker_class")
        if not args and named.get("n_workers") is None and has_processes and is_wide():
            threads = named.get("threads_per_worker") or 1
            named.update(n_workers=max(width() // threads, 1), threads_per_worker=threads)
            # dask would divide the memory of one node among all workers.
            named.setdefault("memory_limit", min(threads / module.CPU_COUNT, 1.0))
        original(self, *args, **named)


def adapt_pytest(module):
    for name, value in entries("MOSIX_WIDE_ADDED") if is_wide() else ():
        if name.startswith("PYTEST_"):
            os.environ.setdefault(name, value)


ADAPTERS = {
    "os": adapt_os,
    "multiprocessing.process": adapt_process,
    "multiprocessing.pool": adapt_pool,
    "concurrent.futures.process": adapt_executor,
    "concurrent.futures.thread": adapt_threads,
    "joblib.parallel": adapt_joblib,
    "dask.system": adapt_dask_threads,
    "distributed.deploy.local": adapt_dask,
    "_pytest.config": adapt_pytest,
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


COUNT = number("MOSIX_WIDE_COUNT")
if sys.version_info >= (3, 4) and COUNT and not has_own_count():
    is_wide()  # a task of a parallel tool narrows the programs that it starts
    for loaded in ADAPTERS.keys() & sys.modules.keys():
        adapt(sys.modules[loaded])
    sys.meta_path.insert(0, Finder())
load_hidden_namesake()
