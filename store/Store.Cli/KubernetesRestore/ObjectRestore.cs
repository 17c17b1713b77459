using Store.Cli.Connections;
using Store.Cli.KubernetesApi;
using Store.History.Kubernetes;
using Store.Protocol;
using Store.State.History;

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
        var start = ObjectFilter.CommonStart(request);
        var prefix = await new ClusterPrefix(connection, server, cancellation).FindAsync(start);
        await new TemporaryWrites(connection).RecoverAsync(prefix, cancellation);
        var history = new ObjectHistory(connection, cancellation);
        var names = new ResourceNames(server, history, prefix, cancellation);
        var filter = new ObjectFilter(request, await names.ResolveAsync(request.Resources, request.To), prefix);
        var encrypted = new EncryptedValues(connection, server, cancellation);
        var selection = new ObjectSelection(connection, history, encrypted, filter, cancellation);
        var selected = await selection.ReadAsync(request.To);
        var revision = selected.To.Revision;
        var dependents = new Dependents(history, encrypted, revision);
        var planner = new ObjectPlanner(history, server, encrypted, revision, request, cancellation);
        var objects = await planner.PlanAsync([.. selected.Objects, .. await dependents.FindAsync(selected)]);
        List<string> warnings = [.. Warnings(request, selected, objects)];
        if (
            request is { Namespace: null, Resources: [] }
            && (selected.OtherKeys > 0 || start.Length < prefix.Length - 1)
        )
            warnings.Add($"Only the API server's objects under {ControlCharacters.Escape(prefix)} are restored.");
        if (dependents.Unchecked.Count > 0)
            warnings.Add(
                "These encrypted objects were deleted at another time, and are not restored unless you select them:"
                    + $" {Titles(dependents.Unchecked)}."
            );
        return new(request, server.Name, selected.To, objects, warnings)
        {
            Undone = request.To is null ? filter.NamedObjects() : [],
        };
    }

    /// <summary>
    /// Checks that a plan without a point in time starts before the deletions that it undoes. In a foreground or orphan
    /// deletion, Kubernetes marks the owner, handles its dependents and only then removes the key. The mark of an
    /// encrypted owner is found by decrypting its last versions, which may write them briefly.
    /// </summary>
    /// <returns>The plan for the correct point in time, or <c>null</c> if <paramref name="plan"/> is correct.</returns>
    public async Task<ObjectRestorePlan?> CorrectAsync(ObjectRestorePlan plan, CancellationToken cancellation)
    {
        var history = new ObjectHistory(connection, cancellation);
        var encrypted = new EncryptedValues(connection, server, cancellation);
        var revision = plan.To.Revision;
        foreach (var planned in plan.Objects.Where(each => each.IsEncryptedCreation && plan.Undone.Contains(each.Key)))
        await foreach (var update in history.UpdatesAsync(planned.Key, plan.To.Revision))
        {
            if (!await encrypted.WasTerminatingAsync(planned.Key, update.After))
                break;
            revision = Math.Min(revision, update.Position.Revision - 1);
        }
        return revision == plan.To.Revision
            ? null
            : await PlanAsync(
                plan.Request with
                {
                    To = new() { Revision = revision },
                    OnlyDeleted = true,
                },
                cancellation
            );
    }

    /// <summary>
    /// Applies a plan, and yields one result for each object with <see cref="PlannedObject.IsWrite"/>. After a failure
    /// or cancellation, a new plan for the same request and revision contains the remaining work.
    /// </summary>
    public IAsyncEnumerable<ObjectResult> ApplyAsync(ObjectRestorePlan plan, CancellationToken cancellation) =>
        new RestoreRun(connection, server, plan, cancellation).ApplyAsync();

    static string Titles(IReadOnlyCollection<KubernetesKey> keys)
    {
        const int listed = 10;
        var titles = keys.Select(ObjectText.Title).Order(StringComparer.Ordinal).Take(listed);
        return $"{string.Join(", ", titles)}{(keys.Count > listed ? $" and {keys.Count - listed} more" : "")}";
    }

    static IEnumerable<string> Warnings(
        ObjectRestoreRequest request,
        SelectedObjects selected,
        List<PlannedObject> objects
    )
    {
        var writes = objects.Where(planned => planned.IsWrite).ToList();
        if (writes.Where(planned => planned.DropsVolume).Select(planned => planned.Key).ToList() is [_, ..] claims)
            yield return "The store does not have the data of volumes, so these PVCs get empty ones:"
                + $" {Titles(claims)}. Restore their data from a volume backup.";
        if (request.User is null && writes.Exists(planned => ObjectText.IsBinding(planned.Key)))
            yield return "Restored role bindings grant access again, even if it was revoked on purpose. Review them.";
        if (writes.Exists(planned => planned.Restored is { } value && KubernetesObject.IsEncrypted(value)))
            yield return "Each encrypted value is briefly written to the store, so that the API server can decrypt it."
                + " If its key was retired, the object fails, and watches of its type restart.";
        if (
            selected.Objects.Exists(each =>
                each.Key.Resource.Directory == "namespaces" && ObjectHistory.IsTerminating(each.Restored)
            )
        )
            yield return "A namespace was already terminating at this revision, so some of its objects may be missing.";
    }
}
