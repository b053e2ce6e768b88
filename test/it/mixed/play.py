"""Plays a plan: each job has a thread that brings it into a state, and acts on it there. Then lets all jobs end."""
import dataclasses
import itertools
import signal
import threading
import time
import traceback

from cluster import BOUND_S, Hold, Stuck, background, must, poll
from faults import GRACE_S, SHORT_GRACE_S, Faults
from job import Job
from plan import FAULTS, HOMES, NODES, Spec, can_reach

# The fail points at which a job stays in a transient state.
POINTS = {
    "being parked": ("store.received", "ckpt.confirmed"),
    "being saved": ("store.received", "ckpt.confirmed"),
    "moving": ("ckpt.received", "ckpt.confirmed", "ckpt.restored"),
    "resuming": ("ckpt.restored",),
    "recovering": ("ckpt.restored",),
}
FREE_UNDER_PRESSURE_MIB = 230  # the memory guard acts below 192 MiB, and a job that grows by 160 MiB still fits


class Round:
    def __init__(self, cluster, plan, tally):
        self.cluster, self.plan, self.tally = cluster, plan, tally
        self.jobs, self.threads, self.problems = [], [], []
        self.faults = Faults(cluster, self.jobs, plan.is_impatient)
        self.numbers = itertools.count(100)
        # Take these in this order. A submission needs the first, because a fault may leave its outcome open.
        self.no_fault, self.holding = threading.Lock(), threading.Lock()
        self.pressing, self.draining = {node: threading.Lock() for node in NODES}, threading.Lock()

    def spawn(self, function, *arguments):
        def guarded():
            try:
                function(*arguments)
            except Stuck as error:
                self.problems.append(f"stuck: {error}")
            except Exception:
                self.problems.append(f"the campaign itself has failed: {traceback.format_exc()}")
        thread = background(guarded)
        thread.name = " ".join([function.__name__, *map(str, arguments)])
        self.threads.append(thread)
        return thread

    def submit(self, spec, **more):
        job = Job(self.cluster, spec, **more)
        if refusal := job.submit():
            raise Stuck(f"{job} was refused: {refusal}")
        self.jobs.append(job)
        return job

    def helper(self, job, traits, **more):
        return Spec(f"s{self.plan.seed}j{next(self.numbers)}", job.home, job.user, traits, **more)

    # ---------------------------------------------------------------- commands

    def member(self, job, dice):
        """Returns the row of the job, or of one of its children."""
        rows = job.children() + [job.row()]
        return rows[dice % len(rows)]

    def other_node(self, row, dice):
        others = [node for node in NODES if node != row.get("node")]
        return others[dice % len(others)]

    def command(self, effect, job, *words):
        """Any command may be refused, but it must return."""
        is_done = job.control(*words)
        if is_done:
            self.tally.took_effect(effect)
        return is_done

    def do_migrate(self, job, dice):
        row = (job.children() or [job.row()])[0]
        self.command("resume" if row.get("state") == "parked" else "move", job, "migrate",
                     "--mode", ("live", "stop")[dice // 4 % 2], row.get("job", job.id), self.other_node(row, dice))

    def do_freeze(self, job, dice):
        job.is_held = job.is_frozen = True
        self.command("freeze", job, "freeze", job.id)

    def do_park(self, job, dice):
        job.is_held = True
        self.command("park", job, "park", job.id)

    def do_continue(self, job, dice):
        if self.command("continue", job, "continue", job.id):
            job.is_frozen = False

    def do_lock(self, job, dice):
        self.command("lock", job, "lock", job.id)
        time.sleep(dice % 4)
        if dice % 5:
            job.control("unlock", job.id)

    def do_signal(self, job, dice):
        if job.last_record():  # it has its handler
            for _ in range(1 + dice % 3):
                job.signals_sent += 1
                if job.control("kill", f"-{int(signal.SIGRTMIN)}", job.id):
                    job.signals_accepted += 1

    def do_checkpoint(self, job, dice):
        name = f"{job.directory}/saved.{next(self.numbers)}.ckpt"
        return self.command("checkpoint", job, "checkpoint", job.id, name) and name

    def do_kill(self, job, dice):
        number = (signal.SIGKILL, signal.SIGTERM)[dice % 2]
        job.kills.add(number)
        if number == signal.SIGKILL:
            job.killed_at = job.killed_at or time.time()
            job.was_killed_early |= not job.last_record()
        if job.control("kill", f"-{int(number)}", job.id):
            job.must_die = True

    def do_restore(self, job, dice):
        checkpoint = self.do_checkpoint(job, dice)
        if not checkpoint or job.successor or job.end:
            return
        spec = self.helper(job.spec, job.traits - {"after", "retry", "queue"} | ({"queue"} if dice % 4 == 0 else set()))
        job.successor = Job(self.cluster, dataclasses.replace(spec, status=job.spec.status), origin=job,
                            checkpoint=checkpoint)
        self.do_kill(job, 0)
        if poll(10, lambda: job.end):
            self.restore(job)

    def restore(self, job):
        """A drain or a shortage may be in the way; then the end of the round tries again."""
        with self.no_fault:
            self.cluster.refresh(job.spec.home)
            if not job.children() and not job.successor.submit():
                self.jobs.append(job.successor)

    def do_outrank(self, job, dice):
        """Queues an urgent job that needs all CPUs of the job's node."""
        node = job.row().get("node") or NODES[dice % len(NODES)]
        spec = self.helper(job.spec, {"queue"}, node=node, cpus=self.cluster.cpus, priority=5, ticks=10)
        urgent = Job(self.cluster, spec)
        with self.no_fault:
            if not urgent.submit():
                self.jobs.append(urgent)

    def do_drain(self, job, dice):
        node = self.member(job, dice).get("node") or job.spec.home
        with self.draining:
            self.cluster.run(node, "mosixctl", "drain", "--no-wait")
            time.sleep(3)
            if any(move["reason"] == "drain" for move in self.cluster.ask(node, "moves", "--all").get("moves", [])):
                self.tally.took_effect("drain")
            must(f"n{node} is undrained", lambda: self.cluster.run(node, "mosixctl", "undrain").returncode == 0)

    def do_pressure(self, job, dice):
        """Fills the memory of the job's node with a file, and lets the job grow there. A locked job cannot move
        away, so the node has to park it."""
        node = job.row().get("node") or NODES[dice % len(NODES)]
        with self.pressing[node]:
            names = {action: f'mosix_memory_actions_total{{action="{action}"}}' for action in ("freeze", "park")}
            before = {action: self.cluster.metric(node, name) for action, name in names.items()}
            free = self.cluster.ask(node, "status").get("self", {}).get("memory_free_bytes", 0)
            mib = max(1, (free >> 20) - FREE_UNDER_PRESSURE_MIB)
            self.cluster.run(node, "fallocate", "-l", f"{mib}M", "/tmp/ballast", user="root")
            locks = dice % 2 and can_reach(job.traits, "parked")
            if locks:
                job.control("lock", job.id)
            job.run("touch", "grow")

            def is_over():
                job.is_pressed = job.is_pressed or self.cluster.metric(node, names["freeze"]) > before["freeze"]
                return job.end or job.row().get("state") == "parked"
            poll(15 if locks else 7, is_over, 0.3)
            for action, name in names.items():
                if self.cluster.metric(node, name) > before[action]:
                    self.tally.took_effect(f"{action} for memory")
            job.is_pressed = False
            self.cluster.run(node, "rm", "-f", "/tmp/ballast")
            if locks:
                job.control("unlock", job.id)

    # ---------------------------------------------------------------- states

    def prepare(self, job, step):
        """Does the slow part of the way into a state, which must not keep faults and other jobs waiting."""
        def state():
            return job.row().get("state")
        if step.state == "waiting":
            return
        if job.is_held and state() != "running":
            self.do_continue(job, step.dice)
        poll(5, lambda: job.end or state() == "running" and job.last_record())
        if step.state == "frozen":
            self.do_freeze(job, step.dice)
        elif step.state in ("parked", "resuming"):
            self.do_park(job, step.dice)
        elif step.state == "recovering" and not job.saved_at:
            if job.control("checkpoint", job.id, f"{job.directory}/series.{job.spec.name}"):
                job.saved_at = time.time()
        self.cluster.refresh(job.spec.home)

    def enter(self, job, step):
        """Starts what leads through a transient state. Returns a function that tells whether that still goes on."""
        if step.state == "recovering":
            row, at = self.member(job, step.dice), time.time()
            if not (job.saved_at and row.get("node") and self.faults.kill_guest(row["node"], job, row["job"], True)):
                return lambda: False
            lost = time.time()
            self.faults.times.append(at)
            return lambda: not job.end and (job.last_record() or [0])[0] < lost + 0.3
        if step.state == "resuming" and job.row().get("state") != "parked":
            return lambda: False
        command = {"being parked": self.do_park, "being saved": self.do_checkpoint}.get(step.state, self.do_migrate)
        return self.spawn(command, job, step.dice).is_alive

    def seen_state(self, job):
        row = job.row()
        if job.end or not row:
            return "ended"
        # The guard freezes and thaws a job faster than ps shows.
        is_short = job.is_pressed and not job.is_frozen and row["state"] in ("running", "frozen")
        return "short of memory" if is_short else row["state"]

    # ---------------------------------------------------------------- steps

    def act(self, job, step, state, struck):
        self.cluster.note(f"{job}: {step.action} while {state}")
        if step.action not in FAULTS:
            self.tally.reached(state, step.action)
            self.spawn(getattr(self, f"do_{step.action}"), job, step.dice // 7).join(0.7)
            return
        row = self.member(job, step.dice)
        node = row.get("node") or job.spec.home
        if state in ("moving", "resuming") and step.dice // 8 % 2 or state == "resuming" and not step.at_home:
            node = self.other_node((job.children() or [job.row()])[0], step.dice)  # the destination
        elif step.at_home and "guest" not in step.action:
            node = job.spec.home
        if self.faults.strike(step.action, node, job, row.get("job", job.id), step.dice // 7, struck):
            self.tally.reached(state, step.action)
            self.tally.took_effect(step.action)

    def act_in_transit(self, job, step):
        self.holding.acquire()
        points = POINTS[step.state]
        hold = Hold(self.cluster, points[step.dice % len(points)]) if step.is_held else None
        once = threading.Lock()

        def let_go():
            if once.acquire(blocking=False):
                if hold:
                    hold.release()
                self.holding.release()
        try:
            goes_on = self.enter(job, step)
            if hold:
                is_there = poll(4, lambda: hold.is_reached() or not goes_on(), 0.01) and goes_on()
            else:
                time.sleep(0.03 + step.dice % 100 / 1000)
                is_there = goes_on()
            self.act(job, step, step.state if is_there else self.seen_state(job), let_go)
        finally:
            let_go()

    def take_step(self, job, step):
        if step.state in POINTS:
            self.act_in_transit(job, step)
            return
        if step.state == "short of memory":
            pressure = self.spawn(self.do_pressure, job, step.dice)
            poll(15, lambda: self.seen_state(job) == step.state or not pressure.is_alive())
        self.act(job, step, self.seen_state(job), lambda: None)

    def story(self, job):
        for step in job.spec.steps:
            time.sleep(step.pause)
            if job.successor and poll(10, lambda: job.successor.id):
                job = job.successor
            if job.end or job.must_die or self.problems:
                break
            self.prepare(job, step)
            if step.action in FAULTS or step.state == "recovering":
                with self.no_fault:
                    self.take_step(job, step)
            else:
                self.take_step(job, step)
            if step.state == "waiting" and step.dice % 8 == 0:
                self.do_kill(job.gate, step.dice)
            elif step.state == "waiting":
                job.gate.stop()

    # ---------------------------------------------------------------- the end

    def is_ready_to_stop(self, job):
        """An unharmed job must first show that it has its signals and its connection."""
        if job.harms or job.home_failures or job.origin or job.kills:
            return True
        if job.signals_accepted and (job.last_record() or (0, 0))[1] < job.signals_accepted:
            return False
        if job.client:
            job.client.stdin.close()
        return not job.client or job.client.poll() is not None

    def lead_to_end(self, job):
        """Takes back only what the campaign has done. All else must come right by itself, or ask."""
        if job.is_held and job.control("continue", job.id):
            job.is_held = False
        if job.row().get("state") == "stalled":  # a fault has hidden its last writes, so it asks its user
            job.control("update", "--roll-back", "--overwrite", job.id)
        if job.must_die and (job.home_failures or job.harms):  # the signal may be lost with home or with the copy
            job.control("kill", f"-{int(min(job.kills))}", job.id)
        if job.successor and not job.must_die:
            self.do_kill(job, 0)
        ends_by_itself = job.must_die or job.successor or job.spec.ticks or job.spec.limit_s
        if not ends_by_itself and not job.is_stopped and self.is_ready_to_stop(job):
            job.stop()

    def have_all_ended(self):
        for job in self.jobs[:]:
            if not job.end:
                self.lead_to_end(job)
            elif job.successor and not job.successor.id:
                self.restore(job)
        return all(job.end and (not job.successor or job.successor.end) for job in self.jobs)

    def watch(self):
        for job in self.jobs[:]:
            row = job.row()
            if "port" in job.traits and not job.client and not job.end and job.last_record():
                job.connect()
            if row.get("saved"):
                job.saved_at = job.saved_at or time.time()
                self.tally.took_effect("series")
            if any(child["node"] not in (0, job.spec.home) for child in job.children()):
                self.tally.took_effect("child away")
            if row.get("state") == "parked" and not job.is_held:
                self.tally.took_effect("park by a node")

    def await_threads(self):
        """Gives up if no thread has ended for a long time."""
        while alive := [thread for thread in self.threads if thread.is_alive()]:
            if not poll(2 * BOUND_S, lambda: self.watch() or not all(thread.is_alive() for thread in alive), 0.3):
                raise Stuck(f"these do not return: {', '.join(thread.name for thread in alive)}")

    def check_capacity(self, node):
        """A job that needs the whole node starts only if no reservation is left."""
        done = self.cluster.run(HOMES[0], "timeout", BOUND_S, "mosix-run", "-q", "-n", node, "--cpus",
                                self.cluster.cpus, "-m", "480M", "true", user="alice")
        if done.returncode != 0:
            raise Stuck(f"the queue does not get all of n{node}: {done.stderr}")

    def play(self):
        grace = SHORT_GRACE_S if self.plan.is_impatient else GRACE_S
        for node in NODES:
            self.cluster.run(node, "sh", "-c", "rm -rf /home/*/mixed; systemctl reset-failed mosixd;"
                             f"printf '[cluster]\\ngrace = {grace}\\n' >/etc/mosix/mosixd.conf; mosixd --reload")
        must("all nodes are linked", self.cluster.is_linked)
        cast = []
        for spec in self.plan.specs:
            gate = self.submit(self.helper(spec, set())) if "after" in spec.traits else None
            cast.append(self.submit(spec, gate=gate))
        for job in cast:
            self.spawn(self.story, job)
        self.await_threads()
        if self.problems:
            return
        self.cluster.note("the faults are over")
        if not poll(BOUND_S, self.have_all_ended, 0.5):
            raise Stuck("these jobs do not end: " + ", ".join(
                f"{job}, {self.seen_state(job)}" + (", not restored" if job.end else "")
                for job in self.jobs if not job.end or job.successor and not job.successor.id))
        if not poll(BOUND_S, lambda: not self.cluster.leftovers(), 1):
            raise Stuck(f"this is left: {self.cluster.leftovers()}")
        for node in NODES:
            self.spawn(self.check_capacity, node)
        self.await_threads()
