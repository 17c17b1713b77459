# Functions for the scripts of the test environments, which source this file.
# shellcheck shell=bash

environments=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck disable=SC2034 # The scripts use it.
repository=$(readlink -f "$environments/../..")
# Downloads are kept outside the checkout, because the kubeadm hosts hide /root, where the checkout may be.
# shellcheck disable=SC2034
cache=/var/cache/storecluster-tests

die() { echo "error: $*" >&2; exit 1; }

# Prints the comment at the top of the running script.
usage() { sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2; }

# Fails with one message unless the script runs as root and the programs are installed.
require() {    # PROGRAM...
    [[ $(id -u) == 0 ]] || die "${0#"$repository/"} requires root"
    "$repository/.ci/packages" --check "$@" >&2
}

wait_for() {    # SECONDS DESCRIPTION COMMAND...
    local until=$((SECONDS + $1)) description=$2
    shift 2
    until "$@" >/dev/null 2>&1; do
        ((SECONDS < until)) || die "timed out waiting for $description"
        sleep 0.1
    done
}

has_exited() { [[ ! -e /proc/$1/root ]]; }    # PID

# Runs a daemon in the background and restarts it when it exits, as systemd would.
supervise() {    # LOG COMMAND...
    while :; do
        "${@:2}" </dev/null >>"$1" 2>&1 || true
        sleep 1
    done &
}

# Creates the parent cgroup of a node's pods. By default, all pods together would get the CPU share of one process, so
# other tests would starve the members and cause elections.
create_cgroup() {    # CLUSTER NODE
    local root=/sys/fs/cgroup hierarchy part
    if [[ -e $root/cgroup.controllers ]]; then
        mkdir -p "$root/$1/$2"
        for part in "$root" "$root/$1" "$root/$1/$2"; do
            sed -E 's/\w+/+&/g' "$part/cgroup.controllers" >"$part/cgroup.subtree_control"
        done
        echo 2000 >"$root/$1/cpu.weight"
        return
    fi
    for hierarchy in "$root"/*/; do
        [[ -e $hierarchy/tasks ]] || continue
        mkdir -p "$hierarchy$1/$2"
        [[ ! -e $hierarchy/cpu.shares ]] || echo 20480 >"$hierarchy$1/cpu.shares"
        [[ ! -e $hierarchy/cpuset.cpus ]] || for part in "$1" "$1/$2"; do
            cat "$hierarchy/cpuset.cpus" >"$hierarchy$part/cpuset.cpus"
            cat "$hierarchy/cpuset.mems" >"$hierarchy$part/cpuset.mems"
        done
    done
}

remove_cgroup() {    # CLUSTER
    local directory
    for directory in /sys/fs/cgroup/{,*/}"$1"; do
        # The kernel can take some time to notice that a cgroup is empty.
        [[ ! -d $directory ]] || wait_for 30 "$directory to be empty" find "$directory" -depth -type d -exec rmdir {} +
    done
}

# Shows the kubelet the kernel settings that it requires, so that it does not change those of the machine. The caller
# must have its own mount namespace.
hide_kernel_settings() {    # DIRECTORY
    local setting file
    for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        file=$1/$(basename "${setting%=*}")
        echo "${setting#*=}" >"$file"
        mount --bind "$file" "/proc/sys/${setting%=*}"
    done
}

# Prints the configuration of containerd that all nodes share.
containerd_configuration() {
    cat <<END
version = 2
disabled_plugins = ["io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs", "io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "kube.local/pause:3.10.1"
# Negative scores require CAP_SYS_RESOURCE, which root may lack in a container.
restrict_oom_score_adj = true
END
}
