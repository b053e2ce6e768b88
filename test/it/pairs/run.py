"""usage: run.py SEED COUNT [KIND...]

Draws pairs of programs that meet through a name (names.py). One or both are jobs, which are moved between the steps.
Each pair must see what two plain programs see. Prints those that do not, and then ends with 1.
"""
import os
import random
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from names import KINDS, soon

NAMES = os.path.join(os.path.dirname(os.path.abspath(__file__)), 'names.py')
NODES = ['n1', 'n2']
# A user who puts the owner of such a name on another node leaves its clients behind: see LIMITS in mosix(7).
STAYS_FOR_CLIENTS = {'tcp', 'udp', 'unix', 'abstract', 'pipe'}


def draw_side(rng, kind, role, is_job):
    if not is_job:
        return None
    nodes = NODES[:1] if role == 'own' and kind in STAYS_FOR_CLIENTS else NODES
    return {'node': rng.choice(nodes), 'detached': rng.random() < 0.4, 'child': rng.random() < 0.5,
            'moves': [rng.choice(nodes + [None]) for _ in range(3)]}


def draw(seed, kinds):
    rng = random.Random(seed)
    kind = rng.choice(kinds)
    jobs = rng.choice([['own'], ['use'], ['own', 'use']])
    return kind, {role: draw_side(rng, kind, role, role in jobs) for role in ('own', 'use')}


class Side:
    def __init__(self, folder, kind, role, way):
        self.folder, self.role, self.way = folder, role, way
        command = ['python3', NAMES, kind, role]
        if way and way['child']:
            command = ['sh', '-c', '"$@"; exit', 'sh'] + command
        if way:
            command = ['mosix-run', '-n', way['node']] + ['-d'] * way['detached'] + command
        self.process = subprocess.Popen(command, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                        stderr=subprocess.DEVNULL, text=True)
        self.job = self.process.communicate()[0].strip() if way and way['detached'] else str(self.process.pid)

    def has_made(self, *names):
        return soon(lambda: any(os.path.exists(f'{self.folder}/{name}') for name in names))

    def step(self, number, signal):
        """A move may be refused."""
        if self.way and self.way['moves'][number]:
            subprocess.run(['mosixctl', 'migrate', self.job, self.way['moves'][number]], capture_output=True)
        if signal:
            open(f'{self.folder}/{signal}', 'w').close()

    def result(self):
        has_result = self.has_made(self.role)
        if self.way and not has_result:
            subprocess.run(['mosixctl', 'kill', '-KILL', self.job], capture_output=True)
        if self.way and self.way['detached']:
            subprocess.run(['mosixctl', 'wait', self.job], capture_output=True)
        else:
            self.process.communicate()
        return has_result and open(f'{self.folder}/{self.role}').read()


def play(kind, ways):
    with tempfile.TemporaryDirectory(prefix='pair', dir=os.path.expanduser('~')) as folder:
        owner, user = (Side(folder, kind, role, ways[role]) for role in ('own', 'use'))
        owner.has_made('own.runs')
        owner.step(0, 'own.go')
        owner.has_made('offered', 'own')
        owner.step(1, None)
        user.has_made('use.runs')
        user.step(0, 'use.go')
        used = user.result()
        owner.step(2, 'look')
        return owner.result(), used


def main():
    seed, count = map(int, sys.argv[1:3])
    kinds = sys.argv[3:] or list(KINDS)
    plain = {kind: play(kind, {'own': None, 'use': None}) for kind in kinds}
    assert all(result and 'Error' not in result for pair in plain.values() for result in pair), plain

    def differs(number):
        kind, ways = draw(number, kinds)
        seen = play(kind, ways)
        if seen != plain[kind]:
            print(f'pair {number}: {kind} {ways}\n  sees {seen} instead of {plain[kind]}', flush=True)
        return seen != plain[kind]

    with ThreadPoolExecutor(3) as pool:
        faults = sum(pool.map(differs, range(seed, seed + count)))
    print(f'{faults} of {count} pairs differ')
    return faults > 0


if __name__ == '__main__':
    sys.exit(main())
