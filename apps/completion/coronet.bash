# shellcheck shell=bash
# SPDX-License-Identifier: BSD-3-Clause
#
# Bash completion for coronet, coronetd and coronet-bench. It needs nothing of the package
# bash-completion, so it can also be sourced. tests/integration/test_completion.py compares the
# commands and options here with what each program's --help says.

# Sets the caller's `word`, which is being typed, and `option`, the word before it. Bash splits
# --option=value into three words.
_coronet_context() {
	word=${COMP_WORDS[COMP_CWORD]}
	option=${COMP_WORDS[COMP_CWORD - 1]}
	if [[ $word == = ]]; then
		word=
	elif [[ $option == = ]]; then
		option=${COMP_WORDS[COMP_CWORD - 2]}
	fi
	COMPREPLY=()
}

# Offers those of the arguments that begin with the caller's word.
_coronet_words() {
	mapfile -t COMPREPLY < <(compgen -W "$*" -- "$word")
}

# Offers files (-f) or directories (-d).
_coronet_paths() {
	compopt -o filenames 2>/dev/null
	mapfile -t COMPREPLY < <(compgen "$1" -- "$word")
}

_coronet() {
	local word option command=${COMP_WORDS[1]} options='' verbs=''

	_coronet_context
	if ((COMP_CWORD == 1)) || [[ $COMP_CWORD == 2 && $command == help && $word != -* ]]; then
		if [[ $word == -* ]]; then
			_coronet_words --help --version
		else
			_coronet_words conf config diagnose disable doctor dpdk enable engines \
				groups help init members ok-to-stop rdma replica serve stats status \
				top version
		fi
		return
	fi
	case $option in
	--transport) _coronet_words knet udpu udp dpdk rdma; return ;;
	--patience) _coronet_words auto short corosync; return ;;
	--profile) _coronet_words default latency; return ;;
	--ca | --cert | --config | --key | --private-key) _coronet_paths -f; return ;;
	-w) _coronet_paths -f; return ;;
	-c | -s | --duration | --port | --snaplen) return ;;
	--root) _coronet_paths -d; return ;;
	--after | --from | --group | --id | --since | --timeout) return ;;
	-n | --count | --device | --interval | --listen | --mtu | --name | --poll-core) return ;;
	esac
	case $command in
	conf | config) options='-n' verbs='check diff doc print show' ;;
	diagnose | status) options='--all --json' ;;
	disable | enable) options='--force --root' ;;
	doctor) options='-n --json --speed' ;;
	dpdk) options='-c -s -w --count --duration --json --port --snaplen'
		verbs='capture ports stats' ;;
	groups) options='--json' ;;
	init) options='--config --device --force --key --mtu --name --no-encryption --patience
		--poll-core --profile --transport' ;;
	ok-to-stop) options='--wait' ;;
	rdma) verbs='stats status' ;;
	replica) options='--after --assume-synced --ca --cert --cleartext --follow --from --group
		--id --json --key --once --own-state --private-key --since --timeout --yes'
		verbs='add check convert create dump end-session hand-over keygen mirror recover remove
		results retire sessions snapshot trust upgrade verify' ;;
	serve) options='--listen' ;;
	stats) options='--prometheus' ;;
	top) options='--all --count --interval' ;;
	esac
	if [[ $word == -* ]]; then
		_coronet_words "$options" --help
	elif ((COMP_CWORD == 2)) && [[ $verbs ]]; then
		_coronet_words "$verbs"
	elif [[ $command == conf || $command == config || $command == doctor ||
		${COMP_WORDS[2]} == keygen ]]; then
		_coronet_paths -f
	elif [[ $command == replica && ${COMP_WORDS[2]} =~ ^(convert|dump|mirror|recover|verify)$ ]]; then
		_coronet_paths -d
	fi
}

_coronetd() {
	local word option

	_coronet_context
	case $option in
	-c | -l | -p) _coronet_paths -f ;;
	-E) _coronet_paths -d ;;
	-n) ;;
	*) _coronet_words -c -E -f -h -l -n -p -t -v --help --version ;;
	esac
}

_coronet_bench_suite() {
	case $option in
	--api) _coronet_words cpg native ;;
	--baseline | --output) _coronet_paths -f ;;
	--dir | --duration | --hosts | --rates | --remote | --sizes | --ssh | --timeout) ;;
	*)
		_coronet_words -h --api --baseline --dir --duration --help --hosts --no-durable --output \
			--rates --remote --sizes --spin --ssh --timeout
		;;
	esac
}

_coronet_bench() {
	local word option

	_coronet_context
	if ((COMP_CWORD > 1)) && [[ ${COMP_WORDS[1]} == suite ]]; then
		_coronet_bench_suite
		return
	fi
	case $option in
	--api) _coronet_words cpg native embedded; return ;;
	--verify) _coronet_words edges full; return ;;
	--config | --histogram) _coronet_paths -f; return ;;
	--engines) _coronet_paths -d; return ;;
	-[dgmnrsw] | --connect | --count | --duration | --group | --members | --node) return ;;
	--pause | --rate | --seed | --size | --timeout | --warmup) return ;;
	esac
	if [[ $word == -* ]]; then
		_coronet_words -d -g -h -j -m -n -r -s -V -w --api --config --connect --count \
			--duration --engines --group --help --histogram --json --members --node \
			--pause --rate --safe --seed --size --spin --timeout --verify --version \
			--warmup --zero-copy
	else
		_coronet_words arrivals echo integrity latency pingpong rate receive suite throughput
	fi
}

complete -F _coronet coronet
complete -F _coronetd coronetd
complete -F _coronet_bench coronet-bench
