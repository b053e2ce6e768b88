# shellcheck shell=bash
# browser.sh - starts mosixctl web on n1, and drives a headless Chromium in that node's network. Needs the function lab.

web_dir=$(dirname "$(realpath "${BASH_SOURCE[0]}")")

# web_start USER [VARIABLE=VALUE...]: prints the address of a new server. web_stop ends all of them.
web_start() {
	local url
	# shellcheck disable=SC2016
	read -r url < <(lab sh -u "$1" n1 setsid -f env "${@:2}" sh -c 'echo $$ >>/tmp/web.$USER; exec mosixctl web 2>/dev/null' </dev/null)
	echo "${url:?mosixctl web has printed no address}"
}
web_stop() { lab sh n1 sh -c 'cat /tmp/web.* | xargs -r kill; rm -f /tmp/web.*' 2>/dev/null; }

# browser_start DIR: starts the browser, which saves its pictures in DIR. It ends with this shell.
browser_start() {
	"$web_dir/../lab/mkweb" || return
	mkfifo "$1/answers"
	exec {to_browser}> >(LAB_SHARE=$1 exec "$web_dir/../lab/mkweb" nsenter --net=/proc/self/fd/3 \
		node test/web/browser.js >"$1/answers" 3<"$(lab netns n1)")
	exec {from_browser}<"$1/answers"
	rm "$1/answers"
}

# page STEP [ARGUMENT...]: runs a function of steps.js, and prints what that prints
page() {
	local IFS=$'\t' line
	echo "$*" >&"$to_browser"
	while read -r line <&"$from_browser"; do
		case $line in
		.ok) return 0 ;;
		.failed) return 1 ;;
		*) echo "$line" ;;
		esac
	done
	echo "the browser has ended"
	return 1
}

# web_start_large: like web_start, for a fake mosixd with 256 nodes and 5,000 jobs
web_start_large() {
	lab root cat /build/test/unit/fake_cluster | lab push n1 - /root/fake_cluster
	lab sh n1 sh -ec 'chmod +x fake_cluster; rm -f /run/fake.sock
		setsid -f sh -c "./fake_cluster /run/fake.sock 256 5000 /dev/null & echo \$! >>/tmp/web.root; wait" >/dev/null 2>&1
		timeout 60 sh -c "until MOSIX_CONTROL=/run/fake.sock mosixctl status; do sleep 0.1; done" >/dev/null 2>&1' </dev/null
	web_start root MOSIX_CONTROL=/run/fake.sock
}
