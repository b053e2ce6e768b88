#!/bin/bash
# pytest chooses its number of workers. Each test has temporary files of its own.
set -euo pipefail
cat >test_collatz.py <<'PY'
import pytest
from collatz import TASKS, longest
@pytest.mark.parametrize("task", [*TASKS] * 3)
def test_longest(task, capfd):
    print(longest(task))
    assert int(capfd.readouterr().out) > 100
PY
python3 -m pytest -q -n auto test_collatz.py | grep -o '[0-9]* passed'
