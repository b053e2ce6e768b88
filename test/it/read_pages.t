#!/bin/bash
# Checks that a job sees what others write to a file that it reads without read(2).
# everyday: a mapping and sendfile() show each write that the job has heard of, by a program at home or on a third node
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/family.sh"
lab_need 3
unbalanced

# The reader looks all the time, so that it always has the old page. It has --lock, or it might come home for a writer.
sees_writes() { # WAY WRITER BYTES
	assert_eq "$(family <<-SH
		program reader /usr/bin/python3 <<'END'
		import mmap, os, select, sys
		first, f, (r, w) = os.open("table", os.O_RDONLY), os.open("table", os.O_RDONLY), os.pipe()
		table = mmap.mmap(f, 0, prot=mmap.PROT_READ) if "$1" == "mmap" else None
		look = lambda: table[:2] if table else os.read(r, os.sendfile(w, f, 0, 2))
		os.pread(first, 2, 0); os.close(first)
		while True:
		    print(look().decode(), flush=True)
		    while not select.select([0], [], [], 0.001)[0]: look()
		    if not os.read(0, 1): break
		END
		yes 10 | head -c $3 >table
		coproc mosix-run -n n2 --lock reader 2>said
		for value in {11..30}; do
			read -r seen <&\$COPROC; echo -n "\$seen "
			echo \$value | $2 dd of=table conv=notrunc status=none
			echo >&\${COPROC[1]}
		done
	SH
	)" "$(echo {10..29}) "
}
try "a mapping shows each brief write of a program at home" sees_writes mmap '' 3
try "so does sendfile(), also for a large file" sees_writes sendfile '' 3000000
try "... and the writes of a job on a third node" sees_writes mmap 'mosix-run -n n3' 300000

restless() {
	assert_eq "$(family <<-'SH'
		program reader /usr/bin/python3 <<<'import mmap, os
		table = mmap.mmap(os.open("table", os.O_RDONLY), 0, prot=mmap.PROT_READ)
		while table[0] and " / fuse" in open("/proc/mounts").read(): pass
		os.system("where; : >end")'
		echo line >table; mosix-run -n n2 reader 2>said &
		until [ -e end ]; do echo line >>table; sleep 0.1; done; wait
	SH
	)" home
}
try "a job comes home if brief writes cost it its pages again and again" restless
