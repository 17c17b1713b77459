# The settings and functions of one Kubernetes cluster, for the scripts in this directory.
# shellcheck shell=bash disable=SC2034
# shellcheck source=SCRIPTDIR/../lib.sh
. "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../lib.sh"
here=$environments/kubernetes

# Clusters that run at the same time need different values.
export KUBE_RUN=${KUBE_RUN:-/var/tmp/kube}    # The state directory.
export KUBE_NET=${KUBE_NET:-10.84}            # The first two octets of all addresses.
export KUBE_PORT=${KUBE_PORT:-6443}           # The port of the API server.

# The name of the bridge and the cgroup, and the prefix of the network namespaces.
cluster=kube-${KUBE_NET//./-}
host_ip=$KUBE_NET.0.1
service_cidr=$KUBE_NET.64.0/18

node_ip() { echo "$KUBE_NET.0.$((10 + $1))"; }

# Succeeds if the process is running. The marker in its environment guards against a reused process ID.
alive() {    # NAME
    [[ -s $KUBE_RUN/pids/$1.pid ]] && grep -qszxF "KUBE_OWNER=$KUBE_RUN" "/proc/$(<"$KUBE_RUN/pids/$1.pid")/environ"
}

# Starts a daemon unless it is running.
spawn() {    # NAME COMMAND...
    ! alive "$1" || return 0
    KUBE_OWNER=$KUBE_RUN setsid "${@:2}" </dev/null >>"$KUBE_RUN/logs/$1.log" 2>&1 &
    echo $! >"$KUBE_RUN/pids/$1.pid"
}

# Prints the ID of the first process in a node's namespaces.
node_pid() {    # NODE
    local parent=$(<"$KUBE_RUN/pids/$1.pid")
    cut -d' ' -f1 "/proc/$parent/task/$parent/children"
}

# Lets the machine reach Services through the kube-proxy of the first node that is running.
route_services() {
    local i
    for i in {1..9}; do
        alive "node-$i" || continue
        ip route replace "$service_cidr" via "$(node_ip "$i")"
        return
    done
}
