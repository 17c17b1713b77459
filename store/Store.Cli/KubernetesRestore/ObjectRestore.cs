using Store.Cli.Connections;
using Store.Cli.KubernetesApi;
using Store.History.Kubernetes;
using Store.Protocol;

namespace Store.Cli.KubernetesRestore;

/// <summary>
/// Restores Kubernetes objects from the store's history through the API server, so that they pass authorization and
/// admission. Each object is sent to the URL of its storage key, so only the objects in the plan can be written.
/// </summary>
public sealed class ObjectRestore(MemberConnection connection, ApiServer server)
{
    /// <summary>Computes a plan. It writes only to roll back what an interrupted decryption left behind.</summary>
    /// <exception cref="ConfigurationException">The request is invalid, or the API server is the wrong one.</exception>
    public async Task<ObjectRestorePlan> PlanAsync(ObjectRestoreRequest request, CancellationToken cancellation)
    {
        var start = ObjectSelection.CommonStart(request);
        var prefix = await new ClusterPrefix(connection, server, cancellation).FindAsync(start);
        var history = new ObjectHistory(connection, cancellation);
        var selected = await new ObjectSelection(connection, request, prefix).ReadAsync(history, cancellation);
        var planner = new ObjectPlanner(
            history,
            server,
            new(connection, cancellation),
            selected.To.Revision,
            request.OnlyDeleted || request.To is null,
            cancellation
        );
        var objects = await planner.PlanAsync(selected.Objects);
        var ignoresKeys =
            request is { Namespace: null, Resources: [] }
            && (selected.OtherKeys > 0 || start.Length < prefix.Length - 1);
        string[] warnings =
        [
            .. Warnings(request, selected, objects),
            .. ignoresKeys
                ? [$"Only the API server's objects under {ControlCharacters.Escape(prefix)} are restored."]
                : (string[])[],
        ];
        return new(request, server.Name, selected.To, objects, selected.RuntimeObjects, warnings);
    }

    /// <summary>
    /// Applies a plan, and yields one result for each object with <see cref="PlannedObject.IsWrite"/>. After a failure
    /// or cancellation, a new plan for the same request and revision contains the remaining work.
    /// </summary>
    public IAsyncEnumerable<ObjectResult> ApplyAsync(ObjectRestorePlan plan, CancellationToken cancellation) =>
        new RestoreRun(connection, server, plan, cancellation).ApplyAsync();

    static IEnumerable<string> Warnings(
        ObjectRestoreRequest request,
        SelectedObjects selected,
        List<PlannedObject> objects
    )
    {
        var writes = objects.Where(planned => planned.IsWrite).ToList();
        if (request.User is null && writes.Exists(planned => ObjectText.IsBinding(planned.Key)))
            yield return "Restored role bindings grant access again, even if it was revoked on purpose. Review them.";
        if (writes.Exists(planned => planned.Restored is { } value && KubernetesObject.IsEncrypted(value)))
            yield return "Each encrypted value is briefly written to the store, so that the API server can decrypt it.";
        if (
            selected.Objects.Exists(each =>
                each.Key.Resource.Directory == "namespaces" && ObjectHistory.IsTerminating(each.Restored)
            )
        )
            yield return "A namespace was already terminating at this revision, so some of its objects may be missing.";
    }
}
