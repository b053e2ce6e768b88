#!/bin/bash
# A held job waits until its release.
#TEST first=$(submit --wrap 'until [ -e go ]; do sleep 0.2; done' -o /dev/null); id=$(submit -d "afterok:$first" job)
#TEST scontrol hold "$id"; touch go; await eval '[ "$(state "$first")" = COMPLETED ]'
#TEST squeue -h -j "$id" -o '%T %r' >held; scontrol release "$id"
echo released
