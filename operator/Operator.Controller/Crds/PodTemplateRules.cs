using k8s.Models;
using Operator.Core.Model;

namespace Operator.Controller.Crds;

/// <summary>CEL rules for the parts of a pod that the operator depends on. Kubernetes validates everything else when
/// the pod is created; <see cref="PodDryRun"/> asks it before a member is stopped.</summary>
static class PodTemplateRules
{
    /// <summary>Volumes that hold data or credentials. Scratch volumes may be replaced.</summary>
    internal const string ReservedVolumes =
        "^(data|switch-over|etcd-credentials|tls-(client|peer)"
        + "|(backup|restore)-(login|credentials|authority|authorization|volume|key))$";

    const string Containers = $"['{ContainerNames.Store}', '{ContainerNames.Agent}']",
        InitContainers = $"['{ContainerNames.Restore}', '{ContainerNames.Migrate}']",
        IsAdded = $"!(self.name in {Containers} || self.name in {InitContainers})";

    static readonly string OwnPorts =
        $"[{Ports.Client}, {Ports.Peer}, {Ports.Metrics}, {Ports.Agent}, {Ports.AgentControl}]";

    public static readonly IReadOnlyList<(Type Model, string Rule, string Message)> All =
    [
        (
            typeof(V1PodSpec),
            "!has(self.hostname) && !has(self.subdomain)",
            "members find each other by hostname and subdomain, which the StatefulSet sets; remove them"
        ),
        (
            typeof(V1PodSpec),
            "!has(self.activeDeadlineSeconds) && (!has(self.restartPolicy) || self.restartPolicy == 'Always')",
            "members run until they are stopped; remove activeDeadlineSeconds and restartPolicy"
        ),
        (
            typeof(V1PodSpec),
            $"!has(self.containers) || self.containers.all(c, !(c.name in {InitContainers}))",
            "restore and migrate are the operator's init containers; move the entry to initContainers or rename it"
        ),
        (
            typeof(V1PodSpec),
            $"!has(self.initContainers) || self.initContainers.all(c, !(c.name in {Containers}))",
            "store and backup-agent are the operator's containers; move the entry to containers or rename it"
        ),
        (
            typeof(V1Container),
            $"({IsAdded}) == has(self.image)",
            "an added container needs an image; store, backup-agent, restore and migrate take theirs from spec.image"
        ),
        (
            typeof(V1Container),
            $"{IsAdded} || !(has(self.command) || has(self.args))",
            "the operator sets command and args of this container; pass flags to the store in spec.server.extraArgs"
        ),
        (
            typeof(V1Container),
            $"{IsAdded} || !(has(self.restartPolicy) || has(self.terminationMessagePolicy))",
            "the operator depends on restartPolicy and terminationMessagePolicy of this container; remove them"
        ),
        (
            typeof(V1Container),
            $"{IsAdded} || !has(self.ports) || self.ports.all(p, !(p.containerPort in {OwnPorts})"
                + " || !(has(p.name) || has(p.protocol) && p.protocol != 'TCP'))",
            "Services and probes refer to the operator's ports by name; remove name and protocol from such a port"
        ),
        (
            typeof(V1Container),
            $"{IsAdded} || !has(self.volumeMounts) || self.volumeMounts.all(m,"
                + " !['/app/', '/data/', '/etc/store/'].exists(path, (m.mountPath + '/').startsWith(path)))",
            "/app, /data and /etc/store hold the store's program, data and credentials; choose another mountPath"
        ),
        (
            typeof(V1Container),
            $"self.name != '{ContainerNames.Store}' || !has(self.env)"
                + " || self.env.all(e, !e.name.startsWith('ETCD_') && !e.name.startsWith('STORE_'))",
            "ETCD_* and STORE_* variables could contradict the operator's flags; use spec.server.extraArgs"
        ),
        (
            typeof(V1Volume),
            $"!self.name.matches('{ReservedVolumes}')",
            "the operator uses a volume with this name for data or credentials; choose another name"
        ),
    ];
}
