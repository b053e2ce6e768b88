#!/bin/bash
# sbatch refuses bad requests. Slurm exits with 255 after some of these, and MOSIX always with 1.
#TEST for option in -c99 -N9 --time=soon --mem=lots --array=3-1 --nonsense -wn9 -dafterok:99999001; do
#TEST sbatch $option job || echo "$option" >>refused; done
#TEST echo true | sbatch || echo 'no interpreter' >>refused
#TEST printf '#!/bin/sh\r\ntrue\r\n' | sbatch || echo CRLF >>refused
true
