# shellcheck shell=bash disable=SC2154
# gpus.sh - helpers for nodes with invented GPUs. Needs lib.sh and queue.sh.

invent() { lab sh "$1" sh -s "${@:2}" <"$test_dir/gpus/invent"; } # NODE ARGUMENT...

# gpus_of NODE: prints what $home knows, like "1 free: NVIDIA T4, NVIDIA T4"
gpus_of() {
	here mosixctl nodes --json | python3 -c 'import json, sys
node = next(n for n in json.load(sys.stdin)["nodes"] if n["name"] == sys.argv[1])
print(node["gpus_free"], "free:", ", ".join(g["model"] for g in node["gpus"]))' "$1"
}
shows() { assert_match "$(gpus_of "$1")" "$2"; } # NODE PATTERN

# equip NODE MODEL...: gives the node these NVIDIA cards
equip() {
	local node=$1 minor=0 model
	for model in "${@:2}"; do
		invent "$node" nvidia $minor "$model"
		invent "$node" devices nvidia$((minor++))
	done
	invent "$node" devices nvidiactl nvidia-uvm nvidia-uvm-tools
	wait_for 20 shows "$node" "^$minor free"
}
