#!/bin/bash
# A waiting job keeps its own copy of the script.
#TEST first=$(submit --wrap 'until [ -e go ]; do sleep 0.2; done' -o /dev/null)
#TEST submit -d "afterok:$first" job
#TEST echo 'exit 1' >job; touch go
head -n 1 "$0"
