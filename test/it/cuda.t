#!/bin/bash
# Loads NVIDIA's real libcuda, which only n2 has, in jobs of n1, which has a stub. The card is invented.
# campaign: a job with NVIDIA cards gets the driver of its node
# time limit: 600 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
layer=$("$test_dir/../lab/mkcuda") || exit 1
on_exit 'lab down'
lab_need 2 --writable-usr
. "$test_dir/queue.sh"
. "$test_dir/gpus/gpus.sh"

# The stub answers 34, like NVIDIA's own. Only the real library has cuGetErrorName().
whose='import ctypes
cuda, name = ctypes.CDLL("libcuda.so.1"), ctypes.c_char_p(b"stub")
result = cuda.cuInit(0)
if result != 34:
    cuda.cuGetErrorName(result, ctypes.byref(name))
print(name.value.decode())'

prepare() {
	(cd "$layer" && tar -c usr/lib/x86_64-linux-gnu/{libcuda,libnvidia,nvidia}* usr/lib/nvidia usr/bin/nvidia-smi \
		etc/alternatives/nvidia*) | lab sh -x n2 tar -C / -x
	lab sh n2 ldconfig
	lab sh n1 sh -ec 'cd /usr/local/lib; mkdir -p glibc-hwcaps/x86-64-v2
		make() { echo "int cuInit(void) { return $2; }" | gcc -shared -fPIC -xc -Wl,-soname,${1##*/} -o $1 -; }
		make libcuda.so.1 34; make libtuned.so.1 1; make glibc-hwcaps/x86-64-v2/libtuned.so.1 2; ldconfig'
	equip n2 "NVIDIA T4"
	fails grep libcuda <<<"$(lab sh n1 mosixctl check)"
}
try_or_end "n1 has a stub, and n2 the driver" prepare

with_card() { here mosix-run -q --gpus 1 "$@"; }
library() {
	assert_eq "$(here mosix-run --resident -n n2 python3 -c "$whose")" stub
	assert_match "$(with_card python3 -c "$whose")" ^CUDA_ERROR_
	assert_match "$(with_card env -i python3 -c "$whose")" ^CUDA_ERROR_
	assert_match "$(here env LD_LIBRARY_PATH=/usr/local/lib mosix-run -q --gpus 1 python3 -c "$whose")" ^CUDA_ERROR_
	echo "# cuInit() says $(with_card python3 -c "$whose")"
}
try "a job with a card loads the node's libcuda, also without its environment" library

entries() { "$@" /sbin/ldconfig -p | grep '=>' | grep -v -e libcuda -e libnvidia; }
cache() {
	assert_eq "$(entries with_card)" "$(entries here)"
	assert_eq "$(with_card /sbin/ldconfig -p | awk '$1 == "libcuda.so.1" { print $NF }')" /run/gpu/lib/libcuda.so.1
	assert_eq "$(with_card python3 -c 'import ctypes; print(ctypes.CDLL("libtuned.so.1").cuInit())')" 2
	fails with_card sh -c '>>/etc/ld.so.cache || >>/run/gpu/lib/libcuda.so.1'
}
try "its ld.so.cache keeps all other libraries of home" cache

smi() {
	assert_match "$(with_card sh -c 'nvidia-smi -h')" "NVIDIA System Management Interface"
	with_card env -i python3 -c 'import ctypes; ctypes.CDLL("libnvidia-ml.so.1").nvmlInit_v2'
}
try "it has the node's nvidia-smi and NVML" smi

new_cache() {
	local job
	job=$(submit -o out --gpus 1 sh -c 'touch runs; until [ -e go ]; do sleep 0.1; done; python3 -c "$0"' "$whose")
	wait_for 20 here test -e runs
	lab sh n1 ldconfig
	here touch go
	ends_with 0 "$job"
	assert_match "$(here cat out)" ^CUDA_ERROR_
}
try "it keeps the driver when home's ld.so.cache is replaced" new_cache

at_home() {
	home=n2
	assert_match "$(with_card env -i python3 -c "$whose")" ^CUDA_ERROR_
	assert_match "$(with_card -h sh -c 'nvidia-smi -h')" "NVIDIA System Management Interface"
}
try "the same holds on the job's home" at_home

bad_cache() {
	lab sh n1 sh -c 'echo nonsense >/etc/ld.so.cache'
	assert_match "$(with_card python3 -c "$whose")" ^CUDA_ERROR_
	lab sh n1 rm /etc/ld.so.cache
	assert_match "$(with_card python3 -c "$whose")" ^CUDA_ERROR_
}
try "it finds the driver if home's ld.so.cache is damaged or missing" bad_cache
