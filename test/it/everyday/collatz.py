"""The work of the other programs. As a command, it does the tasks that its arguments or its input name."""
import os
import sys

TASKS = range(64)
SPAN = 100 * int(os.environ["SIZE"])


def steps(n):
    count = 0
    while n > 1:
        n = 3 * n + 1 if n % 2 else n // 2
        count += 1
    return count


def longest(task):
    """Computes for about a tenth of a second."""
    return max(map(steps, range(10**6 + task * SPAN, 10**6 + (task + 1) * SPAN)))


if __name__ == "__main__":
    print("longest:", *(longest(int(word)) for word in sys.argv[1:] or sys.stdin))
