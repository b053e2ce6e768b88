#!/bin/bash
# A job fails with the signal that has killed its script.
kill -USR1 $$
