"""Draws a round from its seed: the jobs, and for each the actions and the states in which they shall meet it."""
import random
from dataclasses import dataclass, field

NODES = (1, 2, 3, 4)
HOMES = (1, 2)
USERS = ("alice", "bob")
STATES = ("running", "waiting", "frozen", "short of memory", "being parked", "parked", "resuming", "moving",
          "being saved", "recovering")
COMMANDS = ("migrate", "freeze", "continue", "lock", "signal", "checkpoint", "restore", "park", "kill", "outrank",
            "pressure", "drain")
FAULTS = ("kill mosixd", "kill mosix-mfs", "kill mosix-mfsd", "kill guest", "lose guest", "hang mosixd", "cut link",
          "power cut")

# Each round has a job with each of these traits, and chance adds further ones.
CAST = ({"spread"}, {"port"}, {"recover"}, {"recover", "spread"}, {"after"}, {"limit"}, {"retry"}, {"attached"},
        {"queue"}, {"series", "attached"}, {"net"}, set())
CHANCES = {"attached": 0.3, "queue": 0.2, "after": 0.1, "limit": 0.05, "memory": 0.3, "series": 0.2, "recover": 0.2,
           "net": 0.15, "port": 0.1, "retry": 0.05}
IMPLIES = {"after": "queue", "retry": "queue", "recover": "series", "port": "net"}
# mosix-run refuses the first four pairs. The others would make a second try right where nothing has failed.
EXCLUDED = ({"spread", "net"}, {"attached", "recover"}, {"attached", "retry"}, {"spread", "port"},
            {"retry", "recover"}, {"retry", "limit"}, {"retry", "spread"})


@dataclass
class Step:
    state: str
    action: str
    pause: float  # seconds before the step
    at_home: bool  # a fault hits the job's home instead of its node
    is_held: bool  # a fail point keeps the job in a transient state; otherwise the action races with it
    dice: int  # for all further choices


@dataclass
class Spec:
    name: str
    home: int
    user: str
    traits: set
    node: int = 0  # 0 leaves the choice to the cluster
    status: int = 0
    mib: int = 1
    ticks: int = 0  # 0: until it is told to stop
    limit_s: int = 0
    cpus: int = 1
    priority: int = 0
    steps: list = field(default_factory=list)


@dataclass
class Plan:
    seed: int
    is_impatient: bool  # the grace is short, and outages outlast it
    specs: list


class Deck:
    """Deals each card once before it deals any again, so that a short run sees them all."""

    def __init__(self, rng, cards):
        self.rng, self.cards, self.left = rng, cards, []

    def deal(self, fits=lambda card: True):
        while not any(map(fits, self.left)):
            self.left += self.rng.sample(self.cards, len(self.cards))
        card = next(filter(fits, self.left))
        self.left.remove(card)
        return card


def with_implied(traits):
    traits = traits | {IMPLIES[trait] for trait in traits if trait in IMPLIES}
    return traits | {"recover"} if "series" in traits and "attached" not in traits else traits


def draw_traits(rng, given):
    traits = with_implied(given)
    for trait, chance in CHANCES.items():
        more = with_implied(traits | {trait})
        if rng.random() < chance and not any(pair <= more for pair in EXCLUDED):
            traits = more
    return traits


def can_reach(traits, state):
    if state in ("being parked", "parked", "resuming"):
        return not traits & {"spread", "port"}
    return {"waiting": False, "recovering": "recover" in traits}.get(state, True)


def can_do(traits, action):
    # A new try would die of a signal that comes before its handler.
    return not {"signal": traits & {"retry"}, "restore": traits & {"attached", "limit"}}.get(action)


def draw_steps(rng, traits, states, actions):
    chosen = [actions.deal(lambda action: can_do(traits, action)) for _ in range(3)]
    steps = []
    for action in sorted(chosen, key=lambda action: action == "kill"):
        if not steps and "after" in traits:
            state = "waiting"
        elif "recover" in traits and len(steps) == 1:
            state = "recovering"
        else:
            state = states.deal(lambda state: can_reach(traits, state))
        steps.append(Step(state, action, round(rng.uniform(0, 4), 1), rng.random() < 0.4, rng.random() < 0.7,
                          rng.randrange(1 << 16)))
    return steps


def draw(seed):
    rng = random.Random(seed)
    states = Deck(rng, [state for state in STATES if state not in ("waiting", "recovering")])
    actions = Deck(rng, COMMANDS * 2 + FAULTS + ("kill mosixd", "power cut"))
    plan = Plan(seed, seed % 5 == 0, [])
    for number, given in enumerate(CAST):
        traits = draw_traits(rng, given)
        plan.specs.append(Spec(
            f"s{seed}j{number}", rng.choice(HOMES), rng.choice(USERS), traits, node=rng.choice((0,) + NODES),
            status=0 if "retry" in traits else rng.choice((0, 0, 7)), mib=rng.choice((1, 1, 4, 20)),
            limit_s=rng.randint(5, 15) if "limit" in traits else 0, priority=rng.choice((-1, 0, 0, 1)),
            steps=draw_steps(rng, traits, states, actions)))
    return plan


def describe(plan):
    lines = [f"seed {plan.seed}" + (", with a short grace" if plan.is_impatient else "")]
    for spec in plan.specs:
        lines.append(f"{spec.name}: {spec.user} on n{spec.home}, {' '.join(sorted(spec.traits))}")
        lines += [f"    {step}" for step in spec.steps]
    return "\n".join(lines) + "\n"
