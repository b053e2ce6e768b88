#!/bin/bash
# Jobs wait for each other, and one whose dependency has failed never runs.
#TEST good=$(submit job good 0); bad=$(submit -d "afterok:$good" job bad 1)
#TEST submit -d "afterany:$bad" job any 0
#TEST submit --kill-on-invalid-dep=yes -d "afterok:$good:$bad" job never 0
#SBATCH -o /dev/null
echo "$1" >>order
exit "$2"
