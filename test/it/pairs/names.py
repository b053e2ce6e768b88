"""usage: names.py KIND own|use

The two sides of each kind of name. They meet in the working directory. The owner makes the name and waits, the user
uses it, and the owner then looks for the effect. Each side writes what it has seen into the file of its role.
"""
import ctypes
import fcntl
import mmap
import os
import signal
import socket
import subprocess
import sys
import time
import zlib

libc = ctypes.CDLL(None, use_errno=True)
libc.sem_open.restype = libc.shmat.restype = ctypes.c_void_p
TAG = os.path.basename(os.getcwd())
KEY = zlib.crc32(TAG.encode()) >> 1
SHM = '/dev/shm/' + TAG
IPC_CREAT, IPC_NOWAIT, IPC_RMID, GETVAL, SETVAL = 0o1000, 0o4000, 0, 12, 16


def soon(condition, seconds=60):
    end = time.monotonic() + seconds
    while not (result := condition()) and time.monotonic() < end:
        time.sleep(0.005)
    return result


def publish(name, text):
    with open(name + '.new', 'w') as f:
        f.write(str(text))
    os.rename(name + '.new', name)


def offer(address=''):
    """Tells the user where the name is, and returns when that has used it."""
    publish('offered', address)
    assert soon(lambda: os.path.exists('look'))


def address():
    with open('offered') as f:
        return f.read()


def output(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True).stdout.split()


def own_process():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    libc.prctl(15, TAG.encode())
    offer(os.getpid())
    got = signal.sigtimedwait([signal.SIGUSR1], 10)
    return bool(got), bool(signal.sigtimedwait([signal.SIGUSR1], 0))


def use_process():
    pid = address()
    # A new process of a job shows a moment late.
    listed = soon(lambda: pid in output('pgrep', '-x', TAG) + output('pgrep', '-f', 'mosix-run.* process own'), 5)
    user = output('ps', '-o', 'uid=', '-p', pid)
    os.kill(int(pid), signal.SIGUSR1)
    return listed, user == [str(os.getuid())], os.path.isdir('/proc/' + pid)


def own_group():
    ready, done = os.pipe()
    leader = os.fork()
    if not leader:
        os.setpgid(0, 0)
        for _ in range(2):
            if not os.fork():
                os.write(done, b'x')
                os.execlp('sleep', TAG, '60')
        os.write(done, b'x')
        os.execlp('sleep', TAG, '60')
    os.close(done)
    count = sum(len(os.read(ready, 1)) for _ in range(3))
    offer(leader)
    return count, os.waitpid(leader, 0)[1], soon(lambda: not output('pgrep', '-fx', TAG + ' 60'), 5)


def use_group():
    found = soon(lambda: len(output('pgrep', '-g', address(), '-fx', TAG + ' 60')) == 3, 5)
    os.killpg(int(address()), signal.SIGTERM)
    return found


def lock_in(path, lock):
    def own():
        with open(path, 'w') as f:
            lock(f, fcntl.LOCK_EX)
            offer()
        os.unlink(path)

    def use():
        with open(path, 'r+') as f:
            try:
                return lock(f, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return 'locked'
    return own, use


def own_mapping():
    with open(SHM, 'w+b') as f:
        f.truncate(4096)
        memory = mmap.mmap(f.fileno(), 0)
    memory[:3] = b'own'
    offer()
    os.unlink(SHM)
    return memory[:6]


def use_mapping():
    with open(SHM, 'r+b') as f:
        memory = mmap.mmap(f.fileno(), 0)
    memory[3:6] = b'use'
    return memory[:6]


def own_semaphore():
    semaphore = ctypes.c_void_p(libc.sem_open(TAG.encode(), os.O_CREAT, 0o600, 1))
    offer()
    libc.sem_unlink(TAG.encode())
    return libc.sem_trywait(semaphore)


def use_semaphore():
    return libc.sem_trywait(ctypes.c_void_p(libc.sem_open(TAG.encode(), 0)))


def own_sysv_semaphore():
    number = libc.semget(KEY, 1, IPC_CREAT | 0o600)
    libc.semctl(number, 0, SETVAL, 3)
    offer()
    return libc.semctl(number, 0, GETVAL), libc.semctl(number, 0, IPC_RMID)


def use_sysv_semaphore():
    return libc.semop(libc.semget(KEY, 1, 0), (ctypes.c_short * 3)(0, -1, IPC_NOWAIT), 1)


def own_sysv_memory():
    number = libc.shmget(KEY, 4096, IPC_CREAT | 0o600)
    memory = libc.shmat(number, None, 0)
    ctypes.memmove(memory, b'own', 3)
    offer()
    return ctypes.string_at(memory), libc.shmctl(number, IPC_RMID, None)


def use_sysv_memory():
    memory = libc.shmat(libc.shmget(KEY, 0, 0), None, 0)
    ctypes.memmove(memory + 3, b'use', 3)
    return ctypes.string_at(memory)


def socket_at(family, kind, name):
    def own():
        server = socket.socket(family, kind)
        server.settimeout(10)
        server.bind(name)
        if kind == socket.SOCK_STREAM:
            server.listen()
        offer(server.getsockname()[1] if family == socket.AF_INET else '')
        return (server.accept()[0] if kind == socket.SOCK_STREAM else server).recv(9)

    def use():
        client = socket.socket(family, kind)
        client.connect(('localhost', int(address())) if family == socket.AF_INET else name)
        return client.send(b'use')
    return own, use


def own_pipe():
    os.mkfifo('pipe')
    end = os.open('pipe', os.O_RDWR | os.O_NONBLOCK)
    offer()
    return os.read(end, 9)


def use_pipe():
    return os.write(os.open('pipe', os.O_WRONLY | os.O_NONBLOCK), b'use')


KINDS = {
    'process': (own_process, use_process),
    'group': (own_group, use_group),
    'shm-flock': lock_in(SHM, fcntl.flock),
    'shm-lockf': lock_in(SHM, fcntl.lockf),
    'run-lock': lock_in('/run/lock/' + TAG, fcntl.flock),
    'mapping': (own_mapping, use_mapping),
    'semaphore': (own_semaphore, use_semaphore),
    'sysv-semaphore': (own_sysv_semaphore, use_sysv_semaphore),
    'sysv-memory': (own_sysv_memory, use_sysv_memory),
    'tcp': socket_at(socket.AF_INET, socket.SOCK_STREAM, ('127.0.0.1', 0)),
    'udp': socket_at(socket.AF_INET, socket.SOCK_DGRAM, ('127.0.0.1', 0)),
    'unix': socket_at(socket.AF_UNIX, socket.SOCK_STREAM, 'socket'),
    'abstract': socket_at(socket.AF_UNIX, socket.SOCK_STREAM, '\0' + TAG),
    'pipe': (own_pipe, use_pipe),
}

if __name__ == '__main__':
    kind, role = sys.argv[1:]
    publish(role + '.runs', '')
    assert soon(lambda: os.path.exists(role + '.go'))
    try:
        seen = KINDS[kind][role == 'use']()
    except OSError as error:
        seen = error
    publish(role, repr(seen))
