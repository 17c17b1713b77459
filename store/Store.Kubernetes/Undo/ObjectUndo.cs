using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Restores Kubernetes objects from the store's history through the API server, so that they pass authorization and
/// admission. Each object is sent to the URL of its storage key, so only the objects in the plan can be written.
/// </summary>
public sealed class ObjectUndo(IObjectStorage connection, IUndoCommands commands, ApiServer server)
{
    /// <summary>Computes a plan. It writes only to roll back what an interrupted decryption left behind.</summary>
    /// <exception cref="ConfigurationException">The request is invalid, or the API server is the wrong one.</exception>
    public async Task<ObjectUndoPlan> PlanAsync(ObjectUndoRequest request, CancellationToken cancellation)
    {
        var plan = await ComputeAsync(request, isCorrection: false, cancellation);
        return await CorrectAsync(plan, mayWrite: false, cancellation) ?? plan;
    }

    /// <summary>
    /// Checks that a plan starts before the deletions that it undoes. Unlike <see cref="PlanAsync"/>, it also decrypts
    /// compacted versions, which writes them briefly.
    /// </summary>
    /// <returns>The plan for the correct point in time, or <c>null</c> if <paramref name="plan"/> is correct.</returns>
    public Task<ObjectUndoPlan?> CorrectAsync(ObjectUndoPlan plan, CancellationToken cancellation) =>
        CorrectAsync(plan, mayWrite: true, cancellation);

    /// <summary>
    /// Applies a plan, and yields one result for each object with <see cref="PlannedObject.IsWrite"/>. After a failure
    /// or cancellation, a new plan for the same request and revision contains the remaining work.
    /// </summary>
    public IAsyncEnumerable<ObjectResult> ApplyAsync(
        ObjectUndoPlan plan,
        UndoControl control,
        CancellationToken cancellation
    ) => new ObjectUndoRun(connection, commands, server, plan, control, cancellation).ApplyAsync();

    /// <param name="isCorrection">Whether selected objects may be missing, such as the hooks of an uninstall.</param>
    async Task<ObjectUndoPlan> ComputeAsync(
        ObjectUndoRequest request,
        bool isCorrection,
        CancellationToken cancellation
    )
    {
        var start = ObjectFilter.CommonStart(request);
        var prefix = await new ClusterPrefix(connection, server, cancellation).FindAsync(start);
        await new TemporaryWrites(connection).RecoverAsync(prefix, cancellation);
        var history = new ObjectHistory(connection, cancellation);
        var names = new ResourceNames(server, history, prefix, cancellation);
        var filter = new ObjectFilter(request, await names.ResolveAsync(request.Resources, request.To), prefix);
        if (request.SelectsPreviousVersion)
        {
            var key = filter.NamedObjects()[0];
            var previous = await Edits.PreviousVersionAsync(
                connection,
                ObjectHistory.BytesOf(key),
                ObjectText.Title(key)
            );
            request = request with { To = previous, SelectsPreviousVersion = false };
        }
        var encrypted = new EncryptedValues(connection, server, cancellation);
        var selection = new ObjectSelection(connection, commands, history, encrypted, filter, cancellation);
        var selected = await selection.ReadAsync(request.To, requiresMatches: !isCorrection);
        var revision = selected.To.Revision;
        var dependents = new Dependents(history, encrypted, revision);
        var planner = new ObjectPlanner(history, server, encrypted, revision, request, commands, cancellation);
        var objects = await planner.PlanAsync([.. selected.Objects, .. await dependents.FindAsync(selected)]);
        List<string> warnings = [.. Warnings(request, selected, objects)];
        if (await LaterDeletionsAsync(history, objects, revision) is { } later)
            warnings.Add(
                request.To is not null
                    ? $"{later}."
                    : throw new ConfigurationException(
                        $"{later}. For the earlier ones, use --at {revision} --only-deleted"
                    )
            );
        if (
            request is { Namespace: null, Resources: [] }
            && (selected.OtherKeys > 0 || start.Length < prefix.Length - 1)
        )
            warnings.Add($"Only the API server's objects under {ControlCharacters.Escape(prefix)} are restored.");
        if (history.Gap is { } gap)
            warnings.Add(
                $"No backup has the changes of revisions {gap.First} to {gap.Last}, so they are not considered."
            );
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

    async Task<ObjectUndoPlan?> CorrectAsync(ObjectUndoPlan plan, bool mayWrite, CancellationToken cancellation)
    {
        var marks = new DeletionMarks(new(connection, cancellation), new(connection, server, cancellation), mayWrite);
        var revision = await marks.BeforeAllAsync(plan);
        if (revision == plan.To.Revision)
            return null;
        var earlier = plan.Request with
        {
            To = new() { Revision = revision },
            OnlyDeleted = true,
        };
        return await ComputeAsync(earlier, isCorrection: true, cancellation) with { Undone = plan.Undone };
    }

    /// <summary>Describes the objects that the plan would create in an outdated version, if there are any.</summary>
    static async Task<string?> LaterDeletionsAsync(ObjectHistory history, List<PlannedObject> objects, long revision)
    {
        Dictionary<KubernetesKey, long> later = [];
        foreach (var planned in objects.Where(planned => planned.Action == ObjectAction.Create))
            if (await history.RepeatedDeletionAsync(planned, revision) is { } deletion)
                later[planned.Key] = deletion;
        return later.Count == 0
            ? null
            : $"After revision {revision}, these objects were deleted more than once: {Titles(later.Keys)}. For their"
                + $" later versions, use --at {later.Values.Min() - 1} --only-deleted";
    }

    static string Titles(IReadOnlyCollection<KubernetesKey> keys)
    {
        const int listed = 10;
        var titles = keys.Select(ObjectText.Title).Order(StringComparer.Ordinal).Take(listed);
        return $"{string.Join(", ", titles)}{(keys.Count > listed ? $" and {keys.Count - listed} more" : "")}";
    }

    IEnumerable<string> Warnings(ObjectUndoRequest request, SelectedObjects selected, List<PlannedObject> objects)
    {
        var writes = objects.Where(planned => planned.IsWrite).ToList();
        if (writes.Where(planned => planned.DropsVolume).Select(planned => planned.Key).ToList() is [_, ..] claims)
            yield return "The store does not have the data of volumes, so these PVCs get empty ones:"
                + $" {Titles(claims)}. Restore their data from a volume backup.";
        if (
            request.To is null
            && objects.TrueForAll(planned => planned.Action is >= ObjectAction.Exists and <= ObjectAction.Omit)
        )
            yield return "This deletion has already been undone. For others, run:" + $" {commands.ListDeletions()}";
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
