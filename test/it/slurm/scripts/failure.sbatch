#!/bin/bash
# A job fails with the status of its script.
echo before
exit 42
