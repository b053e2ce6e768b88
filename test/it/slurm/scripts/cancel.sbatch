#!/bin/bash
# scancel ends a waiting job and a running one.
#TEST id=$(submit job); next=$(submit -d "afterany:$id" job)
#TEST await test -e began; state "$id" >states; state "$next" >>states
#TEST scancel "$next"; scancel "$id"
touch began
exec sleep 1000
