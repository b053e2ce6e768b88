#!/bin/bash
# The output file is emptied, unless --open-mode says otherwise.
#TEST echo old | tee kept lost
#TEST submit --open-mode=append -o kept job
#TEST submit -o lost job
echo new
