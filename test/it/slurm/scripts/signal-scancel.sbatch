#!/bin/bash
# scancel sends the script a signal.
#TEST id=$(submit job); await test -e began; scancel -b -s USR1 "$id"
trap 'echo signalled; exit 0' USR1
sleep 1000 &
touch began
wait
