# shellcheck shell=bash
# away_work.sh - short programs in alice's private home on n1, for away_counts.t and bench/away. Needs project.sh.
# shellcheck disable=SC2016

work_tests=${BASH_SOURCE[0]%/*}/..
work_git='env GIT_EXEC_PATH=/opt/git/lib/git-core GIT_TEMPLATE_DIR= /opt/git/bin/git'
in_work() { lab sh -u alice n1 env -C work "$@"; }

numpy_from() { # DIRECTORY
	local lib=$1/lib/x86_64-linux-gnu
	echo "PYTHONPATH=$1/lib/python3/dist-packages LD_LIBRARY_PATH=$lib:$lib/blas:$lib/lapack python3 -c 'import numpy'"
}

work_script() { # TITLE: prints a script for bash
	case $1 in
	'gcc -c') echo 'gcc -O2 -c -o out/$$.o spin.c' ;;
	python) echo 'python3 -c "import argparse, json, os, re, subprocess"' ;;
	'55 commands') echo 'for i in {1..11}; do cat spin.c; ls /; date; grep main spin.c; sort spin.c; done' ;;
	'tar x') echo 'mkdir out/$$; tar -C out/$$ -xf files.tar' ;;
	# The rest needs work_download.
	numpy) numpy_from /opt/numpy ;;
	'own numpy') numpy_from '$PWD/numpy' ;;
	'git clone') echo "$work_git clone -q files out/\$\$" ;;
	configure) echo 'cd source; ./configure' ;;
	esac
}

work_prepare() {
	lab sh -u alice n1 sh -ec 'chmod 700 .; rm -rf work; mkdir -p work/files work/out; cd work; cat >spin.c
		seq 200000 | split -l 200 -a 3 - files/; tar -cf files.tar files' <"$work_tests/payload/spin.c"
}

# A writable /usr would be an overlay, which is not sealed. So these programs go to /opt.
install_in_opt() { # LAYER NAME
	tar -C "$1/usr" -c . | lab sh n1 sh -ec 'mkdir -p $0; tar -C $0 -x; chown -R root: $0; chmod -R go-w $0' "/opt/$2"
}

work_download() {
	local archive git=$work_git
	install_in_opt "$("$work_tests/lab/mkparallel" numpy)" numpy
	install_in_opt "$("$work_tests/lab/mktools")" git
	archive=$("$work_tests/lab/mksource" git)
	in_work sh -ec "cp -a /opt/numpy .; mkdir source; tar -C source -x $(tar_filter "$archive") --strip-components=1
		cd files; $git init -qb main; $git add .; $git -c user.name=alice -c user.email=alice@n1 commit -qm files; $git gc -q" <"$archive"
}
