using k8s.Models;
using Operator.Core.Model;

namespace Operator.Controller.Crds;

/// <summary>
/// CEL rules that protect the parts of a pod that the operator depends on. Kubernetes validates everything else when
/// the pod is created, and <see cref="PodDryRun"/> triggers that validation before a member is stopped.
/// </summary>
static class PodTemplateRules
{
    /// <summary>
    /// Matches the names of the reserved volumes, which contain data or credentials. Users may replace scratch volumes,
    /// so those are not reserved.
    /// </summary>
    internal const string ReservedVolumes =
        "^(data|etcd-credentials|tls-(client|peer)"
        + "|(backup|backup-second|restore)-(login|credentials|ca|authorization|volume|key))$";

    const string Containers = $"['{ContainerNames.Store}', '{ContainerNames.Agent}']",
        InitContainers = $"['{ContainerNames.Restore}']",
        IsAdded = $"!(self.name in {Containers} || self.name in {InitContainers})";

    static readonly string OwnPorts =
        $"[{Ports.Client}, {Ports.Peer}, {Ports.Metrics}, {Ports.Agent}, {Ports.AgentControl}]";

    public static readonly IReadOnlyList<(Type Model, string Rule, string Message)> All =
    [
        (
            typeof(V1PodSpec),
            "!has(self.hostname) && !has(self.subdomain)",
            "hostname and subdomain are set by the StatefulSet, and members use them to find each other; remove them"
        ),
        (
            typeof(V1PodSpec),
            "!has(self.activeDeadlineSeconds) && (!has(self.restartPolicy) || self.restartPolicy == 'Always')",
            "members must run indefinitely; remove activeDeadlineSeconds and restartPolicy"
        ),
        (
            typeof(V1PodSpec),
            $"!has(self.containers) || self.containers.all(c, !(c.name in {InitContainers}))",
            "'restore' is an init container that the operator manages; move the entry to initContainers or rename it"
        ),
        (
            typeof(V1PodSpec),
            $"!has(self.initContainers) || self.initContainers.all(c, !(c.name in {Containers}))",
            "'store' and 'backup-agent' are containers that the operator manages; move the entry to the 'containers'"
                + " list or rename it"
        ),
        (
            typeof(V1Container),
            $"({IsAdded}) == has(self.image)",
            "an additional container must set 'image'; the 'store', 'backup-agent' and 'restore' containers"
                + " must not set it, because they use spec.image"
        ),
        (
            typeof(V1Container),
            $"{IsAdded} || !(has(self.command) || has(self.args))",
            "the operator sets the command and args of this container; pass flags to the store in spec.server.extraArgs"
        ),
        (
            typeof(V1Container),
            $"{IsAdded} || !(has(self.restartPolicy) || has(self.terminationMessagePolicy))",
            "the operator manages the restartPolicy and terminationMessagePolicy of this container; remove them"
        ),
        (
            typeof(V1Container),
            $"{IsAdded} || !has(self.ports) || self.ports.all(p, !(p.containerPort in {OwnPorts})"
                + " || !(has(p.name) || has(p.protocol) && p.protocol != 'TCP'))",
            "Services and probes refer to the operator's ports by name; remove 'name' and 'protocol' from these ports"
        ),
        (
            typeof(V1Container),
            $"{IsAdded} || !has(self.volumeMounts) || self.volumeMounts.all(m,"
                + " !['/app/', '/data/', '/etc/store/'].exists(path, (m.mountPath + '/').startsWith(path)))",
            "/app, /data and /etc/store contain the store's binaries, data and credentials; choose another mountPath"
        ),
        (
            typeof(V1Container),
            $"self.name != '{ContainerNames.Store}' || !has(self.env)"
                + " || self.env.all(e, !e.name.startsWith('ETCD_') && !e.name.startsWith('STORE_'))",
            "ETCD_* and STORE_* environment variables could conflict with the operator's flags; use"
                + " spec.server.extraArgs"
        ),
        (
            typeof(V1Volume),
            $"!self.name.matches('{ReservedVolumes}')",
            "this volume name is reserved for the store's data or credentials; choose another name"
        ),
    ];
}
