using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>Orders objects so that each one is created after the objects that it needs or that restrict it.</summary>
static class ObjectUndoOrder
{
    public const string Quotas = "resourcequotas";

    const string OtherBuiltIn = "*",
        Custom = "*.*";

    /// <summary>
    /// Owners come after what they own, so that an operator finds its old Secrets and PVCs instead of generating new
    /// ones. A webhook comes last, because it rejects requests until its pods run.
    /// </summary>
    static readonly string[] Directories =
    [
        "namespaces",
        ServedVersions.Crds,
        "priorityclasses",
        "runtimeclasses",
        "storageclasses",
        "persistentvolumes",
        "limitranges",
        "networkpolicies",
        Quotas,
        "serviceaccounts",
        "clusterroles",
        "clusterrolebindings",
        "roles",
        "rolebindings",
        "secrets",
        "configmaps",
        "persistentvolumeclaims",
        "services/specs",
        OtherBuiltIn,
        Custom,
        "apiregistration.k8s.io/apiservices",
        "mutatingadmissionpolicybindings",
        "validatingadmissionpolicybindings",
        "mutatingwebhookconfigurations",
        "validatingwebhookconfigurations",
    ];

    public static IEnumerable<PlannedObject> Sort(IEnumerable<PlannedObject> objects) =>
        objects
            .OrderBy(planned => RankOf(planned.Claim ?? planned.Key))
            .ThenBy(planned => planned.Action == ObjectAction.Rebind)
            .ThenBy(planned => planned.Key.ToString(), StringComparer.Ordinal);

    /// <summary>Returns whether the object restricts its namespace, so that nothing may start without it.</summary>
    public static bool IsRestriction(KubernetesKey key) =>
        key.Resource.Directory is "limitranges" or "networkpolicies" or Quotas;

    static int RankOf(KubernetesKey key) =>
        Array.IndexOf(Directories, key.Resource.Directory) is >= 0 and var rank
            ? rank
            : Array.IndexOf(Directories, key.Resource.IsCustom ? Custom : OtherBuiltIn);
}
