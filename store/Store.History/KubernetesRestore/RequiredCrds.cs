using Store.History.Connections;
using Store.History.Kubernetes;
using Store.Protocol.History;

namespace Store.History.KubernetesRestore;

/// <summary>
/// The CustomResourceDefinitions that the API server requires in order to accept the restored custom resources.
/// </summary>
/// <param name="AreRestored">Whether some of the CRDs are part of the restore.</param>
/// <param name="Missing">The names of the CRDs that exist neither now nor at the restored revision.</param>
sealed record RequiredCrds(bool AreRestored, IReadOnlyList<string> Missing)
{
    const string Kind = "CustomResourceDefinition",
        Prefix = "/registry/apiextensions.k8s.io/customresourcedefinitions/";

    /// <summary>
    /// Adds any deleted CRDs that are required to the list of objects to restore. Removes custom resources that have no
    /// CRD from the list.
    /// </summary>
    public static async Task<RequiredCrds> AddAsync(
        HistoryConnection connection,
        List<RestoredObject> objects,
        PointInTime at
    )
    {
        var restored = objects.Where(one => one.Resource.Kind() == Kind).ToLookup(one => one.Name);
        var (areRestored, missing) = (false, new List<string>());
        foreach (var resources in objects.ToLookup(CrdName))
        {
            if (resources.Key is not { } name)
                continue;
            var crd = restored[name].FirstOrDefault()?.Resource;
            areRestored |= crd is not null;
            crd ??= (await ObjectLookup.ReadAsync(connection, Prefix + name, at: null)).Resource;
            if (crd is null && (await ObjectLookup.ReadAsync(connection, Prefix + name, at)).Resource is { } deleted)
            {
                objects.Add(new(Prefix + name, deleted, ObjectState.Deleted));
                (crd, areRestored) = (deleted, true);
            }
            if (crd is null)
            {
                missing.Add(name);
                objects.RemoveAll(resources.ToHashSet().Contains);
            }
            foreach (var resource in resources)
                resource.Crd = crd;
        }
        return new(areRestored, missing);
    }

    /// <summary>
    /// Returns the name of the CRD that defines an object, such as things.example.com for
    /// /registry/example.com/things/default/name. Returns <c>null</c> for built-in kinds. CRDs and APIServices are
    /// built-in kinds, even though their keys look like those of custom resources.
    /// </summary>
    static string? CrdName(RestoredObject restored) =>
        restored.IsStoredAsJson
        && restored.Resource.Kind() != Kind
        && restored.Key.Split('/') is [_, _, not "apiregistration.k8s.io" and var group, var plural, _, ..]
        && restored.Resource["apiVersion"]!.ToString().StartsWith(group + "/", StringComparison.Ordinal)
            ? $"{plural}.{group}"
            : null;
}
