#!/bin/bash
# sbatch refuses bad requests.
#TEST for option in -c99 -N9 --time=soon --mem=lots --array=3-1 --nonsense -wn9 -dafterok:99999001; do
#TEST sbatch $option job || echo "$option $?" >>refused; done
#TEST echo true | sbatch || echo "no interpreter $?" >>refused
#TEST printf '#!/bin/sh\r\ntrue\r\n' | sbatch || echo "CRLF $?" >>refused
#TEST printf '#!/bin/sh\ntrue\ntrue\r\n' | sbatch || echo "late CRLF $?" >>refused
#TEST for words in --nonsense --time=soon -J '-J a b' '-J "a'; do
#TEST printf '#!/bin/sh\n#SBATCH %s\n' "$words" | sbatch || echo "#SBATCH $words $?" >>refused; done
true
